package server_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A commit that needs several batches, and a subscription that fits only when compressed, are
// replicated and loaded by the next coordinator.
func TestStateLargerThanABatchSurvivesFailover(t *testing.T) {
	suite.LongOnly(t)
	const offsets, names = 600, 5000
	c := newCluster(t, 3, false)
	c.world.RunFor(5 * time.Second)
	c.stop = true

	topic := kmsg.OffsetCommitRequestTopic{TopicID: c.topic.Topic}
	for i := range int64(offsets) {
		topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{
			Offset: i + 1, Metadata: new(strings.Repeat("m", 4000))})
	}
	commit := &kmsg.OffsetCommitRequest{Version: 10, Group: "large", Generation: -1,
		Topics: []kmsg.OffsetCommitRequestTopic{topic}}
	c.callGroupUntil("commit", commit, func(r kmsg.Response) bool {
		return r.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode == 0
	})
	join := &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: "large", MemberID: "m",
		Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
	for i := range names {
		join.SubscribedTopicNames = append(join.SubscribedTopicNames, fmt.Sprintf("%0240d", i))
	}
	coordinator := c.callGroupUntil("join", join, func(r kmsg.Response) bool {
		return r.(*kmsg.ConsumerGroupHeartbeatResponse).ErrorCode == 0
	})

	c.nodes[coordinator-1].Kill()
	c.world.RunFor(5 * time.Second)
	fetch := &kmsg.OffsetFetchRequest{Version: 7, Group: "large"}
	c.callGroupUntil("fetch", fetch, func(r kmsg.Response) bool {
		topics := r.(*kmsg.OffsetFetchResponse).Topics
		return len(topics) == 1 && topics[0].Partitions[0].Offset == offsets
	})
	describe := &kmsg.ConsumerGroupDescribeRequest{Groups: []string{"large"}}
	c.callGroupUntil("describe", describe, func(r kmsg.Response) bool {
		members := r.(*kmsg.ConsumerGroupDescribeResponse).Groups[0].Members
		return len(members) == 1 && slices.Equal(members[0].SubscribedTopics, join.SubscribedTopicNames)
	})
	c.end()
}

// New partitions are recorded in the background, where no request could report the failure.
func TestShareConsumersLearnOfOversizedState(t *testing.T) {
	suite.LongOnly(t)
	const partitions = 250
	c := newCluster(t, 3, false)
	c.world.RunFor(5 * time.Second)
	c.stop = true
	send := func(name string, q kmsg.Request) {
		c.callGroupUntil(name, q, func(kmsg.Response) bool { return true })
	}
	assigned := func(count int) func(kmsg.Response) bool {
		return func(r kmsg.Response) bool {
			a := r.(*kmsg.ShareGroupHeartbeatResponse).Assignment
			return a != nil && len(a.TopicPartitions) == 1 && len(a.TopicPartitions[0].Partitions) == count
		}
	}
	send("create", &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 5000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "jobs", NumPartitions: 1, ReplicationFactor: 1}}})
	beat := &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: "large", MemberID: "m",
		SubscribedTopicNames: []string{"jobs"}}
	c.callGroupUntil("join", beat, assigned(1))

	c.setOffsetsConfig("max.message.bytes", "280")
	send("grow", &kmsg.CreatePartitionsRequest{TimeoutMillis: 5000,
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "jobs", Count: partitions}}})
	c.callGroupUntil("first heartbeat", beat, assigned(1))
	c.callGroupUntil("above the limit", beat, func(r kmsg.Response) bool {
		message := r.(*kmsg.ShareGroupHeartbeatResponse).ErrorMessage
		return message != nil && strings.Contains(*message, "max.message.bytes")
	})
	c.setOffsetsConfig("max.message.bytes", "100000")
	c.callGroupUntil("below the limit", beat, assigned(partitions))
	c.end()
}

// The removal of an expired member exceeds max.message.bytes. The followers must copy it, and the
// next coordinator must load it.
func TestRemovalAboveTheBatchLimitSurvivesFailover(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, 3, false)
	c.world.RunFor(5 * time.Second)
	c.stop = true
	join := &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: "large", MemberID: "m",
		SubscribedTopicNames: []string{"orders"}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
	c.callGroupUntil("join", join, func(r kmsg.Response) bool {
		return r.(*kmsg.ConsumerGroupHeartbeatResponse).ErrorCode == 0
	})
	c.setOffsetsConfig("max.message.bytes", "1")
	c.world.RunFor(45 * time.Second)

	describe := &kmsg.ConsumerGroupDescribeRequest{Groups: []string{"large"}}
	empty := func(r kmsg.Response) bool {
		return r.(*kmsg.ConsumerGroupDescribeResponse).Groups[0].State == "Empty"
	}
	coordinator := c.callGroupUntil("expired", describe, empty)
	c.nodes[coordinator-1].Kill()
	c.world.RunFor(5 * time.Second)
	c.callGroupUntil("loaded", describe, empty)
	c.end()
}

// setOffsetsConfig changes a config of __consumer_offsets.
func (c *ordersCluster) setOffsetsConfig(name, value string) {
	c.setConfigs(c.nodes[0], kafka.ConsumerOffsetsTopic, name+"="+value)
	c.world.RunFor(time.Second)
}

// callGroupUntil repeats a request for the group "large" until the response is as expected, and
// returns the coordinator.
func (c *ordersCluster) callGroupUntil(what string, q kmsg.Request,
	expected func(kmsg.Response) bool) kafka.BrokerID {
	coordinator := kafka.NoBroker
	c.t.Log(what)
	c.doWithin(20*time.Second, func(on *task.Task, of *client.Client) {
		for ; coordinator == kafka.NoBroker; on.Sleep(time.Second) {
			conn := of.Coordinator(on, "large", 4)
			if conn == nil {
				continue
			}
			if _, response := conn.Call(on, q); response != nil && expected(response) {
				coordinator = conn.Broker()
			}
		}
	})
	return coordinator
}
