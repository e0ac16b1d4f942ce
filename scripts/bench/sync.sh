#!/usr/bin/env bash
# sync.sh measures floe sync on a devnet. It needs Linux, rsync, restic, git, Python and npm.
# Usage: scripts/bench/sync.sh FLOE tree|many [FILES]
#   tree  a real tree comes back from the 24 words
#   many  unchanged files beside restic, what watching them costs, and how soon a saved file is in the bucket
set -euo pipefail
floe=$(realpath "$1") files=${3:-100000}
if [ -z "${SYNC_WORK:-}" ]; then
	work=$(mktemp -d)
	trap 'chmod -R u+w "$work"; rm -rf "$work"' EXIT
	SYNC_WORK=$work XDG_CONFIG_HOME=$work/config XDG_STATE_HOME=$work/state XDG_CACHE_HOME=$work/cache \
		"$floe" devnet --nodes 4 --shards 13 --http 127.0.0.1:0 -- "$(realpath "$0")" "$floe" "$2" "$files"
	exit
fi
root=$(cd "$(dirname "$0")/../.." && pwd) goroot=$(go env GOROOT)
cd "$SYNC_WORK"

real_tree() {
	mkdir tree
	cp -a "$goroot/src" tree/go
	cp -a "$(npm root -g)/npm/node_modules" tree/node_modules
	python3 -m venv tree/venv
	git clone -q --no-local --single-branch --depth 20 "$root" tree/git
	git -C tree/git gc -q
	"$floe" account send "$("$floe" account create first)" 100WAL
	"$floe" account words first --yes >words
	"$floe" bucket create tree --account first
	"$floe" sync tree tree: --account first
	export XDG_CONFIG_HOME=$PWD/new/config XDG_STATE_HOME=$PWD/new/state XDG_CACHE_HOME=$PWD/new/cache
	"$floe" account restore again <words
	"$floe" sync tree: back --account again
	rsync -rlpt --checksum --dry-run --itemize-changes --delete tree/ back/ >differences
	git -C back/git fsck --no-progress
	echo "$(find tree | wc -l) names, $(wc -l <differences) differences"
	! grep . differences
}

many_files() {
	python3 - "$files" <<-'PY'
		import os, sys
		for i in range(int(sys.argv[1])):
		    os.makedirs(f"many/{i // 100}", exist_ok=True)
		    with open(f"many/{i // 100}/{i}", "wb") as f:
		        f.write(os.urandom(100))
	PY
	export RESTIC_PASSWORD=none RESTIC_REPOSITORY=$PWD/restic
	restic -q init
	restic -q backup many
	"$floe" bucket create many
	"$floe" sync many many:
	"$floe" sync many many:
	for _ in 1 2 3; do
		TIMEFORMAT='floe sync:     %R s, processor %U + %S s'
		time "$floe" sync many many:
		TIMEFORMAT='restic backup: %R s, processor %U + %S s'
		time restic -q backup many
	done
	python3 - "$floe" <<-'PY'
		import os, subprocess, sys, time
		watch = subprocess.Popen([sys.argv[1], "sync", "many", "many:", "--watch"], stderr=subprocess.PIPE, text=True)
		def save(name):
		    began = time.time()
		    with open(f"many/0/{name}", "wb") as f:
		        f.write(os.urandom(100))
		    next(line for line in watch.stderr if "1 file stored" in line)
		    return time.time() - began
		def used():
		    fields = open(f"/proc/{watch.pid}/stat").read().split()
		    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
		try:
		    save("first")
		    for i in range(5):
		        time.sleep(8)
		        print(f"a saved file is in the bucket after {save(f'saved{i}'):.1f} s", flush=True)
		    time.sleep(15)
		    before = used()
		    time.sleep(120)
		    print(f"watching takes {(used() - before) / 1.2:.2f} % of a core")
		finally:
		    watch.terminate()
		    watch.wait()
	PY
}

case $2 in
tree) real_tree ;;
many) many_files ;;
*) echo "say tree or many" >&2 && exit 2 ;;
esac
