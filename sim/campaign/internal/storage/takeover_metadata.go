package storage

import (
	"fmt"
	"math"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/sim/campaign/internal/harness"
)

// abortedTopic is a topic whose creation was interrupted when Kafka was killed.
const abortedTopic = "never-made"

// writeMetadata appends the records of Kafka's controller to the metadata log: the topics, and
// every other kind of record that it may write during a cluster's lifetime.
func (d *directory) writeMetadata(n *harness.Node) {
	m := harness.ReadMetadata(n)
	if m.Image == nil {
		return
	}
	appendControls(n, &m, &record.KRaftVersion{Level: 1}, &record.Voters{Voters: []record.VoterNode{
		{Voter: record.Voter{ID: n.ID, DirectoryID: record.UUID{1}}, KRaftMax: 1,
			Endpoints: []record.Endpoint{{Name: "CONTROLLER", Host: "localhost", Port: 9093}}}}})
	harness.AppendMetadata(n, &m, d.topics(n.ID))
	harness.AppendMetadata(n, &m, otherBroker())
	harness.AppendMetadata(n, &m, revokedAccess())
	if d.lost != nil {
		harness.AppendMetadata(n, &m, d.lost.records())
	}
	if d.clean {
		return
	}
	reason := "an example"
	harness.AppendMetadata(n, &m, []record.Record{&record.BeginTransactionRecord{Name: &reason},
		&record.TopicRecord{Name: abortedTopic, TopicID: kafka.TopicID{203}},
		&record.AbortTransactionRecord{Reason: &reason}, &record.BeginTransactionRecord{},
		&record.TopicRecord{Name: abortedTopic, TopicID: kafka.TopicID{204}}})
	header := &record.SnapshotHeader{LastContainedLogTimestamp: 1}
	n.Disk().Put(fmt.Sprintf("%s/%020d-%010d.checkpoint", harness.MetadataDir, m.Next, m.Epoch),
		buildControls(header).Build()) // a truncated snapshot: only its header was written
}

// topics returns the records that create the topics.
func (d *directory) topics(broker kafka.BrokerID) []record.Record {
	const other = "transaction.version"
	all := []record.Record{&record.NoOpRecord{}, &record.ZkMigrationStateRecord{},
		&record.FeatureLevelRecord{Name: other, Level: 2}, &record.FeatureLevelRecord{Name: other}}
	partition := func(topic string, id kafka.TopicPartition, epoch kafka.LeaderEpoch,
		dir record.UUID, settings ...config.Entry) {
		if id.Partition == 0 {
			all = append(all, &record.TopicRecord{Name: topic, TopicID: id.Topic})
			for _, s := range settings {
				all = append(all, &record.ConfigRecord{ResourceType: record.TopicResource,
					ResourceName: topic, Name: s.Name, Value: &s.Value})
			}
		}
		only := []kafka.BrokerID{broker}
		all = append(all, &record.PartitionRecord{PartitionID: id.Partition, TopicID: id.Topic,
			Replicas: only, ISR: only, Leader: broker, LeaderEpoch: epoch,
			Directories: []record.UUID{dir}, LastKnownELR: only})
	}
	for _, l := range d.allLogs() {
		partition(l.topic, l.id, l.leaderEpoch, record.UUID{}, l.settings()...)
	}
	for _, l := range d.offline {
		partition(offlineTopic, l.id, l.leaderEpoch, l.directory)
	}
	return append(all, &record.ClearELRRecord{TopicName: offlineTopic}, &record.ClearELRRecord{})
}

// otherBroker returns the records of a former broker of the cluster, and of its controller.
func otherBroker() []record.Record {
	const id, epoch = 77, 7
	where := []record.Endpoint{{Name: "PLAINTEXT", Host: "gone", Port: 9092},
		{Name: "INTERNAL", Host: "gone", Port: 9094}}
	features := []record.Feature{{Name: "metadata.version", Min: 7, Max: 29}}
	dirs := []record.UUID{{2}}
	return []record.Record{
		&record.RegisterControllerRecord{ControllerID: id, Endpoints: where, Features: features},
		&record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: epoch, Endpoints: where,
			Features: features, Fenced: true, LogDirs: dirs},
		&record.UnfenceBrokerRecord{BrokerID: id, BrokerEpoch: epoch},
		&record.FenceBrokerRecord{BrokerID: id, BrokerEpoch: epoch},
		&record.BrokerRegistrationChangeRecord{BrokerID: id, BrokerEpoch: epoch, Fenced: record.Clear},
		&record.BrokerRegistrationChangeRecord{BrokerID: id, BrokerEpoch: epoch,
			InControlledShutdown: record.Set},
		&record.BrokerRegistrationChangeRecord{BrokerID: id, BrokerEpoch: epoch, LogDirs: dirs},
		&record.BrokerRegistrationChangeRecord{BrokerID: id, BrokerEpoch: epoch, CordonedLogDirs: dirs},
		&record.UnregisterBrokerRecord{BrokerID: id, BrokerEpoch: epoch},
	}
}

// revokedAccess returns access control records and their removals.
func revokedAccess() (all []record.Record) {
	for _, given := range accessRecords(math.MaxInt64) {
		all = append(all, given)
		switch r := given.(type) {
		case *record.AccessControlEntryRecord:
			all = append(all, &record.RemoveAccessControlEntryRecord{ID: r.ID})
		case *record.UserScramCredentialRecord:
			all = append(all, &record.RemoveUserScramCredentialRecord{Name: r.Name,
				Mechanism: r.Mechanism})
		case *record.DelegationTokenRecord:
			all = append(all, &record.RemoveDelegationTokenRecord{TokenID: r.TokenID})
		case *record.ClientQuotaRecord:
			gone := *r
			gone.Remove = true
			all = append(all, &gone)
		}
	}
	return all
}

// appendControls appends a batch of control records to the metadata log.
func appendControls(n *harness.Node, m *harness.MetadataFiles, all ...record.Control) {
	harness.AppendMetadataBatch(n, m, buildControls(all...))
}

func buildControls(all ...record.Control) *batch.Builder {
	b := batch.NewBuilder().Control()
	for _, c := range all {
		b.Append(1, record.AppendControlKey(nil, c), record.AppendControl(nil, c))
	}
	return b
}
