package replication

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/partitions"
)

// If a partition has no leader, each replica reports its log's offsets and last epoch to the
// controller, so that unclean recovery and unclean elections choose the most complete log
// (controller/unclean_recovery.go). Reports are repeated until there is a leader, because the
// controller keeps them in memory only.
const (
	// Reports are sent every logReportInterval during unclean recovery. They are sent every
	// idleReportInterval while the partitions wait for an operator to start an unclean election.
	logReportInterval, idleReportInterval = 100 * time.Millisecond, 2 * time.Second
	// recoveryWarnAfter is how long recovery may take before the wait is logged.
	recoveryWarnAfter = 5 * time.Second
)

// BeginUncleanRecovery starts sending log reports to the controller if mustReport holds for a
// changed partition of the topic.
func (m *Manager) BeginUncleanRecovery(change image.TopicChange) {
	for i, p := range partitions.Changed(change) {
		if !m.mustReport(kafka.TopicPartition{Topic: change.New.ID, Partition: kafka.Partition(i)}, p) {
			continue
		}
		if m.reportsDue.Notify(); !m.reportsLogs {
			m.reportsLogs = true
			m.World.Loop.Spawn("report logs for unclean recovery", m.reportLogs)
		}
	}
}

// mustReport reports whether only an unclean election can make a replica of this shard the leader.
func (m *Manager) mustReport(id kafka.TopicPartition, p *image.Partition) bool {
	self := m.Node.NodeID
	if m.Node.Cluster == nil || p.Leader != kafka.NoBroker || !m.partitions.HasReplica(id, p) {
		return false
	}
	isElectable := slices.Contains(p.ISR, self) || slices.Contains(p.ELR, self)
	return !isElectable || m.World.Variant.Get().Elect != nil
}

func (m *Manager) reportLogs(t *task.Task) {
	defer func() { m.reportsLogs = false }()
	for warnAt := t.Now().Plus(recoveryWarnAfter); !m.Stopping; t.Sleep(logReportInterval) {
		reported := m.Image
		reports, recovering := m.logReports()
		if len(reports) == 0 {
			return
		}
		if len(recovering) == 0 {
			warnAt = t.Now().Plus(recoveryWarnAfter)
		} else if id := recovering[0]; t.Now() >= warnAt {
			warnAt = t.Now().Plus(recoveryWarnAfter)
			p := m.Image.Partition(id)
			m.World.Log.Warn("unclean recovery is waiting for replicas", "partitions", len(recovering),
				"topic", m.Image.TopicByID(id.Topic).Name, "partition", id.Partition, "replicas", p.Replicas,
				"last_known_elr", p.LastKnownELR,
				"remedy", "start their brokers, or accept data loss with an unclean leader election")
		}
		for part := range slices.Chunk(reports, min(m.alterBatchSize(1), wire.UnknownTagsMax)) {
			q := kmsg.NewPtrAlterPartitionRequest()
			q.Version, q.BrokerID, q.Topics = alterPartitionVersion, int32(m.Node.NodeID), part
			m.cluster.SendLogReports(t, q, alterTimeout)
		}
		if m.cluster.ControllerIsKafka(t) { // Kafka ignores the reports and elects the last known leader
			t.Sleep(unsupportedBackoff)
		} else if len(recovering) == 0 && m.Image == reported {
			_ = m.reportsDue.Wait(t, t.Now().Plus(idleReportInterval), "a partition without a leader")
		}
	}
}

// logReports returns one entry for each replica that must report. recovering lists those whose
// partitions need unclean recovery.
func (m *Manager) logReports() (reports []kmsg.AlterPartitionRequestTopic,
	recovering []kafka.TopicPartition) {
	for topic := range m.Image.Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if !m.mustReport(id, p) {
				continue
			}
			if controller.NeedsRecovery(p) {
				recovering = append(recovering, id)
			}
			entry := kmsg.AlterPartitionRequestTopicPartition{Partition: int32(i),
				LeaderEpoch: int32(p.LeaderEpoch), PartitionEpoch: int32(p.PartitionEpoch)}
			m.logReport(id).AttachTo(&entry)
			reports = append(reports, kmsg.AlterPartitionRequestTopic{TopicID: topic.ID,
				Partitions: []kmsg.AlterPartitionRequestTopicPartition{entry}})
		}
	}
	return reports, recovering
}

func (m *Manager) logReport(id kafka.TopicPartition) controller.LogReport {
	hosted := m.get(id)
	if hosted == nil || hosted.Log.Failed() != nil {
		return controller.LogReport{End: kafka.NoOffset}
	}
	r := controller.LogReport{Start: hosted.Log.LogStartOffset(), End: hosted.Log.LogEndOffset()}
	r.HighWatermark = hosted.HighWatermark()
	r.LastEpoch = hosted.Log.EpochAt(r.End - 1)
	_, r.EpochStart = hosted.Log.EndOffsetForEpoch(r.LastEpoch - 1)
	return r
}
