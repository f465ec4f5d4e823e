package broker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/dev/testkit/script"
)

// apply commits records to the metadata log and waits until the shard has applied them.
func (n *testNode) apply(records ...record.Record) {
	n.t.Helper()
	n.loop.Spawn("change the metadata", func(t *task.Task) {
		if err := n.shard.cluster.Propose(t, records); err != nil {
			n.t.Error(err)
		}
	})
	n.runUntilIdle()
}

// commitLeader commits a change of a partition's leader.
func (n *testNode) commitLeader(p kafka.Partition, leader kafka.BrokerID) {
	n.t.Helper()
	change := record.NewPartitionChange(n.topic, p)
	change.Leader = leader
	n.apply(change)
}

// newTwoBrokerNode returns a node that leads partition 0. Partition 1 has its only replica on
// broker 2.
func newTwoBrokerNode(t testing.TB) *testNode {
	n := newTestNode(t, 1)
	n.apply(&record.RegisterBrokerRecord{BrokerID: 2, IncarnationID: record.UUID{2},
		LogDirs:   []record.UUID{{2}},
		Endpoints: []record.Endpoint{{Name: "PLAINTEXT", Host: "two", Port: 9093}}},
		&record.PartitionRecord{TopicID: n.topic, PartitionID: 1, Replicas: []kafka.BrokerID{2},
			ISR: []kafka.BrokerID{2}, Leader: 2, Directories: []record.UUID{{2}}})
	return n
}

// The script shows the responses for partitions led by this broker, by another broker, or by none.
// Each request covers partitions 0 and 1.
//
//	leader 2              broker 2 becomes the leader of partition 0
//	fetch 3               fetch with current leader epoch 3; -1 means no epoch
func TestResponsesByLeader(t *testing.T) {
	script.Run(t, "testdata/leaders.txt", script.Indented(), runLeaderScript)
}

func runLeaderScript(t *testing.T, commands script.Commands) {
	n := newTwoBrokerNode(t)
	for c := range commands {
		if c.Name == "leader" {
			n.commitLeader(0, kafka.BrokerID(c.Int(0)))
			continue
		}
		epoch := int32(-1)
		if c.NArg() > 0 {
			epoch = int32(c.Int(0))
		}
		for _, result := range n.requestBoth(c.Name, epoch) {
			c.Printf("%s", result)
		}
	}
}

// partitionResult is one partition of a response.
type partitionResult struct {
	partition int32
	code      int16
	more      string
}

// requestBoth sends a request for partitions 0 and 1 and formats the result of each.
func (n *testNode) requestBoth(what string, epoch int32) (lines []string) {
	n.t.Helper()
	var all []partitionResult
	switch what {
	case "produce":
		all = n.produceToBoth()
	case "fetch":
		all = n.fetchFromBoth(epoch)
	case "metadata":
		all = n.metadataOfBoth()
	default:
		all = n.requestAdmin(what, epoch)
	}
	for _, a := range all {
		lines = append(lines, strings.TrimSpace(
			fmt.Sprintf("%d: %v %s", a.partition, kafka.ErrorCode(a.code), a.more)))
	}
	return lines
}

// response sends q on a new connection and decodes the response.
func (n *testNode) response(q kmsg.Request) kmsg.Response {
	n.t.Helper()
	r := q.ResponseKind()
	if err := r.ReadFrom(n.connect().roundTrip(q, q.Key())); err != nil {
		n.t.Fatal(err)
	}
	return r
}

func (n *testNode) produceToBoth() (all []partitionResult) {
	b := batch.NewBuilder()
	b.Append(n.Wall(), nil, []byte("value"))
	records := b.Build()
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks, q.TimeoutMillis = 12, -1, 30_000
	topic := kmsg.NewProduceRequestTopic()
	topic.Topic = testTopic
	for p := range int32(2) {
		partition := kmsg.NewProduceRequestTopicPartition()
		partition.Partition, partition.Records = p, records
		topic.Partitions = append(topic.Partitions, partition)
	}
	q.Topics = append(q.Topics, topic)
	r := n.response(q).(*kmsg.ProduceResponse)
	var at []string
	for _, b := range r.Brokers {
		at = append(at, fmt.Sprintf("%d is at %s:%d", b.NodeID, b.Host, b.Port))
	}
	for _, p := range r.Topics[0].Partitions {
		more := fmt.Sprintf("offset %d", p.BaseOffset)
		if p.ErrorCode != 0 {
			more = fmt.Sprintf("leader %d epoch %d, %s", p.CurrentLeader.LeaderID,
				p.CurrentLeader.LeaderEpoch, strings.Join(at, ", "))
		}
		all = append(all, partitionResult{p.Partition, p.ErrorCode, more})
	}
	return all
}

func (n *testNode) fetchFromBoth(epoch int32) (all []partitionResult) {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.MaxBytes, q.SessionEpoch = 16, 1<<20, -1
	topic := kmsg.NewFetchRequestTopic()
	topic.TopicID = n.topic
	for p := range int32(2) {
		partition := kmsg.NewFetchRequestTopicPartition()
		partition.Partition, partition.CurrentLeaderEpoch = p, epoch
		if hosted := n.shard.partitions.Get(kafka.TopicPartition{Topic: n.topic}); p == 0 {
			partition.FetchOffset = int64(hosted.HighWatermark()) // fetch nothing: testConn drops records
		}
		topic.Partitions = append(topic.Partitions, partition)
	}
	q.Topics = append(q.Topics, topic)
	r := n.response(q).(*kmsg.FetchResponse)
	for _, p := range r.Topics[0].Partitions {
		more := fmt.Sprintf("highWatermark %d", p.HighWatermark)
		if p.ErrorCode != 0 {
			more = fmt.Sprintf("leader %d epoch %d", p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch)
		}
		all = append(all, partitionResult{p.Partition, p.ErrorCode, more})
	}
	return all
}

func (n *testNode) metadataOfBoth() (all []partitionResult) {
	q := kmsg.NewPtrMetadataRequest()
	q.Version = 12
	r := n.response(q).(*kmsg.MetadataResponse)
	for _, p := range r.Topics[0].Partitions {
		all = append(all, partitionResult{p.Partition, p.ErrorCode,
			fmt.Sprintf("leader %d epoch %d", p.Leader, p.LeaderEpoch)})
	}
	return all
}

// requestAdmin sends one of the offset lookup or admin requests.
func (n *testNode) requestAdmin(what string, epoch int32) (all []partitionResult) {
	n.t.Helper()
	var q kmsg.Request
	switch what {
	case "list-offsets":
		q = &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1,
			Topics: []kmsg.ListOffsetsRequestTopic{{Topic: testTopic,
				Partitions: []kmsg.ListOffsetsRequestTopicPartition{
					{Partition: 0, CurrentLeaderEpoch: epoch, Timestamp: -1},
					{Partition: 1, CurrentLeaderEpoch: epoch, Timestamp: -1}}}}}
	case "delete-records":
		q = &kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: 1000,
			Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: testTopic,
				Partitions: []kmsg.DeleteRecordsRequestTopicPartition{
					{Partition: 0, Offset: -1}, {Partition: 1, Offset: -1}}}}}
	case "offset-for-leader-epoch":
		q = &kmsg.OffsetForLeaderEpochRequest{Version: 4, ReplicaID: -2,
			Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: testTopic,
				Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{
					{Partition: 0, CurrentLeaderEpoch: epoch}, {Partition: 1, CurrentLeaderEpoch: epoch}}}}}
	case "describe-producers":
		q = &kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{
			{Topic: testTopic, Partitions: []int32{0, 1}}}}
	case "write-txn-markers":
		q = &kmsg.WriteTxnMarkersRequest{Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{
			{ProducerID: 5, Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{
				{Topic: testTopic, Partitions: []int32{0, 1}}}}}}
	default:
		n.t.Fatalf("unknown script command %s", what)
	}
	switch r := n.response(q).(type) {
	case *kmsg.ListOffsetsResponse:
		for _, p := range r.Topics[0].Partitions {
			all = append(all, partitionResult{p.Partition, p.ErrorCode, fmt.Sprintf("offset %d", p.Offset)})
		}
	case *kmsg.DeleteRecordsResponse:
		for _, p := range r.Topics[0].Partitions {
			all = append(all, partitionResult{p.Partition, p.ErrorCode,
				fmt.Sprintf("from %d", p.LowWatermark)})
		}
	case *kmsg.OffsetForLeaderEpochResponse:
		for _, p := range r.Topics[0].Partitions {
			all = append(all, partitionResult{p.Partition, p.ErrorCode, fmt.Sprintf("end %d", p.EndOffset)})
		}
	case *kmsg.DescribeProducersResponse:
		for _, p := range r.Topics[0].Partitions {
			all = append(all, partitionResult{p.Partition, p.ErrorCode,
				fmt.Sprintf("%d producers", len(p.ActiveProducers))})
		}
	case *kmsg.WriteTxnMarkersResponse:
		for _, p := range r.Markers[0].Topics[0].Partitions {
			all = append(all, partitionResult{p.Partition, p.ErrorCode, ""})
		}
	}
	return all
}

// A restarted standalone node does not lead a partition whose ISR contains only another broker. It
// opens the log, and leads once the metadata elects it.
func TestNodeOutsideISRDoesNotLeadAfterRestart(t *testing.T) {
	n := newTwoBrokerNode(t)
	change := record.NewPartitionChange(n.topic, 0)
	change.Leader, change.ISR = 2, []kafka.BrokerID{2}
	n.apply(change)
	next, report := n.restart(func(*disktest.Disk) {})
	next.topic = n.topic
	if len(report.Offline) > 0 {
		t.Errorf("offline: %v", report.Offline)
	}
	const leaderless = "0: LEADER_NOT_AVAILABLE leader -1 epoch 2"
	if result := next.requestBoth("metadata", -1)[0]; result != leaderless {
		t.Error(result)
	}
	next.commitLeader(0, 1)
	if result := next.requestBoth("produce", -1)[0]; result != "0: NONE offset 0" {
		t.Error(result)
	}
}
