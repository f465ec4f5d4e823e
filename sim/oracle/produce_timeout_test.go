package oracle

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/disk"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// slowSync is the disk's sync latency.
	slowSync = time.Second
	// overdueMillis is a Produce timeout long enough for the append but far too short for the flush.
	overdueMillis     = 200
	overduePartitions = 6
)

// As in Kafka, a Produce that times out returns the base offset of the appended records, even for
// partitions that are on a different shard from the connection.
func TestTimedOutProduceReturnsBaseOffset(t *testing.T) {
	for _, shards := range []int{1, 3} {
		t.Run(fmt.Sprintf("shards=%d", shards), func(t *testing.T) {
			onSlowDisk(t, shards, func(on *task.Task, call func(kmsg.Request) kmsg.Response) {
				topic := createOverdue(t, call)
				for round := range int64(2) {
					for partition, p := range produceOverdue(call, topic, overdueMillis) {
						if kafka.ErrorCode(p.ErrorCode) != kafka.ErrRequestTimedOut ||
							p.BaseOffset != round || p.LogStartOffset != 0 {
							t.Errorf("round %d, partition %d: %s, base offset %d, log start %d", round,
								partition, kafka.ErrorCode(p.ErrorCode), p.BaseOffset, p.LogStartOffset)
						}
					}
				}
				// The reported offsets are real: the records exist and the next ones follow them.
				for partition, p := range produceOverdue(call, topic, 600_000) {
					if p.ErrorCode != 0 || p.BaseOffset != 2 {
						t.Errorf("with a long timeout, partition %d: %s, base offset %d", partition,
							kafka.ErrorCode(p.ErrorCode), p.BaseOffset)
					}
				}
			})
		})
	}
}

// onSlowDisk boots a broker whose disk is slow, and runs body on a client.
func onSlowDisk(t *testing.T, shards int,
	body func(on *task.Task, call func(kmsg.Request) kmsg.Response)) {
	t.Helper()
	slow := disk.DefaultConfig()
	slow.Sync, slow.Through = slowSync, slowSync
	err := withBroker(sim.Config{Seed: 1, Disk: slow}, shards, config.Sources{},
		func(on *task.Task, w *env.World, broker env.Address) error {
			stamps := int64(0)
			conn, err := client.Dial(on, client.Options{World: w, ClientID: "test",
				Stamp:    func() int64 { stamps++; return stamps },
				Complain: func(sentence string) { t.Error(sentence) },
			}, broker, on.Now().Plus(dialTimeout))
			if err != nil {
				return err
			}
			body(on, func(r kmsg.Request) kmsg.Response {
				response, err := conn.Send(r, true).Await(on, on.Now().Plus(runTimeout/2))
				if err != nil {
					t.Error(err)
				}
				return response
			})
			return nil
		})
	if err != nil {
		t.Fatal(err)
	}
}

func createOverdue(t *testing.T, call func(kmsg.Request) kmsg.Response) kafka.TopicID {
	create := kmsg.NewPtrCreateTopicsRequest()
	create.SetVersion(7)
	create.TimeoutMillis = 600_000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "overdue", overduePartitions, 1
	create.Topics = append(create.Topics, topic)
	response := call(create).(*kmsg.CreateTopicsResponse)
	if code := response.Topics[0].ErrorCode; code != 0 {
		t.Errorf("create the topic: %s", kafka.ErrorCode(code))
	}
	return kafka.TopicID(response.Topics[0].TopicID)
}

// produceOverdue writes a record to every partition, in one request.
func produceOverdue(
	call func(kmsg.Request) kmsg.Response, id kafka.TopicID, timeoutMillis int32,
) []kmsg.ProduceResponseTopicPartition {
	produce := kmsg.NewPtrProduceRequest()
	produce.SetVersion(13)
	produce.Acks, produce.TimeoutMillis = -1, timeoutMillis
	topic := kmsg.NewProduceRequestTopic()
	topic.TopicID = id
	shape := client.Shape{Records: 1, ValueBytes: 40}
	b, _ := new(client.Builder).Build(client.Origin{}, shape, client.Anonymous())
	for i := range int32(overduePartitions) {
		p := kmsg.NewProduceRequestTopicPartition()
		p.Partition, p.Records = i, b
		topic.Partitions = append(topic.Partitions, p)
	}
	produce.Topics = append(produce.Topics, topic)
	return call(produce).(*kmsg.ProduceResponse).Topics[0].Partitions
}
