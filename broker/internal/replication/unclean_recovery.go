package replication

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/core/wire"
)

// A shard reports its logs of partitions without a leader to the controller, so that unclean
// recovery and unclean elections choose the most complete one (controller/unclean_recovery.go).
// Reports are repeated until there is a leader, because the controller keeps them in memory only.
const (
	// logReportInterval applies during unclean recovery, and idleReportInterval while only an operator
	// could elect one of the replicas.
	logReportInterval, idleReportInterval = 100 * time.Millisecond, 2 * time.Second
	// recoveryWarnAfter is how long recovery may take before the wait is logged.
	recoveryWarnAfter = 5 * time.Second
)

// BeginUncleanRecovery starts reporting if a partition of the topic needs it.
func (s *Manager) BeginUncleanRecovery(change image.TopicChange) {
	for i, p := range partitions.Changed(change) {
		if !s.mustReport(kafka.TopicPartition{Topic: change.New.ID, Partition: kafka.Partition(i)}, p) {
			continue
		}
		if s.reportsDue.Notify(); !s.reportsLogs {
			s.reportsLogs = true
			s.World.Loop.Spawn("report logs for unclean recovery", s.reportLogs)
		}
	}
}

// mustReport reports whether only an unclean election can make a replica of this shard the leader.
func (s *Manager) mustReport(id kafka.TopicPartition, p *image.Partition) bool {
	self := s.Node.NodeID
	return s.Node.Cluster != nil && p.Leader == kafka.NoBroker && s.partitions.HasReplica(id, p) &&
		!slices.Contains(p.ISR, self) && !slices.Contains(p.ELR, self)
}

func (s *Manager) reportLogs(t *task.Task) {
	defer func() { s.reportsLogs = false }()
	for warnAt := t.Now().Plus(recoveryWarnAfter); !s.Stopping; t.Sleep(logReportInterval) {
		reported := s.Image
		reports, recovering := s.logReports()
		if len(reports) == 0 {
			return
		}
		if len(recovering) == 0 {
			warnAt = t.Now().Plus(recoveryWarnAfter)
		} else if id := recovering[0]; t.Now() >= warnAt {
			warnAt = t.Now().Plus(recoveryWarnAfter)
			p := s.Image.Partition(id)
			s.World.Log.Warn("unclean recovery is waiting for replicas", "partitions", len(recovering),
				"topic", s.Image.TopicByID(id.Topic).Name, "partition", id.Partition, "replicas", p.Replicas,
				"last_known_elr", p.LastKnownELR,
				"remedy", "start their brokers, or accept data loss with an unclean leader election")
		}
		for part := range slices.Chunk(reports, min(s.alterBatchSize(1), wire.UnknownTagsMax)) {
			q := kmsg.NewPtrAlterPartitionRequest()
			q.Version, q.BrokerID, q.Topics = alterPartitionVersion, int32(s.Node.NodeID), part
			s.cluster.SendLogReports(t, q, alterTimeout)
		}
		if s.cluster.ControllerIsKafka(t) { // it elects the last known leader instead
			t.Sleep(unsupportedBackoff)
		} else if len(recovering) == 0 && s.Image == reported {
			_ = s.reportsDue.Wait(t, t.Now().Plus(idleReportInterval), "a partition without a leader")
		}
	}
}

// logReports has one entry for each replica that must report. recovering lists those whose
// partitions need unclean recovery.
func (s *Manager) logReports() (reports []kmsg.AlterPartitionRequestTopic,
	recovering []kafka.TopicPartition) {
	for topic := range s.Image.Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if !s.mustReport(id, p) {
				continue
			}
			if controller.NeedsRecovery(p) {
				recovering = append(recovering, id)
			}
			entry := kmsg.AlterPartitionRequestTopicPartition{Partition: int32(i),
				LeaderEpoch: int32(p.LeaderEpoch), PartitionEpoch: int32(p.PartitionEpoch)}
			s.logReport(id).AttachTo(&entry)
			reports = append(reports, kmsg.AlterPartitionRequestTopic{TopicID: topic.ID,
				Partitions: []kmsg.AlterPartitionRequestTopicPartition{entry}})
		}
	}
	return reports, recovering
}

func (s *Manager) logReport(id kafka.TopicPartition) controller.LogReport {
	hosted := s.get(id)
	if hosted == nil || hosted.Log.Failed() != nil {
		return controller.LogReport{End: kafka.NoOffset}
	}
	r := controller.LogReport{Start: hosted.Log.LogStartOffset(), End: hosted.Log.LogEndOffset()}
	r.LastEpoch = hosted.Log.EpochAt(r.End - 1)
	_, r.EpochStart = hosted.Log.EndOffsetForEpoch(r.LastEpoch - 1)
	return r
}
