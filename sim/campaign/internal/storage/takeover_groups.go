package storage

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// Kafka's directory includes __consumer_offsets, with records in all historical formats and
// transactional commits, some still open until a client ends them. The coordinators must report
// each group as Kafka would.

// kafkaGroups is Kafka's __consumer_offsets and the expected state of its groups.
type kafkaGroups struct {
	// logs are the partitions of __consumer_offsets.
	logs []*kafkaLog
	all  []*kafkaGroup
	// deleted is the log of a topic that a client deletes during the run, which also deletes the
	// offsets committed for it. mayBeGone is set once the deletion is requested. goneIn is the
	// incarnation of the broker process that performed the deletion, or 0.
	deleted   *kafkaLog
	mayBeGone bool
	goneIn    int
}

// kafkaGroup is a group that Kafka wrote, and its expected state.
type kafkaGroup struct {
	id   string
	kind groupKind
	log  *kafkaLog
	// commits are in log order.
	commits []*offsetCommit
	// mayBeDeleted is set if the group and its offsets may have been deleted.
	mayBeDeleted bool
	members      groupMembers
}

// groupKind is the type of a group.
type groupKind uint8

const (
	// onlyOffsets is a group that never had members.
	onlyOffsets groupKind = iota
	classicMembers
	consumerMembers
	// shareGroup and streamsGroup are empty groups of these types.
	shareGroup
	streamsGroup
)

// offsetCommit is one commit for one partition.
type offsetCommit struct {
	at    namedPartition
	value committedOffset
	// txn is the commit's transaction, or nil.
	txn *transaction
	// byClient is set if a client of the run made the commit. unsure is set if its response was lost
	// or a power loss may have dropped it.
	byClient, unsure bool
	// legacy marks a commit whose record key has the pre-0.9 format. The tombstone that deletes the
	// commit has a key in the current format, so compaction never removes the commit. As in Kafka, the
	// commit reappears once compaction drops the tombstone, unless a retention check comes first.
	legacy bool
	// expired is set if the commit's own retention has elapsed.
	expired bool
}

// namedPartition identifies a partition by topic name.
type namedPartition struct {
	topic     string
	partition int32
}

// committedOffset is a result of OffsetFetch.
type committedOffset struct {
	offset      int64
	leaderEpoch int32
	metadata    string
}

// epochAbsent stands for the leader epoch in OffsetFetch versions that lack that field.
const epochAbsent = -2

// noCommit is the result for a partition without a commit.
var noCommit = committedOffset{offset: -1, leaderEpoch: -1}

// takenGroupIDs lists the group IDs. The Java hash of the second ID is math.MinInt32, whose
// absolute value overflows: an edge case for mapping a group to its partition.
func takenGroupIDs() []kafkaGroup {
	return []kafkaGroup{{id: "taken-simple"}, {id: "polygenelubricants"}, {id: "taken-\U0001F40C"},
		{id: "taken-classic", kind: classicMembers}, {id: "taken-consumers", kind: consumerMembers},
		{id: "taken-share", kind: shareGroup}, {id: "taken-streams", kind: streamsGroup}}
}

// drawGroups writes the logs of __consumer_offsets.
func drawGroups(draw *chance.Stream, now kafka.Timestamp) *kafkaGroups {
	k := &kafkaGroups{deleted: drawLog(draw, kafkaLog{topic: takenPrefix + "-deleted",
		id: kafka.TopicPartition{Topic: kafka.TopicID{205}}}, now)}
	partitions := int32(1 + draw.Below(4))
	writers := make([]*logWriter, partitions)
	for i := range writers {
		writers[i] = newLogWriter(draw, kafkaLog{topic: kafka.ConsumerOffsetsTopic, compacted: true,
			id: kafka.TopicPartition{Topic: kafka.TopicID{206}, Partition: kafka.Partition(i)}}, now)
		k.logs = append(k.logs, writers[i].log)
		writers[i].appendUnknown()
	}
	of := map[*kafkaGroup]*logWriter{}
	for _, g := range takenGroupIDs() {
		w := writers[harness.GroupPartition(g.id, partitions)]
		g.log = w.log
		k.all = append(k.all, &g)
		of[&g] = w
		w.appendGroup(&g)
	}
	for range 30 + draw.Below(60) {
		g := k.all[draw.Below(uint64(len(k.all)))]
		if g.kind != shareGroup {
			of[g].appendCommitOrMarker(g, now)
		}
	}
	for _, w := range writers {
		w.finish()
	}
	for _, g := range k.all {
		if g.kind == streamsGroup && !g.hasLastingOffset() {
			g.members.unsettled = true // an empty group without offsets expires
		}
	}
	return k
}

// hasLastingOffset reports whether the group has a committed offset that cannot expire or vanish
// with its topic, so that only DeleteGroups can remove it.
func (g *kafkaGroup) hasLastingOffset() (lasting bool) {
	for _, c := range g.commits {
		if c.at.topic == takenPrefix && c.txn == nil {
			lasting = !c.expired
		}
	}
	return lasting
}

// appendCommitOrMarker appends an offset commit or a transaction marker.
func (w *logWriter) appendCommitOrMarker(g *kafkaGroup, now kafka.Timestamp) {
	draw := w.draw
	w.advance()
	var p *kafkaProducer
	if draw.OneIn(2) {
		p = &w.producers[draw.Below(takenProducers)]
		switch {
		case p.current == nil:
			w.beginTransaction(p)
		case draw.OneIn(3):
			w.endTransaction(p)
			return
		}
	}
	c := &offsetCommit{at: drawPartition(draw),
		value: committedOffset{offset: int64(draw.Below(1000)),
			leaderEpoch: -1, metadata: fmt.Sprint("commit ", w.log.end)}}
	if p != nil {
		c.txn = p.current
	}
	g.commits = append(g.commits, c)
	w.appendCommit(p, g, c, now)
}

// drawPartition chooses a partition of an existing topic.
func drawPartition(draw *chance.Stream) namedPartition {
	return namedPartition{topic: []string{takenPrefix, takenPrefix + "-compacted",
		takenPrefix + "-deleted"}[draw.Below(3)]}
}

// appendCommit writes an offset commit record in a random version.
func (w *logWriter) appendCommit(p *kafkaProducer, g *kafkaGroup, c *offsetCommit,
	now kafka.Timestamp) {
	key := kmsg.NewOffsetCommitKey()
	key.Version, key.Group, key.Topic, key.Partition = 1, g.id, c.at.topic, c.at.partition
	value := kmsg.NewOffsetCommitValue()
	value.Version = int16(w.draw.Below(5))
	if p != nil {
		value.Version = max(value.Version, 1) // version 0 predates transactions
	}
	switch {
	case value.Version == 0:
		key.Version, c.legacy = 0, true
	case value.Version == 1: // only version 1 stores an expiry time for each commit
		value.ExpireTimestamp = -1
		if w.draw.OneIn(2) && p == nil {
			value.ExpireTimestamp, c.expired = int64(now), true
		}
	case value.Version >= 3:
		c.value.leaderEpoch = int32(w.draw.Below(3))
	}
	value.Offset, value.LeaderEpoch = c.value.offset, c.value.leaderEpoch
	value.Metadata, value.CommitTimestamp = c.value.metadata, int64(w.at)
	w.appendAll(p, 0, contentOf(key.AppendTo(nil), value.AppendTo(nil)))
}

// offsetAt describes a problem with a fetched offset, or returns "".
func (g *kafkaGroup) offsetAt(at namedPartition, reported committedOffset, mayBeGone bool) string {
	var legal []committedOffset
	sure := false
	for i := len(g.commits) - 1; i >= 0; i-- {
		c := g.commits[i]
		may, counts := c.inEffect()
		if c.at != at || !may || sure && !c.unsure && !g.mayBeDeleted && !(c.legacy && mayBeGone) {
			continue
		}
		legal = append(legal, c.value)
		if counts && !sure {
			sure = true
			mayBeGone = mayBeGone || c.expired
		}
	}
	if !sure || mayBeGone || g.mayBeDeleted {
		legal = append(legal, noCommit)
	}
	for _, one := range legal {
		if reported.leaderEpoch == epochAbsent {
			one.leaderEpoch = epochAbsent
		}
		if one == reported {
			return ""
		}
	}
	return fmt.Sprintf("group %s committed %s-%d at %+v, but OffsetFetch returned %+v", g.id, at.topic,
		at.partition, legal, reported)
}

// inEffect reports whether a commit may be in effect, and whether it certainly is.
func (c *offsetCommit) inEffect() (may, does bool) {
	if c.txn == nil {
		return true, !c.unsure
	}
	return c.txn.commits && c.txn.state != isOpen, c.txn.commits && c.txn.state == hasEnded
}

// unstableAt reports whether an open transaction may have an offset for the partition, and whether
// one certainly does.
func (g *kafkaGroup) unstableAt(at namedPartition) (may, does bool) {
	for _, c := range g.commits {
		if c.at == at && c.txn != nil {
			may = may || c.txn.state != hasEnded
			does = does || c.txn.state == isOpen
		}
	}
	return may, does && !g.mayBeDeleted
}

// markUnsure records that a power loss may have undone the clients' commits.
func (k *kafkaGroups) markUnsure() {
	for _, g := range k.all {
		for _, c := range g.commits {
			c.unsure = c.unsure || c.byClient
		}
	}
}
