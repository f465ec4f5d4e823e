package controller_test

import (
	"slices"
	"strings"
	"testing"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// newSurvivor returns node 1 of a three-broker Apache Kafka cluster, restarted as a standalone
// node. The three partitions of its topic were led by brokers 1, 2 and 3. The ISR of the third
// partition excludes broker 1.
func newSurvivor(t *testing.T) *node {
	n := newNode(t)
	n.addBrokers(t, 3)
	n.addTopic(t, "a", 3)
	id := n.view.Image.Topic("a").ID
	var changes []record.Record
	for p, isr := range [][]kafka.BrokerID{{1, 2, 3}, {2, 1}, {3}} {
		change := record.NewPartitionChange(id, kafka.Partition(p))
		change.Replicas, change.ISR, change.Leader = []kafka.BrokerID{1, 2, 3}, isr, isr[0]
		change.Directories = []record.UUID{{1}, {2}, {3}}
		changes = append(changes, change)
	}
	n.apply(t, changes)
	n.apply(t, controller.RegisterBroker(n.view, controller.Registration{BrokerID: 1,
		LogDir: record.UUID{1}, Listeners: plaintext()}, n.next, &n.random))
	return n
}

// A standalone node leads the partitions whose ISR contains it, and fences the other brokers.
func TestStandaloneNodeFencesOtherBrokers(t *testing.T) {
	n := newSurvivor(t)
	for p, want := range []struct{ leader, inSync kafka.BrokerID }{{1, 1}, {1, 1}, {-1, 3}} {
		got := n.partition(kafka.Partition(p))
		if got.Leader != want.leader || !slices.Equal(got.ISR, []kafka.BrokerID{want.inSync}) {
			t.Errorf("partition %d: leader %d, in sync %v", p, got.Leader, got.ISR)
		}
	}
	for id, want := range map[kafka.BrokerID]bool{1: false, 2: true, 3: true} {
		if got := n.view.Image.Broker(id).Fenced; got != want {
			t.Errorf("broker %d is fenced: %v", id, got)
		}
	}
}

func (n *node) partition(p kafka.Partition) *image.Partition {
	return n.view.Image.Topic("a").Partition(p)
}

func reassignment(version int16, to ...int32) *kmsg.AlterPartitionAssignmentsRequest {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Version, q.TimeoutMillis = version, 1000
	topic := kmsg.NewAlterPartitionAssignmentsRequestTopic()
	topic.Topic = "a"
	topic.Partitions = []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: to}}
	q.Topics = append(q.Topics, topic)
	return q
}

// A standalone node can remove or reorder replicas on absent brokers, but cannot move a partition.
func TestReplicasOnAbsentBrokersCanBeRemoved(t *testing.T) {
	for _, c := range []struct {
		partition int32
		to        []int32
		want      kafka.ErrorCode
	}{
		{0, []int32{1}, kafka.None},
		{0, []int32{3, 1}, kafka.None},
		{0, []int32{1, 2, 3}, kafka.None},
		{0, []int32{2, 3}, kafka.ErrInvalidReplicaAssignment},
		{1, []int32{1}, kafka.None},
		{2, []int32{1}, kafka.ErrInvalidReplicaAssignment},
		{0, []int32{1, 4}, kafka.ErrInvalidReplicaAssignment},
	} {
		n := newSurvivor(t)
		before := n.partition(kafka.Partition(c.partition))
		q := reassignment(0, c.to...)
		q.Topics[0].Partitions[0].Partition = c.partition
		records, response := controller.AlterPartitionReassignments(n.view, client(), q)
		if got := kafka.ErrorCode(response.Topics[0].Partitions[0].ErrorCode); got != c.want {
			t.Errorf("partition %d to %v: %v, want %v", c.partition, c.to, got, c.want)
		}
		n.apply(t, records)
		after := n.partition(kafka.Partition(c.partition))
		if c.want != kafka.None {
			if len(records) > 0 {
				t.Errorf("partition %d to %v is refused with records", c.partition, c.to)
			}
			continue
		}
		if after.Leader != before.Leader || after.LeaderEpoch != before.LeaderEpoch {
			t.Errorf("to %v: the leader changes from %+v to %+v", c.to, before, after)
		}
		for i, id := range after.Replicas {
			if int32(id) != c.to[i] || after.Directories[i] != (record.UUID{byte(id)}) {
				t.Errorf("to %v: replicas %v in %v", c.to, after.Replicas, after.Directories)
			}
		}
		for _, id := range after.ISR {
			if !slices.Contains(after.Replicas, id) {
				t.Errorf("to %v: %d is in sync and no replica", c.to, id)
			}
		}
	}
}

// The replication factor changes only if the request allows it, and a duplicate partition changes
// only once.
func TestReassignmentValidation(t *testing.T) {
	n := newSurvivor(t)
	q := reassignment(1, 1)
	q.AllowReplicationFactorChange = false
	_, response := controller.AlterPartitionReassignments(n.view, client(), q)
	got := response.Topics[0].Partitions[0]
	if kafka.ErrorCode(got.ErrorCode) != kafka.ErrInvalidReplicationFactor ||
		*got.ErrorMessage != "The replication factor is changed from 3 to 1" {
		t.Errorf("%+v", got)
	}
	q = reassignment(1, 1)
	q.AllowReplicationFactorChange = true
	again := reassignment(1, 1, 2)
	q.Topics = append(q.Topics, again.Topics...)
	records, response := controller.AlterPartitionReassignments(n.view, client(), q)
	if len(records) != 1 ||
		kafka.ErrorCode(response.Topics[1].Partitions[0].ErrorCode) != kafka.ErrInvalidRequest {
		t.Errorf("%d records, %+v", len(records), response)
	}
	q = reassignment(0, 1)
	q.Topics[0].Topic = strings.Repeat("x", 32_000)
	q.Topics[0].Partitions = make([]kmsg.AlterPartitionAssignmentsRequestTopicPartition, 10_000)
	_, response = controller.AlterPartitionReassignments(n.view, client(), q)
	if size := len(response.AppendTo(nil)); size > 20<<20 {
		t.Errorf("an answer of %d bytes", size)
	}
}

// An unregistered broker leads nothing, and stays in an ISR only as its last member. This node
// takes over the partitions whose ISR contains it.
func TestABrokerIsUnregistered(t *testing.T) {
	n := newSurvivor(t)
	unregister := func(id int32) kafka.ErrorCode {
		q := kmsg.NewPtrUnregisterBrokerRequest()
		q.BrokerID = id
		records, response := controller.UnregisterBroker(n.view, client(), q)
		n.apply(t, records)
		return kafka.ErrorCode(response.ErrorCode)
	}
	for id, want := range map[int32]kafka.ErrorCode{1: kafka.ErrInvalidRequest,
		4: kafka.ErrBrokerIDNotRegistered, 2: kafka.None, 3: kafka.None} {
		if got := unregister(id); got != want {
			t.Errorf("broker %d: %v, want %v", id, got, want)
		}
	}
	if n.view.Image.Broker(2) != nil || n.view.Image.Broker(3) != nil {
		t.Error("the brokers are still there")
	}
	for p, want := range []struct {
		leader kafka.BrokerID
		isr    []kafka.BrokerID
	}{{1, []kafka.BrokerID{1}}, {1, []kafka.BrokerID{1}}, {kafka.NoBroker, []kafka.BrokerID{3}}} {
		got := n.partition(kafka.Partition(p))
		if got.Leader != want.leader || !slices.Equal(got.ISR, want.isr) {
			t.Errorf("partition %d: leader %d, in sync %v, want %+v", p, got.Leader, got.ISR, want)
		}
	}
	if got := unregister(2); got != kafka.ErrBrokerIDNotRegistered {
		t.Errorf("once more: %v", got)
	}
}

// The metadata.version of a directory from an older Apache Kafka can be raised.
func TestMetadataVersionIsRaised(t *testing.T) {
	n := newNode(t)
	n.apply(t, []record.Record{&record.FeatureLevelRecord{Name: "metadata.version", Level: 21}})
	for _, c := range []struct {
		level    int16
		validate bool
		want     int16
	}{{30, true, 21}, {25, false, 25}, {25, false, 25}, {22, false, 25}, {30, false, 30}} {
		q := kmsg.NewPtrUpdateFeaturesRequest()
		q.Version, q.ValidateOnly = 2, c.validate
		update := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
		update.Feature, update.MaxVersionLevel, update.UpgradeType = "metadata.version", c.level, 1
		q.FeatureUpdates = append(q.FeatureUpdates, update)
		records, response := controller.UpdateFeatures(n.view, client(), q)
		n.apply(t, records)
		level, _ := n.view.Image.Feature("metadata.version")
		if level != c.want || (response.ErrorCode != 0) != (c.level < c.want) {
			t.Errorf("to %d: level %d, error %d", c.level, level, response.ErrorCode)
		}
	}
}

// The result of UpdateFeatures survives a controller restart.
func TestLoweredTransactionVersionSurvivesRestart(t *testing.T) {
	for requested, want := range []int16{2, 1} {
		n := newNode(t)
		q := kmsg.NewPtrUpdateFeaturesRequest()
		q.Version, q.FeatureUpdates = 2, []kmsg.UpdateFeaturesRequestFeatureUpdate{
			{Feature: "transaction.version", MaxVersionLevel: int16(requested), UpgradeType: 2}}
		records, response := controller.UpdateFeatures(n.view, client(), q)
		n.apply(t, records)
		n.apply(t, controller.Bootstrap(n.view.Image, 1))
		level, _ := n.view.Image.Feature("transaction.version")
		if level != want || (response.ErrorCode == 0) != (level == int16(requested)) {
			t.Errorf("to %d: level %d, error %d", requested, level, response.ErrorCode)
		}
	}
}

// A broker that registered before metadata.version supported directories lists no directories. An
// election must not mistake its replicas for offline and remove its leaderships.
func TestElectionKeepsLeaderWithoutDirectories(t *testing.T) {
	n := newSurvivor(t)
	b := n.view.Image.Broker(1)
	other := record.NewPartitionChange(n.view.Image.Topic("a").ID, 1)
	other.Replicas, other.Directories = []kafka.BrokerID{2, 1}, []record.UUID{{2}, {1}}
	n.apply(t, []record.Record{other, &record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: b.Epoch,
		Endpoints: b.Endpoints, Features: b.Features}})
	q := kmsg.NewPtrElectLeadersRequest()
	q.Version, q.TimeoutMillis = 2, 1000
	records, response := controller.ElectLeaders(n.view, nil, q)
	n.apply(t, records)
	if got := n.partition(1).Leader; got != 1 {
		t.Errorf("partition 1 is led by %d: %+v", got, response)
	}
	for _, p := range response.Topics[0].Partitions {
		if code := kafka.ErrorCode(p.ErrorCode); code != kafka.ErrPreferredLeaderNotAvailable {
			t.Errorf("partition %d: %v", p.Partition, code)
		}
	}
}

func TestAControllerUnregistersItsFormerBrokerRole(t *testing.T) {
	n := newNode(t)
	var err error
	n.view.Static, _, err = config.Load(config.Sources{Flags: []config.Entry{
		{Name: config.ProcessRoles, Value: config.RoleController},
		{Name: config.Listeners, Value: "CONTROLLER://a:9093"}}})
	if err != nil {
		t.Fatal(err)
	}
	records, response := controller.UnregisterBroker(n.view, client(),
		&kmsg.UnregisterBrokerRequest{BrokerID: 1})
	if n.apply(t, records); response.ErrorCode != 0 || n.view.Image.Broker(1) != nil {
		t.Errorf("broker 1 is still registered: %v", kafka.ErrorCode(response.ErrorCode))
	}
}
