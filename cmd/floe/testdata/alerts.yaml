# What the alert rules make of what nodes measure: promtool test rules alerts.yaml
rule_files: [../deploy/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: blocks come, disks have room, messages are removed
    interval: 1m
    input_series:
      - {series: 'floe_node_ledger_stalled{instance="a"}', values: '0x90'}
      - {series: 'floe_node_ledger_full{instance="a"}', values: '0x90'}
      - {series: 'floe_node_block_time_seconds{instance="a"}', values: '0+60x90'}
      - {series: 'floe_node_ledger_log_bytes{instance="a"}', values: '31457280x90'}
      - {series: 'floe_node_disk_full{instance="a", job="floe"}', values: '1x90'}
      - {series: 'floe_node_disk_full{instance="b", job="floe"}', values: '0x90'}
      - {series: 'floe_node_disk_full{instance="c", job="floe"}', values: '0x90'}
      - {series: 'floe_node_disk_limit_bytes{instance="a"}', values: '0x90'}
      - {series: 'floe_node_disk_used_bytes{instance="a"}', values: '0x90'}
      - {series: 'floe_node_disk_limit_bytes{instance="b"}', values: '1000x90'}
      - {series: 'floe_node_disk_used_bytes{instance="b"}', values: '900x90'}
    alert_rule_test:
      - {eval_time: 80m, alertname: FloeLedgerStandsStill}
      - {eval_time: 80m, alertname: FloeLedgerFull}
      - {eval_time: 80m, alertname: FloeLedgerLogGrows}
      - {eval_time: 80m, alertname: FloeNetworkFull}
      - {eval_time: 80m, alertname: FloeDiskLimitNear}

  - name: the key for policies has few shares left
    interval: 1m
    input_series:
      - {series: 'floe_key_warning{instance="a"}', values: '0 1x60'}
      - {series: 'floe_key_warning{instance="b"}', values: '1x5 0x55'}
    alert_rule_test:
      - {eval_time: 20m, alertname: FloePolicyKeyAtRisk}
      - eval_time: 40m
        alertname: FloePolicyKeyAtRisk
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: "a warns of the key for policies"
              action: "floe node status says why, and floe policy holders names the nodes without shares."

  - name: no block comes
    interval: 1m
    input_series:
      - {series: 'floe_node_ledger_stalled{instance="a"}', values: '0 0 1x20'}
      - {series: 'floe_node_block_time_seconds{instance="a"}', values: '0x22'}
    alert_rule_test:
      - {eval_time: 3m, alertname: FloeLedgerStandsStill}
      - eval_time: 10m
        alertname: FloeLedgerStandsStill
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: "the last block at a is 10m 0s old"
              action: "If other nodes go on, this one is cut off: look at its network and its clock. Else a third of the stake is away."

  - name: a disk is full
    interval: 1m
    input_series:
      - {series: 'floe_node_ledger_full{instance="a"}', values: '0 1x20'}
      - {series: 'floe_node_disk_full{instance="a", job="floe"}', values: '1x20'}
      - {series: 'floe_node_disk_full{instance="b", job="floe"}', values: '0 0 1x20'}
      - {series: 'floe_node_disk_full{instance="c", job="floe"}', values: '0x20'}
      - {series: 'floe_node_disk_full{instance="d", job="floe"}', values: '0x20'}
    alert_rule_test:
      - eval_time: 1m
        alertname: FloeLedgerFull
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations:
              summary: "a takes no more blocks: its disk is full"
              action: "Make room; it goes on by itself."
      - {eval_time: 5m, alertname: FloeNetworkFull}
      - eval_time: 8m
        alertname: FloeNetworkFull
        exp_alerts:
          - exp_labels: {job: floe, severity: critical}
            exp_annotations:
              summary: "2 nodes are full: nothing can be stored"
              action: "Make room on some of them, raise disk in node.yaml, or add nodes."

  - name: a node nears its limit, and cannot remove old messages
    interval: 1m
    input_series:
      - {series: 'floe_node_disk_limit_bytes{instance="a"}', values: '1073741824x90'}
      - {series: 'floe_node_disk_used_bytes{instance="a"}', values: '1072693248x90'}
      - {series: 'floe_node_ledger_log_bytes{instance="a"}', values: '209715200x90'}
    alert_rule_test:
      - {eval_time: 59m, alertname: FloeDiskLimitNear}
      - eval_time: 60m
        alertname: FloeDiskLimitNear
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "a has taken 1023MiB, which is nearly all that it may"
              action: "Raise disk in node.yaml, or vote for less capacity: floe node prices --capacity."
      - eval_time: 15m
        alertname: FloeLedgerLogGrows
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: "old consensus messages take 200MiB at a"
              action: "The node cannot remove them: its log says why. See who owns the files in consensus/wal."

  - name: a bucket ends in a month, another in a day
    interval: 1m
    input_series:
      - {series: 'floe_buckets_ending{instance="month"}', values: '1x90'}
      - {series: 'floe_buckets_first_end_time_seconds{instance="month"}', values: '2592000x90'}
      - {series: 'floe_buckets_ending{instance="day"}', values: '0x60 1x30'}
      - {series: 'floe_buckets_first_end_time_seconds{instance="day"}', values: '86400x90'}
      - {series: 'floe_buckets_checked_time_seconds{instance="day"}', values: '0+60x90'}
    alert_rule_test:
      - {eval_time: 30m, alertname: FloeBucketEndsThisWeek}
      - {eval_time: 80m, alertname: FloeBucketsNotChecked}
      - eval_time: 80m
        alertname: FloeBucketEnding
        exp_alerts:
          - exp_labels: {severity: warning, instance: month}
            exp_annotations:
              summary: "1 buckets of month will end with all their files"
              action: "floe bucket list shows which, and what stops a renewal; floe bucket renew keeps one."
      - eval_time: 80m
        alertname: FloeBucketEndsThisWeek
        exp_alerts:
          - exp_labels: {severity: critical, instance: day}
            exp_annotations:
              summary: "a bucket of day ends within a week, with all its files"
              action: "floe bucket list shows which; floe bucket renew or floe bucket extend keeps it."
