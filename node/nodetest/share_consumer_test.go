package nodetest_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// queue is a cluster with the share group "mail" on the topic "jobs".
type queue struct {
	*nodetest.Cluster
	t      *testing.T
	client *kgo.Client
	admin  *kadm.Client
	topic  kadm.TopicDetail
}

func startQueue(t *testing.T, partitions int32, opts ...nodetest.Option) *queue {
	t.Parallel()
	q := &queue{t: t, Cluster: nodetest.Start(t, append(opts, nodetest.Topic("jobs", partitions),
		nodetest.Setting("share.coordinator.state.topic.num.partitions", "1"),
		nodetest.Setting("offsets.topic.num.partitions", "1"), nodetest.Setting("shards", "2"))...)}
	q.client = q.newClient()
	q.admin = kadm.NewClient(q.client)
	topics, err := q.admin.ListTopics(t.Context(), "jobs")
	suite.NoError(q.t, err)
	q.topic = topics["jobs"]
	q.reset(0)
	return q
}

func (q *queue) newClient(opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(q.Addrs()...), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic("jobs"),
		kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	suite.NoError(q.t, err)
	q.t.Cleanup(client.Close)
	return client
}

// produce appends a batch of one record.
func (q *queue) produce(partition int32, bytes int) {
	record := &kgo.Record{Partition: partition, Value: make([]byte, bytes)}
	suite.NoError(q.t, q.client.ProduceSync(q.t.Context(), record).FirstErr())
}

func (q *queue) reset(offset int64) {
	topic := kmsg.AlterShareGroupOffsetsRequestTopic{Topic: "jobs"}
	for _, p := range q.topic.Partitions.Numbers() {
		topic.Partitions = append(topic.Partitions,
			kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: p, StartOffset: offset})
	}
	_, err := q.client.Request(q.t.Context(), &kmsg.AlterShareGroupOffsetsRequest{GroupID: "mail",
		Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{topic}})
	suite.NoError(q.t, err)
}

func (q *queue) configure(name, value string) {
	_, err := q.client.Request(q.t.Context(), &kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: "mail",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}}}}})
	suite.NoError(q.t, err)
}

// shareConsumer sends ShareFetch requests on its own connection.
type shareConsumer struct {
	*queue
	conn net.Conn
	// next is the request that send writes.
	next kmsg.ShareFetchRequest
}

// consumer connects to the leader of partition 0. Its fetches wait for records.
func (q *queue) consumer(member string) *shareConsumer {
	conn, err := net.Dial("tcp", q.Addr(q.Leader("jobs", 0)))
	suite.NoError(q.t, err)
	q.t.Cleanup(func() { _ = conn.Close() })
	suite.NoError(q.t, conn.SetDeadline(time.Now().Add(time.Minute)))
	topic := kmsg.ShareFetchRequestTopic{TopicID: q.topic.ID}
	for p := range int32(len(q.topic.Partitions)) {
		topic.Partitions = append(topic.Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: p})
	}
	return &shareConsumer{q, conn, kmsg.ShareFetchRequest{Version: 2, GroupID: kmsg.StringPtr("mail"),
		MemberID: &member, MaxWaitMillis: 20_000, MinBytes: 1, MaxBytes: 1 << 20, MaxRecords: 100,
		BatchSize: 100, Topics: []kmsg.ShareFetchRequestTopic{topic}}}
}

// ack adds an acknowledgement for partition 0 to the next request.
func (c *shareConsumer) ack(offset int64, kind int8) *shareConsumer {
	batches := &c.next.Topics[0].Partitions[0].AcknowledgementBatches
	*batches = append(*batches, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
		FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{kind}})
	return c
}

func (c *shareConsumer) send() *shareConsumer {
	_, err := c.conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, &c.next, 1))
	suite.NoError(c.t, err)
	c.next.ShareSessionEpoch++
	c.next.Topics[0].Partitions[0].AcknowledgementBatches = nil
	return c
}

// sendNow is like send, but with MaxWaitMillis set to 0.
func (c *shareConsumer) sendNow() *shareConsumer {
	defer func(wait int32) { c.next.MaxWaitMillis = wait }(c.next.MaxWaitMillis)
	c.next.MaxWaitMillis = 0
	return c.send()
}

// receive returns the errors and acquired ranges of a response. A range is formatted as in
// "0:3-5x2": partition 0, offsets 3 to 5, delivery count 2.
func (c *shareConsumer) receive() (results []string) {
	var size int32
	suite.NoError(c.t, binary.Read(c.conn, binary.BigEndian, &size))
	frame, response := make([]byte, size), kmsg.ShareFetchResponse{Version: 2}
	_, err := io.ReadFull(c.conn, frame)
	suite.NoError(c.t, err)
	suite.NoError(c.t, response.ReadFrom(frame[5:]))
	addError := func(code int16) {
		if code != 0 {
			results = append(results, fmt.Sprint(kafka.ErrorCode(code)))
		}
	}
	if addError(response.ErrorCode); response.ThrottleMillis > 0 {
		results = append(results, "throttled")
	}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			addError(p.AcknowledgeErrorCode)
			addError(p.ErrorCode)
			for _, r := range p.AcquiredRecords {
				results = append(results,
					fmt.Sprintf("%d:%d-%dx%d", p.Partition, r.FirstOffset, r.LastOffset, r.DeliveryCount))
			}
		}
	}
	return results
}

func (c *shareConsumer) expect(want ...string) {
	c.t.Helper()
	if got := c.receive(); fmt.Sprint(got) != fmt.Sprint(want) {
		c.t.Fatalf("member %s received %v, want %v", *c.next.MemberID, got, want)
	}
}
