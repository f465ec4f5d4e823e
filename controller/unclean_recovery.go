package controller

import (
	"cmp"
	"encoding/binary"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/wiretag"
)

// When the last member of the ISR and the ELR restarts uncleanly, no replica is known to have all
// committed records. That member is called the last candidate, and LastKnownELR names it. Every
// replica then keeps reporting its log until there is a leader, and the controller elects the
// replica with the most complete log. It always waits for the last candidate, and for the other
// replicas up to RecoveryTimeout.
//
// After a fork of the metadata, every surviving replica is a last candidate. The controller waits
// for all of them and for no other. A topic that allows unclean election waits only up to
// RecoveryTimeout.
//
// Whenever a partition has no leader, replicas outside the ISR and the ELR report their logs too,
// so that an unclean election does not prefer an empty log to a complete one.
//
// Apache Kafka 4.4 has no request for these reports. Replicas send them in AlterPartition, so the
// controller needs no credentials for broker listeners. A replica whose broker has not registered
// RecoveryFeature is not compared.
//
// Source: KIP-966, "Unclean Recovery". Apache Kafka 4.4 elects the last candidate instead.

// RecoveryTimeout is how long unclean recovery waits for the reports of replicas other than the
// last candidate. It is long enough for machines that boot together after a power outage.
const RecoveryTimeout = time.Minute

// logReportBytes is the size of an encoded LogReport.
const logReportBytes = 4 + 4*8

// LogReport describes a replica's log for unclean recovery.
type LogReport struct {
	// LastEpoch is the leader epoch of the last record, and EpochStart is the first offset of that
	// epoch.
	LastEpoch  kafka.LeaderEpoch
	EpochStart kafka.Offset
	// The log holds the offsets [Start, End). End is NoOffset if the log is missing or corrupt.
	Start, End kafka.Offset
	// HighWatermark may lag after a crash.
	HighWatermark kafka.Offset
}

// AttachTo adds the report to an entry of an AlterPartition request.
func (r LogReport) AttachTo(p *kmsg.AlterPartitionRequestTopicPartition) {
	value := binary.BigEndian.AppendUint32(nil, uint32(r.LastEpoch))
	for _, offset := range []kafka.Offset{r.EpochStart, r.Start, r.End, r.HighWatermark} {
		value = binary.BigEndian.AppendUint64(value, uint64(offset))
	}
	p.UnknownTags.Set(wiretag.LogReport, value)
}

func logReportOf(p *kmsg.AlterPartitionRequestTopicPartition) (r LogReport, found bool) {
	p.UnknownTags.Each(func(tag uint32, value []byte) {
		if tag != wiretag.LogReport || len(value) < logReportBytes {
			return
		}
		offset := func(at int) kafka.Offset { return kafka.Offset(binary.BigEndian.Uint64(value[at:])) }
		r, found = LogReport{LastEpoch: kafka.LeaderEpoch(binary.BigEndian.Uint32(value)),
			EpochStart: offset(4), Start: offset(12), End: offset(20), HighWatermark: offset(28)}, true
	})
	return r, found
}

// NeedsRecovery reports whether a partition has no leader and an empty ISR and ELR.
func NeedsRecovery(p *image.Partition) bool {
	return p.Leader == kafka.NoBroker && len(p.ISR)+len(p.ELR) == 0
}

// lastCandidates returns the replicas that may have the only copy of some records, if a partition
// needs recovery.
func (v View) lastCandidates(p *image.Partition) []kafka.BrokerID {
	if !NeedsRecovery(p) {
		return nil
	}
	if level, _ := v.Image.Feature(MetadataVersionFeature); level < eligibleFrom {
		return p.Replicas // a fork cannot record its candidates at this level
	}
	if len(p.LastKnownELR) == 0 { // the level was raised since the fork
		return slices.DeleteFunc(slices.Clone(p.Replicas), v.neverReports)
	}
	return p.LastKnownELR
}

// neverReports reports whether a broker lacks RecoveryFeature, as Apache Kafka does.
func (v View) neverReports(id kafka.BrokerID) bool {
	return v.Image.Broker(id) != nil && !v.hasFeature(id, RecoveryFeature)
}

// hasSeveralCandidates reports whether only a comparison can show which log is the latest.
func (v View) hasSeveralCandidates(p *image.Partition) bool { return len(v.lastCandidates(p)) > 1 }

// recovery holds the reports for one partition. Logs do not grow while there is no leader, so a
// report is valid until the leader epoch or its broker's epoch changes.
type recovery struct {
	epoch kafka.LeaderEpoch
	// deadline is Never until the partition needs recovery.
	deadline kafka.Instant
	reports  map[kafka.BrokerID]replicaReport
}

type replicaReport struct {
	LogReport
	broker      kafka.BrokerID
	brokerEpoch kafka.BrokerEpoch
}

// recoverPartition stores a replica's report. Once enough replicas have reported, it returns the
// record that elects a leader, and until then nil.
func (c *partitionChange) recoverPartition(from kafka.BrokerID,
	report LogReport) *record.PartitionChangeRecord {
	v, id := c.view, kafka.TopicPartition{Topic: c.topic, Partition: c.id}
	if v.Sessions == nil || c.old.Leader != kafka.NoBroker {
		return nil
	}
	r := v.Sessions.recoveries[id]
	if r == nil || r.epoch != c.old.LeaderEpoch {
		r = &recovery{epoch: c.old.LeaderEpoch, deadline: kafka.Never,
			reports: map[kafka.BrokerID]replicaReport{}}
		v.Sessions.recoveries[id] = r
	}
	r.reports[from] = replicaReport{report, from, v.Image.Broker(from).Epoch}
	if v.Variant.Get().Elect != nil {
		return c.record()
	}
	if !NeedsRecovery(c.old) {
		return nil
	}
	r.deadline = min(r.deadline, v.Now.Plus(RecoveryTimeout))
	for _, replica := range c.replicas {
		if c.awaitsReport(replica, v.Now >= r.deadline) {
			return nil
		}
	}
	c.unclean = c.mostComplete() != kafka.NoBroker
	c.endsRecovery = true
	change := c.record()
	if change != nil {
		delete(v.Sessions.recoveries, id)
	}
	return change
}

// awaitsReport reports whether unclean recovery must wait for a replica.
func (c *partitionChange) awaitsReport(id kafka.BrokerID, timedOut bool) bool {
	v := c.view
	got, reported := c.reportOf(id)
	switch {
	case timedOut && v.unclean(v.Image.TopicByID(c.topic)) && !c.isUnproven(c.mostComplete()):
		return false
	case slices.Contains(v.lastCandidates(c.old), id):
		return !reported || got.End < 0
	case v.hasSeveralCandidates(c.old):
		return false
	}
	return !v.neverReports(id) && !reported && !timedOut
}

// isAboutToReport reports whether a running replica has yet to send its report.
func (c *partitionChange) isAboutToReport(id kafka.BrokerID) bool {
	return c.isUnreported(id) && c.view.hasFeature(id, RecoveryFeature)
}

// isUnreported reports whether a replica can lead, and its log is unknown.
func (c *partitionChange) isUnreported(id kafka.BrokerID) bool {
	_, reported := c.reportOf(id)
	return !reported && c.mayLead(id)
}

// reportOf returns the valid report of a replica that can lead.
func (c *partitionChange) reportOf(id kafka.BrokerID) (replicaReport, bool) {
	if c.view.Sessions == nil || !c.mayLead(id) {
		return replicaReport{}, false
	}
	r := c.view.Sessions.recoveries[kafka.TopicPartition{Topic: c.topic, Partition: c.id}]
	if r == nil || r.epoch != c.old.LeaderEpoch {
		return replicaReport{}, false
	}
	report, found := r.reports[id]
	return report, found && report.brokerEpoch == c.view.Image.Broker(id).Epoch
}

// bestUnclean returns the replica for an unclean election, or NoBroker. A replica that has not
// reported may have records, so it ranks above a replica with an empty or missing log. Unless it is
// a partial copy, it also ranks above those.
func (c *partitionChange) bestUnclean() kafka.BrokerID {
	if c.view.hasSeveralCandidates(c.old) {
		if !c.endsRecovery || slices.ContainsFunc(c.view.lastCandidates(c.old), c.isAboutToReport) {
			return kafka.NoBroker
		}
	}
	established := slices.DeleteFunc(slices.Clone(c.replicas), c.isPartialReplica)
	if !c.endsRecovery && !slices.ContainsFunc(established, c.mayLead) {
		// The topic accepts the loss of its latest records, not of all that are yet to be copied.
		return kafka.NoBroker
	}
	best := c.mostComplete()
	if at := slices.IndexFunc(established, c.isUnreported); at >= 0 && c.isUnproven(best) {
		return established[at]
	}
	if r, ok := c.reportOf(best); ok && (r.Start < r.End || NeedsRecovery(c.old)) {
		return best
	}
	for _, id := range slices.Concat(established, c.replicas) {
		if c.isUnreported(id) {
			return id
		}
	}
	if any := slices.IndexFunc(c.replicas, c.mayLead); best == kafka.NoBroker && any >= 0 {
		return c.replicas[any]
	}
	return best
}

// isPartialReplica reports whether a reassignment is still filling a replica.
func (c *partitionChange) isPartialReplica(id kafka.BrokerID) bool {
	hasCaughtUp := isCandidate(c.old, id) || slices.Equal(c.old.LastKnownELR, []kafka.BrokerID{id})
	return slices.Contains(c.old.AddingReplicas, id) && !hasCaughtUp
}

// isUnproven reports whether the best reported log is a partial copy that has not been compared
// with the records of an established replica.
func (c *partitionChange) isUnproven(best kafka.BrokerID) bool {
	wasCompared := func(id kafka.BrokerID) bool {
		r, reported := c.reportOf(id)
		return reported && r.Start < r.End && !c.isPartialReplica(id)
	}
	return c.isPartialReplica(best) && !slices.ContainsFunc(c.replicas, wasCompared)
}

// mostComplete returns the replica with the best reported log, or NoBroker. The last candidate wins
// a tie.
func (c *partitionChange) mostComplete() kafka.BrokerID {
	var reports []replicaReport
	deleted := kafka.Offset(0)
	for _, id := range slices.Concat(c.old.LastKnownELR, c.replicas) {
		if r, ok := c.reportOf(id); ok && r.End >= 0 && slices.Contains(c.replicas, id) {
			reports, deleted = append(reports, r), max(deleted, r.Start)
		}
	}
	if len(reports) == 0 {
		return kafka.NoBroker
	}
	reports = c.withoutDiverged(reports)
	// deleted is the highest log start offset among the replicas. A log that ends at or before it
	// holds only deleted records. Ignore such a log's epoch, so that it does not outrank an empty log,
	// which has no epoch.
	epoch := func(r replicaReport) kafka.LeaderEpoch {
		if r.End <= deleted {
			return kafka.NoLeaderEpoch
		}
		return r.LastEpoch
	}
	return slices.MaxFunc(reports, func(a, b replicaReport) int {
		return cmp.Or(cmp.Compare(epoch(a), epoch(b)), cmp.Compare(a.End, b.End),
			cmp.Compare(a.Start, b.Start))
	}).broker
}

// withoutDiverged drops the logs whose last epoch was never committed, although it is higher than
// that of another log. A later leader can have committed the other log's records without writing
// any of its own.
func (c *partitionChange) withoutDiverged(reports []replicaReport) []replicaReport {
	if c.view.hasSeveralCandidates(c.old) {
		return slices.DeleteFunc(slices.Clone(reports), func(r replicaReport) bool {
			conflicts := func(other replicaReport) bool {
				return other.Start < other.End && other.LastEpoch < r.LastEpoch &&
					other.HighWatermark > r.EpochStart
			}
			return r.HighWatermark <= r.EpochStart && slices.ContainsFunc(reports, conflicts)
		})
	}
	// A crash can only shorten the last candidate's log, so records that conflict with it were never
	// committed. This does not hold if the last candidate has DurableFeature. Such a broker loses
	// nothing in a crash, so its unclean restart means that it runs on an old copy of its disk.
	last := reports[0]
	if !slices.Contains(c.old.LastKnownELR, last.broker) || last.Start >= last.End ||
		c.view.hasFeature(last.broker, DurableFeature) {
		return reports
	}
	return slices.DeleteFunc(reports, func(r replicaReport) bool {
		return r.LastEpoch > last.LastEpoch && r.EpochStart < last.End
	})
}
