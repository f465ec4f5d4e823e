package broker

import (
	"slices"
	"time"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A shard reports its logs of partitions with an empty ISR and ELR to the controller, which elects
// the most complete one (controller/unclean_recovery.go). Reports are repeated until there is a
// leader, because the controller keeps them in memory only.
const (
	logReportInterval = 100 * time.Millisecond
	// recoveryWarnAfter is how long recovery may take before the wait is logged.
	recoveryWarnAfter = 5 * time.Second
)

// beginRecovery starts reporting if a partition of the topic needs it.
func (s *Shard) beginRecovery(topic *image.Topic) {
	if s.node.Cluster != nil && !s.reportsLogs &&
		slices.ContainsFunc(topic.Partitions(), controller.NeedsRecovery) {
		s.reportsLogs = true
		s.world.Loop.Spawn("report logs for unclean recovery", s.reportLogs)
	}
}

func (s *Shard) reportLogs(t *task.Task) {
	defer func() { s.reportsLogs = false }()
	for warnAt := t.Now().Plus(recoveryWarnAfter); !s.stopping; t.Sleep(logReportInterval) {
		reports := s.logReports()
		if len(reports) == 0 {
			return
		}
		if t.Now() >= warnAt {
			warnAt = t.Now().Plus(recoveryWarnAfter)
			topic, id := s.image.TopicByID(reports[0].TopicID), reports[0].Partitions[0].Partition
			p := topic.Partition(kafka.Partition(id))
			s.world.Log.Warn("unclean recovery is waiting for replicas", "partitions", len(reports),
				"topic", topic.Name, "partition", id, "replicas", p.Replicas, "last_known_elr", p.LastKnownELR,
				"remedy", "start their brokers, or accept data loss with an unclean leader election")
		}
		for part := range slices.Chunk(reports, min(s.alteredAtOnce(1), wire.UnknownTagsMax)) {
			q := kmsg.NewPtrAlterPartitionRequest()
			q.Version, q.BrokerID, q.Topics = alterPartitionVersion, int32(s.node.NodeID), part
			s.on(t, 0, "AlterPartition", func(t *task.Task, first *Shard) {
				q.BrokerEpoch = int64(first.registered)
				// The result arrives with the metadata.
				first.askActive(t, purposeReplicas, q, t.Now().Plus(alterPatience))
			})
		}
	}
}

// logReports has one entry for each replica on this shard whose partition needs recovery.
func (s *Shard) logReports() (reports []kmsg.AlterPartitionRequestTopic) {
	for topic := range s.image.Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if !controller.NeedsRecovery(p) || !s.hasReplica(id, p) {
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

func (s *Shard) logReport(id kafka.TopicPartition) controller.LogReport {
	host := s.hosts[id]
	if host == nil || host.Log.Failed() != nil {
		return controller.LogReport{End: kafka.NoOffset}
	}
	r := controller.LogReport{Start: host.Log.LogStartOffset(), End: host.Log.LogEndOffset()}
	r.LastEpoch = host.Log.EpochAt(r.End - 1)
	_, r.EpochStart = host.Log.EndOffsetForEpoch(r.LastEpoch - 1)
	return r
}

// logUnclean logs an unclean restart or recovery that the controller has decided on, before the
// records are proposed.
func (c *activeController) logUnclean(q kmsg.Request, records []record.Record) {
	log := c.shard.world.Log
	switch q := q.(type) {
	case *kmsg.BrokerRegistrationRequest:
		if len(records) > 0 && c.view().RestartsUncleanly(q) {
			cause := "no clean shutdown, and unflushed records may be lost"
			if kafka.BrokerEpoch(q.PreviousBrokerEpoch) > controller.UncleanEpoch {
				cause = "the log directory is older than the broker's last registration"
			}
			log.Warn("broker restarted uncleanly and leaves every ISR and ELR", "broker", q.BrokerID,
				"cause", cause)
		}
	case *kmsg.AlterPartitionRequest:
		for _, r := range records {
			if p, is := r.(*record.PartitionChangeRecord); is && p.RecoveryState == record.Recovering {
				log.Warn("unclean recovery elected the most complete log", "topic",
					c.image.TopicByID(p.TopicID).Name, "partition", p.PartitionID, "leader", p.Leader)
			}
		}
	}
}
