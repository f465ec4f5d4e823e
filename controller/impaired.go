package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/protocol/dirstate"
)

// A broker reports its full and stalled log directories in its heartbeats. A replica in such a
// directory is called impaired. Its partition gets a healthy leader, and the replica leaves the ISR
// so that writes do not wait for it. If the ISR has no healthy member, the partition is left
// unchanged, because an impaired replica may still serve reads and deletions. A broker that cannot
// apply metadata at all asks to be fenced, by setting WantFence in its heartbeats.
//
// An Apache Kafka controller knows neither state. Under it, a broker that leads a replicated
// partition in a stalled directory has itself fenced, and a full directory keeps its roles.

// recordDirStates stores the directory states in a heartbeat.
func (s *Sessions) recordDirStates(q *kmsg.BrokerHeartbeatRequest) {
	s.reports[kafka.BrokerID(q.BrokerID)] = reportIn(q)
}

func reportIn(q *kmsg.BrokerHeartbeatRequest) dirstate.Report {
	report := dirstate.Read(&q.UnknownTags)
	if dirstate.ReadConditions(&q.UnknownTags)&dirstate.ClockDisagrees != 0 {
		report.Add(dirstate.Clock, dirstate.Wrong)
	}
	return report
}

// Impaired returns the directory states that a broker reported in its last heartbeat. s may be nil.
func (s *Sessions) Impaired(id kafka.BrokerID) dirstate.Report {
	if s == nil {
		return nil
	}
	return s.reports[id]
}

// brokerState returns the state that affects all replicas of a broker. s may be nil.
func (s *Sessions) brokerState(id kafka.BrokerID) dirstate.State {
	report := s.Impaired(id)
	return report.Of(dirstate.AllDirs) | report.Of(dirstate.Node)
}

// stateOf returns the directory state of a replica, which is 0 if it is healthy. s may be nil.
func (s *Sessions) stateOf(p *image.Partition, id kafka.BrokerID) dirstate.State {
	report := s.Impaired(id)
	if report == nil {
		return 0
	}
	dir := p.Directory(id)
	return report.Of(string(dir[:])) | s.brokerState(id)
}

// hasReported reports whether a broker has sent this controller a heartbeat.
func (s *Sessions) hasReported(id kafka.BrokerID) bool {
	_, known := s.reports[id]
	return known
}

// noBrokerAppliesMetadata reports whether broker id and all other active brokers are unable to
// apply metadata. Fencing id would then not help, because no healthy broker could take over its
// partitions.
func (s *Sessions) noBrokerAppliesMetadata(img *image.Image, id kafka.BrokerID) bool {
	for b := range img.Brokers() {
		if b.Active() && s.Impaired(b.ID).Of(dirstate.Node) == 0 {
			return false
		}
	}
	return s.Impaired(id).Of(dirstate.Node) != 0
}

// RelieveFullBrokers returns the records that remove replicas in full or stalled directories from
// leadership and the ISR, and brokers with a wrong clock from leadership, for a bounded number of
// partitions.
func (v View) RelieveFullBrokers() (records []record.Record) {
	s := v.Sessions
	for topic := range v.Image.Topics() {
		for p, old := range topic.Partitions() {
			impaired := func(id kafka.BrokerID) bool { return s.stateOf(old, id) != 0 }
			healthy := func(id kafka.BrokerID) bool { return s.hasReported(id) && !impaired(id) }
			needsClock := s.hasBetterClock(old)
			needsRelief := needsClock || slices.ContainsFunc(old.ISR, impaired)
			if old.Leader == kafka.NoBroker || !needsRelief || !slices.ContainsFunc(old.ISR, healthy) {
				continue
			}
			c := v.changeOf(topic.ID, kafka.Partition(p), old)
			c.needsClock = needsClock
			c.needsHealthy = true
			c.dropImpaired(nil)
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

func (c *partitionChange) isImpaired(id kafka.BrokerID) bool {
	return c.view.Sessions.stateOf(c.old, id) != 0
}

// dropImpaired removes impaired replicas from the ISR, except those in keep. An internal topic can
// still write to the reserved space of a full disk, so its replicas on full disks stay if the ISR
// would otherwise fall below min.insync.replicas. Stalled replicas have no such exception.
func (c *partitionChange) dropImpaired(keep []kafka.BrokerID) {
	drop := func(reason dirstate.State, needed func() bool) {
		for _, id := range c.isr {
			if c.view.Sessions.stateOf(c.old, id)&reason != 0 && !slices.Contains(keep, id) &&
				!needed() {
				c.isr = order.Without(c.isr, id)
			}
		}
	}
	drop(dirstate.Stalled, func() bool { return false })
	drop(dirstate.Full, func() bool {
		return IsInternal(c.view.Image.TopicByID(c.topic).Name) && len(c.isr) <= c.minISR()
	})
}

// rejectsImpairedJoiners removes from the proposed ISR the impaired replicas that a healthy leader
// tries to add. It reports whether the AlterPartition request must fail. The request fails if it
// would change nothing without those replicas, or if a joining replica's health is unknown because
// its broker has not yet sent this controller a heartbeat.
func (c *partitionChange) rejectsImpairedJoiners() bool {
	requested := len(c.isr)
	if !c.isImpaired(c.old.Leader) {
		c.dropImpaired(c.old.ISR)
	}
	joins := func(id kafka.BrokerID) bool { return !slices.Contains(c.old.ISR, id) }
	unknown := func(id kafka.BrokerID) bool {
		return joins(id) && c.view.Sessions != nil && !c.view.Sessions.hasReported(id)
	}
	return slices.ContainsFunc(c.isr, unknown) ||
		len(c.isr) < requested && len(c.isr) == len(c.old.ISR) && !slices.ContainsFunc(c.isr, joins)
}

// avoidsImpaired reports whether this change must not elect a replica because it is impaired.
func (c *partitionChange) avoidsImpaired(id kafka.BrokerID) bool {
	replacesLeader := c.preferred && c.old.Leader != kafka.NoBroker && id != c.old.Leader
	if (c.needsClock || replacesLeader) && c.view.Sessions.hasWrongClock(id) {
		return true
	}
	return (c.needsHealthy || replacesLeader) && c.isImpaired(id)
}

// firstLeader returns the leader of a new partition: the first ISR member that has a healthy
// directory, or else the first.
func (v View) firstLeader(isr []kafka.BrokerID) kafka.BrokerID {
	healthy := func(id kafka.BrokerID) bool { return v.Sessions.brokerState(id) == 0 }
	return isr[max(0, slices.IndexFunc(isr, healthy))]
}
