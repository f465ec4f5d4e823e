package broker

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/broker/internal/kraft"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/wire"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// enqueueLeader queues an image that changes the leader of partition 0. It bypasses the metadata
// log, and so causes no flush.
func (n *testNode) enqueueLeader(leader kafka.BrokerID) {
	change := record.NewPartitionChange(n.topic, 0)
	change.Leader = leader
	delta := n.shard.ctx.Image.Begin()
	if err := delta.Apply(change); err != nil {
		n.t.Fatal(err)
	}
	next, changes, err := delta.Finish(n.shard.ctx.Image.Provenance())
	if err != nil {
		n.t.Fatal(err)
	}
	n.shard.enqueueImage(kraft.ImageUpdate{Image: next, Changes: changes})
}

// waitingClient has sent one request.
type waitingClient struct {
	*testConn
	kind string
	seen bool
}

// code returns the error code of the response's only partition.
func (c *waitingClient) code(t *rapid.T) kafka.ErrorCode {
	var r kmsg.Response
	switch c.kind {
	case "produce":
		r = &kmsg.ProduceResponse{Version: 9}
	case "fetch":
		return kafka.None // testConn drops the records, so a Fetch response cannot be decoded
	case "delete":
		r = &kmsg.DeleteRecordsResponse{Version: 2}
	}
	if err := r.ReadFrom(c.output[9:]); err != nil {
		t.Fatal(err)
	}
	if produced, ok := r.(*kmsg.ProduceResponse); ok {
		return kafka.ErrorCode(produced.Topics[0].Partitions[0].ErrorCode)
	}
	return kafka.ErrorCode(r.(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0].ErrorCode)
}

// deleteRequest deletes all records of partition 0.
func deleteRequest() []byte {
	topic := kmsg.DeleteRecordsRequestTopic{Topic: testTopic,
		Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}}
	return frameOf(&kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: 1000,
		Topics: []kmsg.DeleteRecordsRequestTopic{topic}}, wire.KeyDeleteRecords)
}

// For any sequence of leader changes, each request gets one response, no write succeeds while
// another broker leads, and the high watermark never decreases.
//
//soak:random
func TestRequestsAcrossLeaderChanges(t *testing.T) {
	codes := map[kafka.ErrorCode]int{}
	n := newTestNode(t, 1)
	hosted := n.shard.partitions.Get(kafka.TopicPartition{Topic: n.topic})
	rapid.Check(t, func(r *rapid.T) {
		n.enqueueLeader(n.shard.ctx.Node.NodeID)
		n.runUntilIdle()
		var clients []*waitingClient
		highWatermark, led := kafka.Offset(0), true
		turn := func() (more bool) {
			more = n.turn()
			for _, c := range clients {
				if c.seen || c.responses == 0 {
					continue
				}
				c.seen = true
				code := c.code(r)
				codes[code]++
				if code == kafka.None && c.kind != "fetch" && !led && !hosted.Leads() {
					r.Fatalf("a %s succeeds although this broker does not lead", c.kind)
				}
			}
			led = hosted.Leads()
			if hosted.HighWatermark() < highWatermark {
				r.Fatalf("the highWatermark falls from %d to %d", highWatermark, hosted.HighWatermark())
			}
			highWatermark = hosted.HighWatermark()
			return more
		}
		send := func(kind string, request []byte) {
			c := &waitingClient{testConn: n.connect(), kind: kind}
			clients = append(clients, c)
			c.receive(request)
		}
		ops := rapid.SampledFrom([]string{"lead", "another", "nobody", "turn", "turn", "turn", "settle",
			"produce", "produce", "produce", "fetch", "fetch", "delete"})
		for _, op := range rapid.SliceOfN(ops, 20, 60).Draw(r, "ops") {
			switch op {
			case "lead":
				n.enqueueLeader(n.shard.ctx.Node.NodeID)
			case "another":
				n.enqueueLeader(2)
			case "nobody":
				n.enqueueLeader(kafka.NoBroker)
			case "produce":
				send(op, n.produce(9, 0))
			case "fetch":
				send(op, n.fetchWaiting(hosted.HighWatermark(), time.Hour, 1))
			case "delete":
				send(op, deleteRequest())
			case "settle":
				for turn() {
				}
			default:
				turn()
			}
		}
		n.enqueueLeader(2)
		for turn() {
		}
		for i, c := range clients {
			if c.responses != 1 || c.closed || c.closing {
				r.Fatalf("request %d (%s) has %d responses", i, c.kind, c.responses)
			}
		}
	})
	if codes[kafka.None] == 0 || codes[kafka.ErrNotLeaderOrFollower] == 0 {
		t.Errorf("error codes: %v", codes)
	}
}
