package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// A broker reports a full disk in its heartbeats. Its partitions get a leader that has free space,
// and it leaves their ISRs so that writes do not wait for it. Leadership never moves between two
// full brokers. The broker is not fenced: it still serves reads and deletions of the partitions
// that no other broker can take over.

// diskFullTag is an empty tagged field of BrokerHeartbeat.
const diskFullTag = 10_000

// ReportFullDisk marks a heartbeat as that of a broker whose disk is full.
func ReportFullDisk(q *kmsg.BrokerHeartbeatRequest) { q.UnknownTags.Set(diskFullTag, nil) }

// noteDisk stores what a heartbeat reports about the disk.
func (s *Sessions) noteDisk(q *kmsg.BrokerHeartbeatRequest) {
	s.diskFull[kafka.BrokerID(q.BrokerID)] = reportsFullDisk(q)
}

func reportsFullDisk(q *kmsg.BrokerHeartbeatRequest) (full bool) {
	q.UnknownTags.Each(func(tag uint32, _ []byte) { full = full || tag == diskFullTag })
	return full
}

// IsFull reports whether a broker's last heartbeat reported a full disk. s may be nil.
func (s *Sessions) IsFull(id kafka.BrokerID) bool { return s != nil && s.diskFull[id] }

// hasSpace is false, too, for a broker that has not sent this controller a heartbeat yet.
func (s *Sessions) hasSpace(id kafka.BrokerID) bool {
	full, known := s.diskFull[id]
	return known && !full
}

// RelieveFullBrokers returns the records that take leadership and ISR membership from brokers with
// a full disk, for a bounded number of partitions.
func (v View) RelieveFullBrokers() (records []record.Record) {
	for topic := range v.Image.Topics() {
		for p, old := range topic.Partitions() {
			if old.Leader == kafka.NoBroker || !slices.ContainsFunc(old.ISR, v.Sessions.IsFull) ||
				!slices.ContainsFunc(old.ISR, v.Sessions.hasSpace) {
				continue
			}
			c := v.changeOf(topic.ID, kafka.Partition(p), old)
			c.needsSpace = true
			c.dropFull(nil)
			if change := c.record(); change != nil && change.Leader != kafka.NoBroker {
				records = append(records, change)
			}
			if len(records) == recordsPerRequestMax {
				return records
			}
		}
	}
	return records
}

// dropFull removes full brokers from the ISR, except for those to keep. An internal topic keeps
// min.insync.replicas members: its records may use the reserved space.
func (c *partitionChange) dropFull(keep []kafka.BrokerID) {
	for _, id := range c.isr {
		if !c.view.Sessions.IsFull(id) || slices.Contains(keep, id) {
			continue
		}
		if !IsInternal(c.view.Image.TopicByID(c.topic).Name) || len(c.isr) > c.minISR() {
			c.isr = without(c.isr, id)
		}
	}
}

// rejectsFullJoiners removes full brokers from the replicas that a leader with free space adds to
// the ISR. It reports whether that leaves nothing of the request.
func (c *partitionChange) rejectsFullJoiners() bool {
	requested := len(c.isr)
	if !c.view.Sessions.IsFull(c.old.Leader) {
		c.dropFull(c.old.ISR)
	}
	joins := func(id kafka.BrokerID) bool { return !slices.Contains(c.old.ISR, id) }
	return len(c.isr) < requested && len(c.isr) == len(c.old.ISR) &&
		!slices.ContainsFunc(c.isr, joins)
}

// avoidsFull reports whether a broker's full disk keeps this change from electing it.
func (c *partitionChange) avoidsFull(id kafka.BrokerID) bool {
	replacesLeader := c.preferred && c.old.Leader != kafka.NoBroker && id != c.old.Leader
	return (c.needsSpace || replacesLeader) && c.view.Sessions.IsFull(id)
}
