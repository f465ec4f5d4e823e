package broker

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

var rewrite = flag.Bool("rewrite", false, "write what the scripts of testdata come to")

// apply has records committed in the metadata log, and the shard apply them.
func (h *testNode) apply(records ...record.Record) {
	h.t.Helper()
	h.loop.Spawn("change the metadata", func(t *task.Task) {
		if err := h.shard.cluster.Propose(t, records); err != nil {
			h.t.Error(err)
		}
	})
	h.runUntilIdle()
}

// commitLeader has the metadata name another leader of a partition.
func (h *testNode) commitLeader(p kafka.Partition, leader kafka.BrokerID) {
	h.t.Helper()
	change := record.NewPartitionChange(h.topic, p)
	change.Leader = leader
	h.apply(change)
}

// newTwoBrokerNode is a hall with a partition 0 that it leads, and a partition 1 of which only
// broker 2 has a replica.
func newTwoBrokerNode(t testing.TB) *testNode {
	h := newTestNode(t, 1)
	h.apply(&record.RegisterBrokerRecord{BrokerID: 2, IncarnationID: record.UUID{2},
		LogDirs:   []record.UUID{{2}},
		Endpoints: []record.Endpoint{{Name: "PLAINTEXT", Host: "two", Port: 9093}}},
		&record.PartitionRecord{TopicID: h.topic, PartitionID: 1, Replicas: []kafka.BrokerID{2},
			ISR: []kafka.BrokerID{2}, Leader: 2, Directories: []record.UUID{{2}}})
	return h
}

// The script tells what clients hear of partitions that this broker, another one or nobody
// leads: each request is for the partitions 0 and 1, and gets an answer for each.
//
//	leader 2              broker 2 leads partition 0 from now on
//	fetch 3               a client that believes in epoch 3 fetches; -1 is for no epoch
func TestResponsesByLeader(t *testing.T) {
	const file = "testdata/leaders.txt"
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	h := newTwoBrokerNode(t)
	var out strings.Builder
	for line := range strings.Lines(string(want)) {
		if strings.HasPrefix(line, " ") {
			continue // what was answered the last time
		}
		out.WriteString(line)
		var what string
		epoch := int32(-1)
		if n, _ := fmt.Sscan(line, &what, &epoch); n == 0 || what == "#" {
			continue
		}
		if what == "leader" {
			h.commitLeader(0, kafka.BrokerID(epoch))
			continue
		}
		for _, result := range h.requestBoth(what, epoch) {
			fmt.Fprintf(&out, "    %s\n", result)
		}
	}
	if *rewrite {
		err = os.WriteFile(file, []byte(out.String()), 0o644)
	} else if diff := cmp.Diff(string(want), out.String()); diff != "" {
		t.Error(diff)
	}
	if err != nil {
		t.Error(err)
	}
}

// partitionResult is one partition's part of an answer.
type partitionResult struct {
	partition int32
	code      int16
	more      string
}

// requestBoth asks something about the partitions 0 and 1, and returns what is answered for each.
func (h *testNode) requestBoth(what string, epoch int32) (lines []string) {
	h.t.Helper()
	var all []partitionResult
	switch what {
	case "produce":
		all = h.produceToBoth()
	case "fetch":
		all = h.fetchFromBoth(epoch)
	case "metadata":
		all = h.metadataOfBoth()
	default:
		all = h.requestAdmin(what, epoch)
	}
	for _, a := range all {
		lines = append(lines, strings.TrimSpace(
			fmt.Sprintf("%d: %v %s", a.partition, kafka.ErrorCode(a.code), a.more)))
	}
	return lines
}

// response asks and reads the answer.
func (h *testNode) response(q kmsg.Request) kmsg.Response {
	h.t.Helper()
	r := q.ResponseKind()
	if err := r.ReadFrom(h.connect().roundTrip(q, q.Key())); err != nil {
		h.t.Fatal(err)
	}
	return r
}

func (h *testNode) produceToBoth() (all []partitionResult) {
	b := batch.NewBuilder()
	b.Append(h.Wall(), nil, []byte("value"))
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
	r := h.response(q).(*kmsg.ProduceResponse)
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

func (h *testNode) fetchFromBoth(epoch int32) (all []partitionResult) {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.MaxBytes, q.SessionEpoch = 16, 1<<20, -1
	topic := kmsg.NewFetchRequestTopic()
	topic.TopicID = h.topic
	for p := range int32(2) {
		partition := kmsg.NewFetchRequestTopicPartition()
		partition.Partition, partition.CurrentLeaderEpoch = p, epoch
		if hosted := h.shard.partitions.Get(kafka.TopicPartition{Topic: h.topic}); p == 0 {
			partition.FetchOffset = int64(hosted.HighWatermark()) // no records: they leave by the file
		}
		topic.Partitions = append(topic.Partitions, partition)
	}
	q.Topics = append(q.Topics, topic)
	r := h.response(q).(*kmsg.FetchResponse)
	for _, p := range r.Topics[0].Partitions {
		more := fmt.Sprintf("highWatermark %d", p.HighWatermark)
		if p.ErrorCode != 0 {
			more = fmt.Sprintf("leader %d epoch %d", p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch)
		}
		all = append(all, partitionResult{p.Partition, p.ErrorCode, more})
	}
	return all
}

func (h *testNode) metadataOfBoth() (all []partitionResult) {
	q := kmsg.NewPtrMetadataRequest()
	q.Version = 12
	r := h.response(q).(*kmsg.MetadataResponse)
	for _, p := range r.Topics[0].Partitions {
		all = append(all, partitionResult{p.Partition, p.ErrorCode,
			fmt.Sprintf("leader %d epoch %d", p.Leader, p.LeaderEpoch)})
	}
	return all
}

// requestAdmin asks what consumers seldom ask, and tools.
func (h *testNode) requestAdmin(what string, epoch int32) (all []partitionResult) {
	h.t.Helper()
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
		h.t.Fatalf("nobody knows what %s is", what)
	}
	switch r := h.response(q).(type) {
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

// A node that comes back alone does not lead a partition with which only another broker is in sync.
// It has opened the log, and leads when the metadata say so.
func TestNodeOutsideISRDoesNotLeadAfterRestart(t *testing.T) {
	h := newTwoBrokerNode(t)
	change := record.NewPartitionChange(h.topic, 0)
	change.Leader, change.ISR = 2, []kafka.BrokerID{2}
	h.apply(change)
	next, report := h.restart(func(*disktest.Disk) {})
	next.topic = h.topic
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
