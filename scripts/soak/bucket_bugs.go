package main

// bucketBugs are those that floe simulate buckets has to find.
var bucketBugs = []plantedBug{
	{"a bucket does not record a large content that has many names", []edit{
		{"node/bucket/write_file.go", "if stored.changes == nil || len(changes.Entries) == 0 {", "if stored.changes == nil {"},
	}, bucketScenario},
	{"a bucket refers to a content that cleaning has deleted", []edit{
		{"node/bucket/guard.go", "needs, again := g.begin()", "needs, again := g.begin(); needs = nil"},
	}, bucketScenario},
	{"a bucket gets an anchor with more keys than readers accept", []edit{
		{"node/bucket/description_text.go", "\t\td.keys = append(d.keys, key)\n\t\treturn nil", "\t\td.keys = append(d.keys, key)\n\t\tif len(d.keys) > 100 {\nreturn errNotBucket\n}\nreturn nil"},
		{"node/bucket/anchor.go", "read, err := readAnchor(data, b.identity, b.policyOf)", "read, err := &about, error(nil)"},
	}, bucketScenario},
	{"cleaning a bucket deletes the blobs of a running upload", []edit{
		{"node/bucket/sweep.go", "leastAge(net.Params, net.System, o.epoch) > tree.UploadTime", "leastAge(net.Params, net.System, o.epoch) >= 0"},
		{"node/bucket/tree/unneeded.go", "if !needed[r.Blob] && !mayBeUploading {", "if _ = mayBeUploading; !needed[r.Blob] {"},
	}, bucketScenario},
	{"a bucket that a stranger hands over counts as the owner's", []edit{
		{"node/bucket/standing.go", "case s.anchor.height <= s.history.Received:\n\t\treturn HandedOver", "case true:\n\t\treturn Signed"},
		{"node/bucket/listing.go", "case depth == readOwnAnchor && l.history.Received > 0:", "case false:"},
		{"node/bucket/refresh.go", "if r.depth == readOwnAnchor && m.height <= r.now.history.Received {", "if false {"},
	}, bucketScenario},
	{"a bucket encrypts to the old key after another machine has removed a reader", []edit{
		{"node/bucket/guard.go", "if now.anchor.object != w.state.anchor.object || now.standing() == HandedOver {", "if now.standing() == HandedOver {"},
	}, bucketScenario},
	{"the ledger does not renew a bucket from its account", []edit{
		{"committee/ledger/apply.go", "x.renewFromAccounts(x.system.Epoch != u.system.Epoch)", ""},
	}, bucketScenario},
	{"a bucket that has ended is no such bucket", []edit{
		{"node/bucket/ended.go", "return e.Name == name }); i >= 0 {", "return false }); i >= 0 {"},
	}, bucketScenario},
	{"a cleaned file of a bucket stays readable beside a neighbor", []edit{
		{"node/bucket/repack.go", "if mustGo || q.object.encoded > 2*(w.packRoom(q.bytes)-least) {", "if mustGo && isReleased {"},
	}, bucketScenario},
	{"cleaning a bucket gives up no room", []edit{
		{"node/bucket/shrink.go", "if free < max(least, roomUnit) {", "if true {"},
	}, bucketScenario},
	{"repacking a bucket breaks links", []edit{
		{"node/bucket/file_key.go", "err != nil || isReleased || !b.Own() {", "err != nil || isReleased || true {"},
	}, bucketScenario},
	{"the ledger does not check the conditions of a bucket", []edit{
		{"node/bucket/guard.go", "g.depends.Add(mark)", ""},
	}, bucketScenario},
	{"a bucket takes the two Unicode forms of a name for one", []edit{
		{"node/bucket/plan.go", "\treturn path, false\n", "\treturn tree.Normalize(path), true\n"},
	}, bucketScenario},
}
