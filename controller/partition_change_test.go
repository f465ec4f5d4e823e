package controller

import (
	"fmt"
	"testing"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// threeBrokers is a cluster with one partition, replicated on brokers 1 to 3.
type threeBrokers struct {
	t    *testing.T
	view View
}

func newThreeBrokers(t *testing.T) *threeBrokers {
	voters := "1@a:1,2@b:1,3@c:1"
	static, _, err := config.Load(config.Sources{Flags: []config.Entry{
		{Name: config.QuorumVoters, Value: voters},
		{Name: config.Listeners, Value: "PLAINTEXT://a:2,CONTROLLER://a:1"},
		{Name: config.ListenerProtocolMap, Value: "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"},
		{Name: config.ControllerListenerNames, Value: "CONTROLLER"}}})
	if err != nil {
		t.Fatal(err)
	}
	c := &threeBrokers{t: t, view: View{NodeID: 1, Static: static, Image: image.Empty()}}
	for id := kafka.BrokerID(1); id <= 4; id++ {
		c.apply(&record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: kafka.BrokerEpoch(id),
			LogDirs: []record.UUID{{15: 100 + byte(id)}}})
	}
	c.apply(&record.TopicRecord{Name: "t", TopicID: kafka.TopicID{1}},
		&record.PartitionRecord{TopicID: kafka.TopicID{1}, Replicas: []kafka.BrokerID{1, 2, 3},
			ISR: []kafka.BrokerID{1, 2, 3}, Leader: 1,
			Directories: []record.UUID{{15: 101}, {15: 102}, {15: 103}}})
	return c
}

func (c *threeBrokers) apply(records ...record.Record) {
	delta := c.view.Image.Begin()
	for _, r := range records {
		if err := delta.Apply(r); err != nil {
			c.t.Fatal(err)
		}
	}
	next, _,
		err := delta.Finish(image.Provenance{LastOffset: c.view.Image.Provenance().LastOffset + 1})
	if err != nil {
		c.t.Fatal(err)
	}
	c.view.Image = next
}

func (c *threeBrokers) partition() *image.Partition {
	return c.view.Image.Partition(kafka.TopicPartition{Topic: kafka.TopicID{1}})
}

// setISR makes the leader change the ISR, and expects success.
func (c *threeBrokers) setISR(members ...int32) {
	if code := c.proposeISR(members...); code != kafka.None && code != kafka.ErrNewLeaderElected {
		c.t.Errorf("AlterPartition: %v", code)
	}
}

// proposeISR sends an AlterPartition request from the leader.
func (c *threeBrokers) proposeISR(members ...int32) kafka.ErrorCode {
	p := c.partition()
	q := kmsg.NewPtrAlterPartitionRequest()
	q.Version, q.BrokerID, q.BrokerEpoch = 3, int32(p.Leader), int64(p.Leader)
	one := kmsg.NewAlterPartitionRequestTopicPartition()
	one.LeaderEpoch, one.PartitionEpoch = int32(p.LeaderEpoch), int32(p.PartitionEpoch)
	for _, id := range members {
		one.NewEpochISR = append(one.NewEpochISR,
			kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: id, BrokerEpoch: int64(id)})
	}
	topic := kmsg.NewAlterPartitionRequestTopic()
	topic.TopicID, topic.Partitions = kafka.TopicID{1}, []kmsg.AlterPartitionRequestTopicPartition{one}
	q.Topics = append(q.Topics, topic)
	records, response := AlterPartition(c.view, nil, q)
	c.apply(records...)
	return kafka.ErrorCode(response.Topics[0].Partitions[0].ErrorCode)
}

func (c *threeBrokers) state() string {
	p := c.partition()
	return fmt.Sprintf("leader %d isr %v replicas %v epochs %d %d", p.Leader, p.ISR, p.Replicas,
		p.PartitionEpoch, p.LeaderEpoch)
}

// The test follows a partition as its brokers are fenced and unfenced. As in Kafka, every change
// bumps the partition epoch, and a record that names a leader bumps the leader epoch.
func TestFencingAndUnfencingBumpEpochs(t *testing.T) {
	c := newThreeBrokers(t)
	fence := func(id kafka.BrokerID) func() { return func() { c.apply(c.view.Fence(id)...) } }
	unfence := func(id kafka.BrokerID) func() {
		return func() { c.apply(c.view.unfence(c.view.Image.Broker(id))...) }
	}
	for _, step := range []struct {
		name string
		do   func()
		want string
	}{
		{"start", func() {}, "leader 1 isr [1 2 3] replicas [1 2 3] epochs 0 0"},
		{"the leader drops 2", func() { c.setISR(1, 3) },
			"leader 1 isr [1 3] replicas [1 2 3] epochs 1 0"},
		{"1 is fenced", fence(1), "leader 3 isr [3] replicas [1 2 3] epochs 2 1"},
		{"3 is fenced, and 2 lacks records", fence(3), "leader -1 isr [3] replicas [1 2 3] epochs 3 2"},
		{"1 is back, and may lack some, too", unfence(1),
			"leader -1 isr [3] replicas [1 2 3] epochs 3 2"},
		{"3 is back", unfence(3), "leader 3 isr [3] replicas [1 2 3] epochs 4 3"},
		{"1 has caught up", func() { c.setISR(3, 1) }, "leader 3 isr [3 1] replicas [1 2 3] epochs 5 3"},
		{"1 is preferred", func() { c.apply(c.view.PreferLeaders()...) },
			"leader 1 isr [3 1] replicas [1 2 3] epochs 6 4"},
		{"1 can't read its log, and hands over", func() { c.setISR(3) },
			"leader 3 isr [3] replicas [1 2 3] epochs 7 5"},
	} {
		step.do()
		if got := c.state(); got != step.want {
			t.Errorf("%s:\n got %s\nwant %s", step.name, got, step.want)
		}
	}
}

// A leader with a corrupt log can transfer leadership only to an ISR member.
func TestLeaderHandsOverWithinTheISR(t *testing.T) {
	c := newThreeBrokers(t)
	c.setISR(1, 2)
	for _, isr := range [][]int32{{3}, {2, 3}, {}} {
		if code := c.proposeISR(isr...); code != kafka.ErrInvalidRequest {
			t.Errorf("%v is answered with %v", isr, code)
		}
	}
	c.setISR(2)
	if got := c.state(); got != "leader 2 isr [2] replicas [1 2 3] epochs 2 1" {
		t.Error(got)
	}
}

// In a reassignment from 1, 2, 3 to 4, 2, 3, broker 1 stays until 4 joins the ISR. Then 4 leads,
// because it is the preferred leader.
func TestPartitionMoves(t *testing.T) {
	c := newThreeBrokers(t)
	c.apply(c.view.move(kafka.TopicID{1}, 0, c.partition(), []kafka.BrokerID{4, 2, 3}))
	if got := c.state(); got != "leader 1 isr [1 2 3] replicas [4 2 3 1] epochs 1 0" {
		t.Error(got)
	}
	c.setISR(1, 2, 3, 4)
	if got := c.state(); got != "leader 4 isr [2 3 4] replicas [4 2 3] epochs 2 1" {
		t.Error(got)
	}
	if p := c.partition(); len(p.AddingReplicas)+len(p.RemovingReplicas) != 0 ||
		p.Directory(4) != (record.UUID{15: 104}) {
		t.Errorf("%+v", p)
	}
}

// Cancelling a reassignment bumps the leader epoch, so that the leader discards the progress of the
// removed replica. If that replica is added again, it starts with an empty log.
func TestCancellingAMoveBumpsTheLeaderEpoch(t *testing.T) {
	c := newThreeBrokers(t)
	c.apply(c.view.move(kafka.TopicID{1}, 0, c.partition(), []kafka.BrokerID{1, 2, 4}))
	cancellation, _ := c.view.cancelReassignment(kafka.TopicID{1}, 0, c.partition())
	c.apply(cancellation)
	if got := c.state(); got != "leader 1 isr [1 2 3] replicas [1 2 3] epochs 2 1" {
		t.Error(got)
	}
}

// Broker 2 is lagging when the partition is reassigned to 1 and 2. Broker 3 stays until 2 has
// caught up, because otherwise 1 would be the only ISR member.
func TestMoveToFewerReplicasWaitsForAll(t *testing.T) {
	c := newThreeBrokers(t)
	c.setISR(1, 3)
	c.apply(c.view.move(kafka.TopicID{1}, 0, c.partition(), []kafka.BrokerID{1, 2}))
	if got := c.state(); got != "leader 1 isr [1 3] replicas [1 2 3] epochs 2 0" {
		t.Error(got)
	}
	c.setISR(1, 2, 3)
	if got := c.state(); got != "leader 1 isr [1 2] replicas [1 2] epochs 3 1" {
		t.Error(got)
	}
}

// Broker 2 is lagging, and need not catch up for 4 to replace 3.
func TestMoveDoesNotWaitForAnOldReplica(t *testing.T) {
	c := newThreeBrokers(t)
	c.setISR(1, 3)
	c.apply(c.view.move(kafka.TopicID{1}, 0, c.partition(), []kafka.BrokerID{1, 2, 4}))
	c.setISR(1, 3, 4)
	if got := c.state(); got != "leader 1 isr [1 4] replicas [1 2 4] epochs 3 1" {
		t.Error(got)
	}
}

// During a reassignment to 4 and 5, only 4 has all records when the partition is reassigned again.
// Broker 4 stays until the second reassignment completes.
func TestMoveAwayFromTheOnlyReplicaInSync(t *testing.T) {
	c := newThreeBrokers(t)
	c.apply(&record.RegisterBrokerRecord{BrokerID: 5, BrokerEpoch: 5, LogDirs: []record.UUID{{1}}})
	c.apply(c.view.move(kafka.TopicID{1}, 0, c.partition(), []kafka.BrokerID{4, 5}))
	c.setISR(1, 4)
	c.setISR(4)
	c.apply(c.view.move(kafka.TopicID{1}, 0, c.partition(), []kafka.BrokerID{2, 3}))
	if got := c.state(); got != "leader 4 isr [4] replicas [2 3 1 4] epochs 4 2" {
		t.Error(got)
	}
	c.setISR(4, 2, 3)
	if got := c.state(); got != "leader 2 isr [2 3] replicas [2 3] epochs 5 3" {
		t.Error(got)
	}
}

// A broker that has lost its disk returns with a new log directory. Its replica is now empty, so it
// must neither lead nor stay in the ISR.
func TestReplacedDiskIsNotInSync(t *testing.T) {
	c := newThreeBrokers(t)
	q := kmsg.NewPtrBrokerRegistrationRequest()
	q.Version, q.BrokerID, q.IncarnationID = 4, 1, [16]byte{9}
	q.LogDirs = [][16]byte{{15: 200}}
	records, response := c.view.RegisterRequest(q, false)
	if response.ErrorCode != 0 {
		t.Fatal(kafka.ErrorCode(response.ErrorCode))
	}
	c.apply(records...)
	c.apply(c.view.unfence(c.view.Image.Broker(1))...)
	if got := c.state(); got != "leader 2 isr [2 3] replicas [1 2 3] epochs 2 1" {
		t.Error(got)
	}
	if _, again := c.view.RegisterRequest(q, true); again.ErrorCode != 0 {
		t.Errorf("the same process again: %v", kafka.ErrorCode(again.ErrorCode))
	}
	q.IncarnationID, q.LogDirs = [16]byte{10}, [][16]byte{{15: 201}}
	if _, other := c.view.RegisterRequest(q, true); other.ErrorCode !=
		int16(kafka.ErrDuplicateBrokerRegistration) {
		t.Errorf("another process beside it: %v", kafka.ErrorCode(other.ErrorCode))
	}
}

// A directory from Apache Kafka may have features that no node here supports. They do not block a
// registration.
func TestRegistrationChecksOnlyKnownFeatures(t *testing.T) {
	for feature, want := range map[string]kafka.ErrorCode{"unknown.version": kafka.None,
		ShareVersionFeature: kafka.ErrUnsupportedVersion,
		GroupVersionFeature: kafka.ErrUnsupportedVersion} {
		c := newThreeBrokers(t)
		c.apply(&record.FeatureLevelRecord{Name: feature, Level: 1})
		q := kmsg.NewPtrBrokerRegistrationRequest()
		q.Version, q.BrokerID, q.IncarnationID = 4, 4, [16]byte{9}
		q.LogDirs = [][16]byte{{15: 200}}
		if _, response := c.view.RegisterRequest(q, false); response.ErrorCode != int16(want) {
			t.Errorf("%s: %v, want %v", feature, kafka.ErrorCode(response.ErrorCode), want)
		}
	}
}
