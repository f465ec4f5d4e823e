package server_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/sharepartition"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
)

// A successor reads a share partition's state before each step of every short sequence of consumer
// requests, without the leader's knowledge. The state must have every confirmed acknowledgement,
// and the former leader must neither deliver nor confirm anything afterwards.
//
//soak:exhaustive
func TestShareTakeoverAtEveryStep(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, 3, false)
	c.world.RunFor(5 * time.Second)
	c.stop = true
	for _, steps := range shareTakeoverCases() {
		c.doWithin(time.Minute, func(on *task.Task, of *client.Client) {
			s := shareTakeover{ordersCluster: c, on: on, of: of, group: strings.Join(steps, ",")}
			s.run(steps)
		})
		if t.Failed() {
			break
		}
	}
	c.end()
}

func shareTakeoverCases() (cases [][]string) {
	for queue := [][]string{nil}; len(queue[0]) < 3; queue = queue[1:] {
		for _, step := range []string{"fetch", "accept", "release", "reopen"} {
			steps := append(slices.Clone(queue[0]), step)
			queue = append(queue, steps)
			for i := range steps {
				cases = append(cases, slices.Insert(slices.Clone(steps), i, "takeover"))
			}
		}
	}
	return cases
}

// shareTakeover is one case, with a group that is named after its steps.
type shareTakeover struct {
	*ordersCluster
	on    *task.Task
	of    *client.Client
	group string
	epoch int32
	// held is the last record that was delivered.
	held kmsg.ShareFetchResponseTopicPartitionAcquiredRecord
	// confirmed has what each acknowledged offset must be stored as.
	confirmed map[int64]storedDelivery
	deposed   bool
}

type storedDelivery struct {
	state      sharepartition.State
	deliveries int16
}

func (s *shareTakeover) run(steps []string) {
	s.confirmed = map[int64]storedDelivery{}
	for !s.resetOffsets() {
		s.on.Sleep(100 * time.Millisecond)
	}
	s.fetch()
	for _, step := range steps {
		switch step {
		case "takeover":
			s.takeOver()
		case "accept":
			s.fetch(sharepartition.Accept)
		case "release":
			s.fetch(sharepartition.Release)
		case "reopen":
			s.epoch = 0
			s.fetch()
		default:
			s.fetch()
		}
	}
}

func (s *shareTakeover) resetOffsets() bool {
	conn := mustConnect(func() *client.Conn { return s.of.Coordinator(s.on, s.group, 4) })
	_, response := conn.Call(s.on, &kmsg.AlterShareGroupOffsetsRequest{GroupID: s.group,
		Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: "orders",
			Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{}}}}})
	r, ok := response.(*kmsg.AlterShareGroupOffsetsResponse)
	return ok && r.ErrorCode == 0 && r.Topics[0].Partitions[0].ErrorCode == 0
}

// fetch acknowledges the held record if a type is given, and acquires another.
func (s *shareTakeover) fetch(ack ...int8) {
	var p kmsg.ShareFetchRequestTopicPartition
	if ack != nil {
		p.AcknowledgementBatches = []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
			{FirstOffset: s.held.FirstOffset, LastOffset: s.held.FirstOffset, AcknowledgeTypes: ack}}
	}
	conn := mustConnect(func() *client.Conn { return s.of.Leader(s.on, s.topic) })
	_, response := conn.Call(s.on, &kmsg.ShareFetchRequest{Version: 2, GroupID: &s.group,
		MemberID: new("m"), ShareSessionEpoch: s.epoch, MaxWaitMillis: 1000, MinBytes: 1,
		MaxBytes: 1 << 20, MaxRecords: 1, BatchSize: 1, Topics: []kmsg.ShareFetchRequestTopic{
			{TopicID: s.topic.Topic, Partitions: []kmsg.ShareFetchRequestTopicPartition{p}}}})
	s.epoch++
	delivered, confirmed := false, false
	var got kmsg.ShareFetchResponseTopicPartition
	if r, ok := response.(*kmsg.ShareFetchResponse); ok && len(r.Topics) > 0 {
		got = r.Topics[0].Partitions[0]
		delivered = len(got.AcquiredRecords) > 0
		confirmed = ack != nil && got.AcknowledgeErrorCode == 0
	}
	if delivered == s.deposed || confirmed != (ack != nil && !s.deposed) {
		s.t.Errorf("%s: deposed %v, but delivered %v and confirmed %v", s.group, s.deposed, delivered,
			confirmed)
	}
	if confirmed {
		want := storedDelivery{sharepartition.Available, s.held.DeliveryCount}
		if ack[0] == sharepartition.Accept {
			want.state = sharepartition.Acknowledged
		}
		s.confirmed[s.held.FirstOffset] = want
	}
	if delivered {
		s.held = got.AcquiredRecords[0]
	}
}

// takeOver reads the state with a higher leader epoch, from whichever node is its coordinator.
func (s *shareTakeover) takeOver() {
	for id := kafka.BrokerID(1); id <= 3; id++ {
		conn := mustConnect(func() *client.Conn { return s.of.Broker(s.on, id) })
		_, response := conn.Call(s.on, &kmsg.ReadShareGroupStateRequest{GroupID: s.group,
			Topics: []kmsg.ReadShareGroupStateRequestTopic{{TopicID: s.topic.Topic,
				Partitions: []kmsg.ReadShareGroupStateRequestTopicPartition{{LeaderEpoch: 100}}}}})
		state := response.(*kmsg.ReadShareGroupStateResponse).Topics[0].Partitions[0]
		if state.ErrorCode == 0 {
			s.deposed = true
			s.checkStored(state)
			return
		}
	}
	s.t.Errorf("%s: no node has the state", s.group)
}

func (s *shareTakeover) checkStored(state kmsg.ReadShareGroupStateResponseTopicPartition) {
	stored := map[int64]storedDelivery{}
	for o := range state.StartOffset {
		stored[o] = storedDelivery{sharepartition.Acknowledged, s.confirmed[o].deliveries}
	}
	for _, b := range state.StateBatches {
		for o := b.FirstOffset; o <= b.LastOffset; o++ {
			stored[o] = storedDelivery{sharepartition.State(b.DeliveryState), b.DeliveryCount}
		}
	}
	if !maps.Equal(stored, s.confirmed) {
		s.t.Errorf("%s: the successor reads %v, want %v", s.group, stored, s.confirmed)
	}
}
