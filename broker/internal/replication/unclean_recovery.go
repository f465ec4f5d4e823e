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

// A shard reports its logs of partitions with an empty ISR and ELR to the controller, which elects
// the most complete one (controller/unclean_recovery.go). Reports are repeated until there is a
// leader, because the controller keeps them in memory only.
const (
	logReportInterval = 100 * time.Millisecond
	// recoveryWarnAfter is how long recovery may take before the wait is logged.
	recoveryWarnAfter = 5 * time.Second
)

// BeginUncleanRecovery starts reporting if a partition of the topic needs it.
func (s *Manager) BeginUncleanRecovery(change image.TopicChange) {
	for _, p := range partitions.Changed(change) {
		if s.Node.Cluster != nil && !s.reportsLogs && controller.NeedsRecovery(p) {
			s.reportsLogs = true
			s.World.Loop.Spawn("report logs for unclean recovery", s.reportLogs)
		}
	}
}

func (s *Manager) reportLogs(t *task.Task) {
	defer func() { s.reportsLogs = false }()
	for warnAt := t.Now().Plus(recoveryWarnAfter); !s.Stopping; t.Sleep(logReportInterval) {
		reports := s.logReports()
		if len(reports) == 0 {
			return
		}
		if t.Now() >= warnAt {
			warnAt = t.Now().Plus(recoveryWarnAfter)
			topic, id := s.Image.TopicByID(reports[0].TopicID), reports[0].Partitions[0].Partition
			p := topic.Partition(kafka.Partition(id))
			s.World.Log.Warn("unclean recovery is waiting for replicas", "partitions", len(reports),
				"topic", topic.Name, "partition", id, "replicas", p.Replicas, "last_known_elr", p.LastKnownELR,
				"remedy", "start their brokers, or accept data loss with an unclean leader election")
		}
		for part := range slices.Chunk(reports, min(s.alterBatchSize(1), wire.UnknownTagsMax)) {
			q := kmsg.NewPtrAlterPartitionRequest()
			q.Version, q.BrokerID, q.Topics = alterPartitionVersion, int32(s.Node.NodeID), part
			s.cluster.SendLogReports(t, q, alterTimeout)
		}
		if s.cluster.ControllerIsKafka(t) { // it elects the last known leader instead
			t.Sleep(unsupportedBackoff)
		}
	}
}

// logReports has one entry for each replica on this shard whose partition needs recovery.
func (s *Manager) logReports() (reports []kmsg.AlterPartitionRequestTopic) {
	for topic := range s.Image.Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if !controller.NeedsRecovery(p) || !s.partitions.HasReplica(id, p) {
				continue
			}
			entry := kmsg.AlterPartitionRequestTopicPartition{Partition: int32(i),
				LeaderEpoch: int32(p.LeaderEpoch), PartitionEpoch: int32(p.PartitionEpoch)}
			s.logReport(id).AttachTo(&entry)
			reports = append(reports, kmsg.AlterPartitionRequestTopic{TopicID: topic.ID,
				Partitions: []kmsg.AlterPartitionRequestTopicPartition{entry}})
		}
	}
	return reports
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
