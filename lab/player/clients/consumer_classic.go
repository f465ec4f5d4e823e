package clients

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/lab/player/clients/ledger"
)

const protocolType = "consumer"

// rebalance sends JoinGroup and SyncGroup.
func (c *consumer) rebalance(t *task.Task) error {
	if c.config.Assignor != cooperativeSticky {
		c.revoke(t, nil)
	}
	joined, err := c.join(t)
	if err != nil {
		return err
	}
	c.generation = joined.Generation
	request := &kmsg.SyncGroupRequest{
		Version:      5,
		Group:        c.config.Group,
		Generation:   c.generation,
		MemberID:     c.memberID,
		InstanceID:   nullable(c.config.InstanceID),
		ProtocolType: joined.ProtocolType,
		Protocol:     joined.Protocol,
	}
	if joined.LeaderID == c.memberID && !joined.SkipAssignment {
		request.GroupAssignment = c.lead(joined.Members)
	}
	synced, err := callCoordinator(t, c.process, c.coordinator(), request, kafka.Never,
		func(r *kmsg.SyncGroupResponse) int16 { return r.ErrorCode })
	if err != nil {
		return err
	}
	// A cooperative member joins again, so that what it has revoked can be assigned (KIP-429).
	c.joining = c.adopt(t, decodeAssignment(synced.MemberAssignment))
	c.heartbeatAt = t.Now().Plus(c.config.Heartbeat)
	return nil
}

func (c *consumer) join(t *task.Task) (*kmsg.JoinGroupResponse, error) {
	subscription := kmsg.ConsumerMemberMetadata{
		Version:    3,
		Topics:     c.config.Topics,
		Generation: c.generation,
	}
	for _, topic := range c.config.Topics {
		if owned := indexesOf(topic, c.Assignment()); len(owned) > 0 {
			subscription.OwnedPartitions = append(subscription.OwnedPartitions,
				kmsg.ConsumerMemberMetadataOwnedPartition{Topic: topic, Partitions: owned})
		}
	}
	request := &kmsg.JoinGroupRequest{
		Version:                9,
		Group:                  c.config.Group,
		MemberID:               c.memberID,
		InstanceID:             nullable(c.config.InstanceID),
		SessionTimeoutMillis:   millis(c.config.SessionTimeout),
		RebalanceTimeoutMillis: millis(c.config.PollIntervalMax),
		ProtocolType:           protocolType,
		Protocols: []kmsg.JoinGroupRequestProtocol{
			{Name: c.config.Assignor, Metadata: subscription.AppendTo(nil)},
		},
	}
	joined, err := callCoordinator(t, c.process, c.coordinator(), request, kafka.Never,
		func(r *kmsg.JoinGroupResponse) int16 { return r.ErrorCode })
	if err == nil || errors.Is(err, kafka.ErrMemberIDRequired) {
		c.memberID = joined.MemberID
	}
	return joined, err
}

// lead computes the group's assignment.
func (c *consumer) lead(members []kmsg.JoinGroupResponseMember) (
	assignments []kmsg.SyncGroupRequestGroupAssignment) {
	var peers []*peer
	for _, member := range members {
		var subscription kmsg.ConsumerMemberMetadata
		assert.That(subscription.ReadFrom(member.ProtocolMetadata) == nil, "a subscription is intact")
		p := &peer{id: member.MemberID, topics: subscription.Topics, generation: subscription.Generation}
		for _, owned := range subscription.OwnedPartitions {
			p.owned = appendPartitions(p.owned, owned.Topic, owned.Partitions)
		}
		peers = append(peers, p)
	}
	distribute(c.config.Assignor, c.Topics, peers)
	for _, p := range peers {
		var assignment kmsg.ConsumerMemberAssignment
		for _, topic := range p.topics {
			if indexes := indexesOf(topic, p.assigned); len(indexes) > 0 {
				assignment.Topics = append(assignment.Topics,
					kmsg.ConsumerMemberAssignmentTopic{Topic: topic, Partitions: indexes})
			}
		}
		assignments = append(assignments, kmsg.SyncGroupRequestGroupAssignment{
			MemberID:         p.id,
			MemberAssignment: assignment.AppendTo(nil),
		})
	}
	return assignments
}

func decodeAssignment(encoded []byte) (partitions []ledger.Partition) {
	if len(encoded) == 0 {
		return nil
	}
	var assignment kmsg.ConsumerMemberAssignment
	assert.That(assignment.ReadFrom(encoded) == nil, "an assignment is intact")
	for _, topic := range assignment.Topics {
		partitions = appendPartitions(partitions, topic.Topic, topic.Partitions)
	}
	return partitions
}

func (c *consumer) sendHeartbeat(t *task.Task) error {
	request := &kmsg.HeartbeatRequest{
		Version:    4,
		Group:      c.config.Group,
		Generation: c.generation,
		MemberID:   c.memberID,
		InstanceID: nullable(c.config.InstanceID),
	}
	_, err := callCoordinator(t, c.process, c.coordinator(), request, c.sessionDeadline(),
		func(r *kmsg.HeartbeatResponse) int16 { return r.ErrorCode })
	if err == nil {
		c.heartbeatAt = t.Now().Plus(c.config.Heartbeat)
	}
	return err
}

func (c *consumer) leaveClassic(t *task.Task) error {
	if c.config.InstanceID != "" {
		return nil
	}
	request := &kmsg.LeaveGroupRequest{
		Version: 4,
		Group:   c.config.Group,
		Members: []kmsg.LeaveGroupRequestMember{{MemberID: c.memberID}},
	}
	_, err := callCoordinator(t, c.process, c.coordinator(), request, c.sessionDeadline(),
		func(r *kmsg.LeaveGroupResponse) int16 { return r.ErrorCode })
	return err
}
