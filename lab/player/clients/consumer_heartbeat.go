package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/lab/player/clients/ledger"
)

// The member epochs with which a dynamic and a static member leave.
const (
	leaveEpoch       = -1
	staticLeaveEpoch = -2
)

// sendGroupHeartbeat joins or stays in a group of the consumer protocol. Every request has all
// fields, so a lost response needs no special handling.
func (c *consumer) sendGroupHeartbeat(t *task.Task) error {
	if c.memberID == "" {
		c.memberID = fmt.Sprintf("%s-%08x", c.Name, uint32(c.World.Random.Uint64()))
	}
	request := c.groupHeartbeat(max(c.generation, 0))
	request.RebalanceTimeoutMillis = millis(c.config.PollIntervalMax)
	request.SubscribedTopicNames = c.config.Topics
	request.ServerAssignor = nullable(c.config.Assignor)
	request.RackID = nullable(c.config.Rack)
	request.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	before := c.Assignment()
	names := map[[16]byte]string{}
	for _, topic := range c.config.Topics {
		id := c.TopicID(topic)
		if id == [16]byte{} {
			c.AwaitRefresh(t, kafka.Never)
			id = c.TopicID(topic)
		}
		if id == [16]byte{} {
			return kafka.ErrUnknownTopicOrPartition
		}
		names[id] = topic
		if owned := indexesOf(topic, before); len(owned) > 0 {
			request.Topics = append(request.Topics,
				kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: id, Partitions: owned})
		}
	}
	response, err := c.callGroupHeartbeat(t, request)
	if err != nil {
		return err
	}
	c.generation = response.MemberEpoch
	c.heartbeatAt = t.Now().Plus(time.Duration(response.HeartbeatIntervalMillis) * time.Millisecond)
	if response.Assignment != nil {
		var target []ledger.Partition
		for _, topic := range response.Assignment.Topics {
			target = appendPartitions(target, names[topic.TopicID], topic.Partitions)
		}
		c.adopt(t, target)
	}
	c.joining = false
	if !slices.Equal(before, c.Assignment()) {
		c.heartbeatAt = t.Now() // the next heartbeat acknowledges the assignment
	}
	return nil
}

func (c *consumer) leaveWithHeartbeat(t *task.Task) error {
	request := c.groupHeartbeat(leaveEpoch)
	if c.config.InstanceID != "" {
		request.MemberEpoch = staticLeaveEpoch
	}
	_, err := c.callGroupHeartbeat(t, request)
	return err
}

func (c *consumer) groupHeartbeat(epoch int32) *kmsg.ConsumerGroupHeartbeatRequest {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Version = 1
	request.Group = c.config.Group
	request.MemberID = c.memberID
	request.MemberEpoch = epoch
	request.InstanceID = nullable(c.config.InstanceID)
	return request
}

func (c *consumer) callGroupHeartbeat(t *task.Task,
	request kmsg.Request) (*kmsg.ConsumerGroupHeartbeatResponse, error) {
	return callCoordinator(t, c.process, c.coordinator(), request, c.sessionDeadline(),
		func(r *kmsg.ConsumerGroupHeartbeatResponse) int16 { return r.ErrorCode })
}
