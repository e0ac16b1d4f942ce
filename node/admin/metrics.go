package admin

import (
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// statusMetric is one number of a Status.
type statusMetric struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	value func(Status) float64
}

// statusCollector reads a node's status for each scrape.
type statusCollector struct {
	status  func() Status
	figures []statusMetric
	traffic *prometheus.Desc
	info    *prometheus.Desc
}

// Metrics returns a collector for what the node's packages do not measure themselves: how far the node has followed
// the ledger, its shards, its peers, and what it has moved and read again. It calls status for every scrape.
func Metrics(status func() Status) prometheus.Collector {
	c := &statusCollector{
		status:  status,
		traffic: prometheus.NewDesc("floe_p2p_bytes_total", "Bytes carried by streams, by protocol.", []string{"protocol", "direction"}, nil),
		info:    prometheus.NewDesc("floe_node_info", "1, with what the node is.", []string{"version", "chain", "peer"}, nil),
	}
	add := func(kind prometheus.ValueType, name, help string, value func(Status) float64) {
		c.figures = append(c.figures, statusMetric{prometheus.NewDesc("floe_"+name, help, nil, nil), kind, value})
	}
	gauge := prometheus.GaugeValue
	add(gauge, "node_ready", "1 if nothing is missing.", func(s Status) float64 { return boolValue(s.Ready) })
	add(gauge, "node_failed", "1 if a part of the node has ended.", func(s Status) float64 { return boolValue(s.Fault != "") })
	add(gauge, "node_ledger_bytes", "Bytes that the ledger's files occupy: blocks, state, snapshots, and the log of consensus.", func(s Status) float64 { return float64(s.Chain.Bytes) })
	add(gauge, "node_ledger_log_bytes", "Of these, the log of consensus messages, which is kept below 40 MiB.", func(s Status) float64 { return float64(s.Chain.LogBytes) })
	add(gauge, "node_disk_full", "1 if slivers are refused for want of room.", func(s Status) float64 { return boolValue(s.Store.Full) })
	add(gauge, "node_disk_limit_bytes", "What all files of the node may take, as node.yaml says; 0 for all that the disk has.", func(s Status) float64 { return float64(s.Store.Limit) })
	add(gauge, "node_disk_used_bytes", "What they take of that; 0 without a limit.", func(s Status) float64 { return float64(s.Store.Used) })
	add(gauge, "node_ledger_stalled", "1 if no block comes.", func(s Status) float64 { return boolValue(s.Chain.Stalled != "") })
	add(gauge, "node_ledger_full", "1 if the ledger waits here for room on the disk.", func(s Status) float64 { return boolValue(!s.Chain.Full.IsZero()) })
	add(gauge, "node_uptime_seconds", "Since the start.", func(s Status) float64 { return s.Uptime.Seconds() })
	add(gauge, "node_epoch", "Epoch of the ledger here.", func(s Status) float64 { return float64(s.Chain.Epoch) })
	add(gauge, "node_height", "Last height of the ledger here.", func(s Status) float64 { return float64(s.Chain.Height) })
	add(gauge, "node_block_time_seconds", "Time of that block, in seconds since 1970.", func(s Status) float64 { return unixSeconds(s.Chain.BlockTime) })
	add(gauge, "node_shards_held", "Shards assigned in the running epoch.", func(s Status) float64 { return float64(len(s.Shards.Held)) })
	add(gauge, "node_shards_moving", "Shards that are not here as a whole yet.", func(s Status) float64 { return float64(s.Shards.Moving) })
	add(gauge, "node_shards_giving", "Shards kept until others have taken them over.", func(s Status) float64 { return float64(s.Shards.Giving) })
	add(gauge, "node_peers", "Peers connected.", func(s Status) float64 { return float64(s.Network.Peers) })
	add(gauge, "node_members", "Other members of the running committee.", func(s Status) float64 { return float64(s.Network.Members) })
	add(gauge, "node_members_other_version", "Of these, connected ones that speak other versions of a protocol.", func(s Status) float64 { return float64(len(s.Network.Others)) })
	add(gauge, "node_consensus_peers", "Peers that blocks are exchanged with.", func(s Status) float64 { return float64(s.Network.Consensus) })
	add(gauge, "node_members_connected", "Other members of the running committee that are connected.", func(s Status) float64 { return float64(s.Network.Connected) })
	add(gauge, "scrub_done", "Share of the running scrub that is done.", func(s Status) float64 { return s.Scrub.Done })
	add(gauge, "scrub_last_end_seconds", "When the last scrub ended, in seconds since 1970.", func(s Status) float64 { return unixSeconds(s.Scrub.Ended) })
	add(gauge, "repair_bound_bytes_per_second", "How much may be pulled to repair while readers and writers are served; 0 for no bound.", func(s Status) float64 { return float64(s.Repair.Bound) })
	add(gauge, "audit_score", "Share of what the other members have compared with this node in the running epoch that was right; 1 before anything is compared.", func(s Status) float64 { return s.Audits.Score.Share() })
	add(gauge, "audit_members_compared", "Other members with which something was compared in the running epoch.", func(s Status) float64 { return float64(s.Audits.CountCompared()) })
	add(gauge, "audit_members_lacking", "Of these, members that lack something or do not answer.", func(s Status) float64 { return float64(s.Audits.CountLacking()) })
	add(gauge, "key_shares_held", "Shares of the network's key for policies that this node has.", func(s Status) float64 { return float64(s.Key.Held) })
	add(gauge, "key_shares_needed", "Shares of that key that open a file together; 0 if there is no key.", func(s Status) float64 { return float64(s.Key.Needed) })
	add(gauge, "key_shares_spare", "Shares that the key can still lose.", func(s Status) float64 { return float64(s.Key.Spare) })
	add(gauge, "key_warning", "1 if few shares are left, the key is not made, or this node lacks its shares.", func(s Status) float64 { return boolValue(s.Key.Warning != "") })
	counter := prometheus.CounterValue
	add(counter, "gossip_announced_total", "Announcements of this node.", func(s Status) float64 { return float64(s.Gossip.Announced) })
	add(counter, "gossip_heard_total", "Announcements of other members.", func(s Status) float64 { return float64(s.Gossip.Heard) })
	add(counter, "gossip_left_out_total", "What happened to blobs here and was not announced for want of room.", func(s Status) float64 { return float64(s.Gossip.LeftOut) })
	return c
}

func boolValue(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

func unixSeconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMilli()) / 1000
}

// Describe implements [prometheus.Collector].
func (c *statusCollector) Describe(to chan<- *prometheus.Desc) {
	for _, f := range c.figures {
		to <- f.desc
	}
	to <- c.traffic
	to <- c.info
}

// Collect implements [prometheus.Collector].
func (c *statusCollector) Collect(to chan<- prometheus.Metric) {
	s := c.status()
	for _, f := range c.figures {
		to <- prometheus.MustNewConstMetric(f.desc, f.kind, f.value(s))
	}
	to <- prometheus.MustNewConstMetric(c.info, prometheus.GaugeValue, 1, s.Version, s.Chain.ID, s.Peer)
	for _, name := range slices.Sorted(maps.Keys(s.Network.Traffic)) {
		t := s.Network.Traffic[name]
		to <- prometheus.MustNewConstMetric(c.traffic, prometheus.CounterValue, float64(t.Sent), name, "sent")
		to <- prometheus.MustNewConstMetric(c.traffic, prometheus.CounterValue, float64(t.Received), name, "received")
	}
}
