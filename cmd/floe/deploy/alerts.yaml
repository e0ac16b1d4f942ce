# Alert rules for Prometheus: they fire when a storage node needs its operator. Prometheus must read
# /metrics of each node (metrics in node.yaml) in a job called floe. The rules about buckets need
# the metrics of a gateway (--metrics-address), in a job of any other name.
#
#   promtool check rules alerts.yaml
groups:
  - name: floe-node
    rules:
      - alert: FloeNodeDown
        expr: up{job="floe"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          action: "See the log, and start it again: it goes on where it was, and fetches what it missed."
      - alert: FloeNodeFailed
        expr: floe_node_failed == 1
        labels: {severity: critical}
        annotations:
          summary: "a part of {{ $labels.instance }} has ended"
          action: "floe node status says which; start the node again, and mend what it names if it ends again."
      - alert: FloeNodeRestarts
        expr: changes(process_start_time_seconds{job="floe"}[15m]) > 3
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} was started {{ $value }} times within 15 minutes"
          action: "It ends by itself again and again: the end of its log says why."
      - alert: FloeNodeNotReady
        expr: floe_node_ready == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          action: "floe node status says what is missing."
      - alert: FloeLedgerStandsStill
        expr: time() - floe_node_block_time_seconds and floe_node_ledger_stalled == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "the last block at {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          action: "If other nodes go on, this one is cut off: look at its network and its clock. Else a third of the stake is away."
      - alert: FloeLedgerFull
        expr: floe_node_ledger_full == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} takes no more blocks: its disk is full"
          action: "Make room; it goes on by itself."
      - alert: FloeLedgerLogGrows
        expr: floe_node_ledger_log_bytes > 100 * 1024 * 1024
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "old consensus messages take {{ $value | humanize1024 }}B at {{ $labels.instance }}"
          action: "The node cannot remove them: its log says why. See who owns the files in consensus/wal."
      - alert: FloeNodeCutOff
        expr: floe_node_members_connected < clamp_max(floe_node_members, 20) / 2
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reaches {{ $value }} other members"
          action: "Look at its network: the UDP port has to be open in both directions."
      - alert: FloeOtherVersion
        expr: floe_node_members_other_version > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} members speak other versions of a protocol than {{ $labels.instance }}"
          action: "Upgrade whichever is older: floe node status lists versions."
      - alert: FloeShardsLate
        expr: floe_node_shards_moving > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not taken over {{ $value }} shards"
          action: "floe node status says how far it is: is there room, and is the network fast enough?"
  - name: floe-data
    rules:
      - alert: FloeBlobUnreadable
        expr: floe_repair_margin_blobs{margin="unreadable"} > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "too little is left of {{ $value }} blobs, as far as {{ $labels.instance }} knows"
          action: "Bring back nodes that are away: their slivers may be the last."
      - alert: FloeRepairLate
        expr: floe_repair_oldest_seconds > 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks a blob since {{ $value | humanizeDuration }}"
          action: "floe node status says how many wait, and what is left of them."
      - alert: FloeSliversBad
        expr: increase(floe_store_scrub_bad_total[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} has returned other bytes than were written"
          action: "What is bad is restored by itself; if it happens again, replace the disk."
      - alert: FloeScrubLate
        expr: time() - floe_scrub_last_end_seconds > 30 * 86400 and floe_scrub_last_end_seconds > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not read everything again for {{ $value | humanizeDuration }}"
          action: "The disk is too slow for what is on it."
      - alert: FloeMemberLies
        expr: floe_repair_liars > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $value }} members have answered {{ $labels.instance }} with something provably wrong"
          action: "Nothing is lost; their operators may want to know."
  - name: floe-machine
    rules:
      - alert: FloeDiskFull
        expr: increase(floe_store_refused_writes_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes: its disk is full"
          action: "Make room, or vote for less capacity: floe node prices --capacity."
      - alert: FloeNetworkFull
        expr: count by (job) (floe_node_disk_full == 1) > count by (job) (floe_node_disk_full) / 3
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} nodes are full: nothing can be stored"
          action: "Make room on some of them, raise disk in node.yaml, or add nodes."
      - alert: FloePolicyKeyAtRisk
        expr: floe_key_warning == 1
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} warns of the key for policies"
          action: "floe node status says why, and floe policy holders names the nodes without shares."
      - alert: FloeDiskLimitNear
        expr: floe_node_disk_used_bytes > 0.9 * floe_node_disk_limit_bytes and floe_node_disk_limit_bytes > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has taken {{ $value | humanize1024 }}B, which is nearly all that it may"
          action: "Raise disk in node.yaml, or vote for less capacity: floe node prices --capacity."
      - alert: FloeDiskFilling
        expr: predict_linear(floe_store_free_bytes[6h], 3 * 86400) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} is full in three days if it goes on like this"
          action: "Make room, or vote for less capacity: floe node prices --capacity."
      - alert: FloeReclaimFailed
        expr: floe_store_reclaim_last_failed == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not give back the room of what was deleted"
          action: "floe node status says why."
      - alert: FloeFilesRunOut
        expr: process_open_fds{job="floe"} > 0.8 * process_max_fds{job="floe"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has nearly all files open that it may"
          action: "Raise LimitNOFILE in its unit."
  - name: floe-buckets
    rules:
      - alert: FloeBucketEnding
        expr: floe_buckets_ending > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} buckets of {{ $labels.instance }} will end with all their files"
          action: "floe bucket list shows which, and what stops a renewal; floe bucket renew keeps one."
      - alert: FloeBucketEndsThisWeek
        expr: floe_buckets_first_end_time_seconds - time() < 7 * 86400 and floe_buckets_ending > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "a bucket of {{ $labels.instance }} ends within a week, with all its files"
          action: "floe bucket list shows which; floe bucket renew or floe bucket extend keeps it."
      - alert: FloeBucketsNotChecked
        expr: time() - floe_buckets_checked_time_seconds > 2 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot check when its buckets end"
          action: "Its log says why; floe bucket list shows the ends."
