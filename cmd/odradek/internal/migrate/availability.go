package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/core/base/units"
	"odradek/core/kafka"
)

func (c *checker) checkHealth() {
	h := c.cluster.health
	problems := append(h.Problems(), h.Recovering()...)
	for _, p := range problems {
		if p.Cause != nil {
			p.Summary += ": " + c.Explain(p.Cause)
		}
		c.add(statusBlocker, "cluster", "%s", p.Summary).
			fix("stop no node until `odradek cluster wait --healthy` succeeds")
	}
	if h.Quorum == (admin.QuorumProbe{}) {
		c.add(statusUnchecked, "cluster", "not authorized to check the quorum and the disks, "+
			"or to detect hidden topics").fix("grant Describe on the cluster")
	} else if len(problems) == 0 {
		c.add(statusOK, "cluster", "cluster %s is healthy: %s, %s", h.Metadata.Cluster,
			units.Plural(int64(len(h.Brokers)), "broker"), units.Plural(int64(h.Partitions), "partition"))
	}
	// Metadata silently omits unauthorized topics, but DescribeLogDirs lists them.
	hidden := map[string]bool{}
	for _, b := range c.cluster.brokers {
		b.dirs.EachPartition(func(p kadm.DescribedLogDirPartition) {
			if !h.Metadata.Topics.Has(p.Topic) && p.Topic != kafka.MetadataTopic {
				hidden[p.Topic] = true
			}
		})
	}
	if len(hidden) > 0 {
		c.add(statusUnchecked, "topics", "on disk, but not visible in the metadata: %s",
			admin.Abbreviate(slices.Sorted(maps.Keys(hidden)))).
			fix("grant Describe and DescribeConfigs on all topics; retry if they are new or deleted")
	}
}

// checkAvailability reports what stops working while the node to migrate is down. If no node's
// settings were given, it considers the loss of any one node.
func (c *checker) checkAvailability() {
	h, subject := c.cluster.health, "one node"
	stops := func(id int32) bool { return c.node == nil || id == int32(c.node.NodeID) }
	if c.node != nil {
		if subject = fmt.Sprint("node ", c.node.NodeID); !c.isMember() {
			return
		}
	}
	before := len(c.findings)
	if q := h.Quorum.State; q != nil && len(q.CurrentVoters) < 3 &&
		(c.node == nil || h.IsVoter(int32(c.node.NodeID))) {
		c.add(statusWarning, "availability", "the quorum has %s, so leader elections and metadata "+
			"changes stop while %s is down", units.Plural(int64(len(q.CurrentVoters)), "voter"), subject).
			fix("accept the downtime, or grow the quorum to 3 with `odradek voters add`")
	}
	minISR, affected := map[string]int{}, grouped{}
	for _, t := range c.cluster.topics {
		if t.Err == nil {
			minISR[t.Name], _ = strconv.Atoi(valueOf(t.Configs, "min.insync.replicas")) // 0 if unknown
		}
	}
	for _, t := range h.Metadata.Topics.Sorted() {
		for _, p := range t.Partitions.Sorted() {
			f := finding{Status: statusWarning, Remedy: "accept the downtime, or add replicas with " +
				"`odradek cluster balance --replicas N`"}
			switch {
			case !slices.ContainsFunc(p.ISR, stops):
				continue
			case len(p.ISR) == 1:
				f.Summary = "offline while " + subject + " is down"
			case len(p.ISR) <= minISR[t.Topic]:
				f.Summary = "below min.insync.replicas while " + subject + " is down, so acks=all fails"
			default:
				continue
			}
			affected.add(f, fmt.Sprintf("%s-%d", t.Topic, p.Partition))
		}
	}
	c.addGrouped("availability", "partition", affected)
	if len(c.findings) == before && h.Quorum.State != nil && len(h.Problems()) == 0 &&
		len(minISR) == len(h.Metadata.Topics) {
		c.add(statusOK, "availability", "the quorum and %s stay writable while %s is down",
			units.Plural(int64(h.Partitions), "partition"), subject)
	}
}
