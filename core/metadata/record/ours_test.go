package record_test

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

var segment = flag.String("segment", "", "write our records into this file, for Kafka's dump tool")

// sampleRecords returns at least one record of each type.
func sampleRecords() []record.Record {
	id := kafka.TopicID{1, 2, 3, 4, 5, 6, 0x47, 8, 0x89, 10, 11, 12, 13, 14, 15, 16}
	dir, rack, name, value := record.UUID{15: 7}, "r1", "a name", "1000"
	change := record.NewPartitionChange(id, 1)
	change.ISR, change.Leader = []kafka.BrokerID{2}, 2
	moved := record.NewPartitionChange(id, 1)
	moved.Replicas, moved.AddingReplicas = []kafka.BrokerID{1, 2, 3}, []kafka.BrokerID{3}
	moved.RemovingReplicas = []kafka.BrokerID{1}
	moved.Directories = []record.UUID{dir, dir, dir}
	unclean := record.NewPartitionChange(id, 0)
	unclean.Leader, unclean.RecoveryState = kafka.NoBroker, record.Recovering
	unclean.ELR, unclean.LastKnownELR = []kafka.BrokerID{1}, []kafka.BrokerID{2}
	return []record.Record{
		&record.BeginTransactionRecord{Name: &name},
		&record.FeatureLevelRecord{Name: "metadata.version", Level: 30},
		&record.EndTransactionRecord{},
		&record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 12, IncarnationID: dir, Rack: &rack,
			Endpoints: []record.Endpoint{{Name: "PLAINTEXT", Host: "localhost", Port: 9092}},
			Features:  []record.Feature{{Name: "metadata.version", Min: 7, Max: 30}},
			LogDirs:   []record.UUID{dir}, CordonedLogDirs: []record.UUID{}},
		&record.BrokerRegistrationChangeRecord{BrokerID: 1, BrokerEpoch: 12, Fenced: record.Set,
			InControlledShutdown: record.Set, LogDirs: []record.UUID{dir}},
		&record.FenceBrokerRecord{BrokerID: 1, BrokerEpoch: 12},
		&record.UnfenceBrokerRecord{BrokerID: 1, BrokerEpoch: 12},
		&record.RegisterControllerRecord{ControllerID: 1, IncarnationID: dir,
			Endpoints: []record.Endpoint{{Name: "CONTROLLER", Host: "localhost", Port: 9093}}},
		&record.TopicRecord{Name: "orders", TopicID: id},
		&record.ConfigRecord{ResourceType: record.TopicResource, ResourceName: "orders",
			Name: "retention.ms", Value: &value},
		&record.ConfigRecord{ResourceType: record.BrokerResource, Name: "log.retention.ms"},
		&record.PartitionRecord{PartitionID: 0, TopicID: id, Replicas: []kafka.BrokerID{1, 2},
			ISR: []kafka.BrokerID{1, 2}, Leader: 1, Directories: []record.UUID{dir, dir}},
		&record.PartitionRecord{PartitionID: 1, TopicID: id, Replicas: []kafka.BrokerID{1, 2},
			ISR: []kafka.BrokerID{1}, Leader: 1, LeaderEpoch: 3, PartitionEpoch: 4,
			RecoveryState: record.Recovering, Directories: []record.UUID{dir, dir},
			ELR: []kafka.BrokerID{2}, LastKnownELR: []kafka.BrokerID{}},
		change, moved, unclean,
		&record.ClearELRRecord{TopicName: "orders"},
		&record.ProducerIDsRecord{BrokerID: 1, BrokerEpoch: 12, NextProducerID: 1000},
		&record.RemoveTopicRecord{TopicID: id},
		&record.UnregisterBrokerRecord{BrokerID: 1, BrokerEpoch: 12},
		&record.UnregisterControllerRecord{ControllerID: 1},
		&record.AbortTransactionRecord{Reason: &name},
		&record.ZkMigrationStateRecord{State: 0},
		&record.NoOpRecord{},
		&record.AccessControlEntryRecord{ID: dir, ResourceType: 2, ResourceName: "orders",
			PatternType: 3, Principal: "User:ann", Host: "*", Operation: 3, PermissionType: 3},
		&record.RemoveAccessControlEntryRecord{ID: dir},
		&record.UserScramCredentialRecord{Name: "ann", Mechanism: 1, Salt: []byte("salt"),
			StoredKey: []byte("stored"), ServerKey: []byte{0xff, 0, 1}, Iterations: 4096},
		&record.RemoveUserScramCredentialRecord{Name: "ann", Mechanism: 1},
		&record.DelegationTokenRecord{Owner: "User:ann", Requester: "User:bob",
			Renewers: []string{"User:eve", "User:dan"}, IssueTimestamp: 1, MaxTimestamp: 3,
			ExpirationTimestamp: 2, TokenID: "a token"},
		&record.RemoveDelegationTokenRecord{TokenID: "a token"},
		&record.ClientQuotaRecord{Entity: []record.QuotaEntity{{Type: "user", Name: &name},
			{Type: "client-id"}}, Name: "producer_byte_rate", Value: 0x4090000000000000},
		&record.ClientQuotaRecord{Entity: []record.QuotaEntity{{Type: "ip"}},
			Name: "connection_creation_rate", Remove: true},
	}
}

// TestKafkaReadsOurs compares our encoding with testdata/ours.txt, where each record is followed by
// the output of Kafka's dump tool. To regenerate that file, run the test with -segment
// DIR/00000000000000000000.log and dump the segment with --cluster-metadata-decoder. Then paste
// each decoded payload below the line with that record's bytes.
func TestKafkaReadsOurs(t *testing.T) {
	b := batch.NewBuilder()
	var lines []string
	for _, entry := range sampleRecords() {
		value := record.Append(nil, entry)
		b.Append(1_700_000_000_000, nil, value)
		lines = append(lines, fmt.Sprintf("record %x", value))
	}
	if *segment != "" {
		if err := os.WriteFile(*segment, b.Build(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	raw, err := os.ReadFile("testdata/ours.txt")
	if err != nil {
		t.Fatal(err)
	}
	var dumped []string
	for line := range strings.Lines(string(raw)) {
		if strings.HasPrefix(line, "record ") {
			dumped = append(dumped, strings.TrimSpace(line))
		}
	}
	if diff := cmp.Diff(dumped, lines); diff != "" {
		t.Error(diff)
	}
}
