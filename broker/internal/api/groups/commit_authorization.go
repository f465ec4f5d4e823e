package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/acl"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// authorize sends the authorized part of the commit to the coordinator. An unknown topic ID cannot
// be authorized, so it is rejected after waiting for any metadata update in progress.
func (c *commit) authorize() {
	if !c.ticket.Session.Authorize(wire.KeyOffsetCommit, acl.Group, c.request.Group) {
		c.response = group.Reject(&c.request, kafka.ErrGroupAuthorizationFailed)
		c.respond()
		return
	}
	unknown := func(t kmsg.OffsetCommitRequestTopic) bool {
		return c.handler.Image.TopicByID(t.TopicID) == nil
	}
	waits := c.request.Version >= 10 && slices.ContainsFunc(c.request.Topics, unknown)
	if !waits && c.done == nil {
		c.authorizeTopics(nil)
		return
	}
	c.handler.World.Loop.Spawn("authorize a commit", func(t *task.Task) {
		if waits {
			c.handler.cluster.AwaitMetadataApplied(t)
		}
		c.authorizeTopics(t)
	})
}

// authorizeTopics is the rest of authorize. It yields unless t is nil.
func (c *commit) authorizeTopics(t *task.Task) {
	topics, kept := c.request.Topics, 0
	for i := range topics {
		if t != nil {
			t.Pace(1)
		}
		if code := c.topicError(&topics[i]); code != kafka.None {
			result := group.Reject(&kmsg.OffsetCommitRequest{Topics: topics[i : i+1]}, code)
			c.denied = append(c.denied, result.(*kmsg.OffsetCommitResponse).Topics...)
			continue
		}
		// Swap rather than copy: parsing the next request reuses the slices in every element of topics,
		// so no two elements may share them.
		topics[kept], topics[i] = topics[i], topics[kept]
		kept++
	}
	if c.request.Topics = topics[:kept]; kept == 0 && len(c.denied) > 0 {
		c.response = kmsg.NewPtrOffsetCommitResponse()
		c.respond()
		return
	}
	c.send()
}

func (c *commit) topicError(t *kmsg.OffsetCommitRequestTopic) kafka.ErrorCode {
	name := t.Topic
	if c.request.Version >= 10 {
		topic := c.handler.Image.TopicByID(t.TopicID)
		if topic == nil {
			return kafka.ErrUnknownTopicID
		}
		name = topic.Name
	}
	if !c.ticket.Session.Authorize(wire.KeyOffsetCommit, acl.Topic, name) {
		return kafka.ErrTopicAuthorizationFailed
	}
	return kafka.None
}
