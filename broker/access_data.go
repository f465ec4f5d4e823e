package broker

import (
	"slices"

	"odradek/core/acl"
	"odradek/core/coordinator/group"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The authorization of Produce, Fetch and OffsetCommit. Only nodes with an authorizer come here.
// What is allowed and exists costs no allocation.

// may reports whether the connection's caller has the right to a resource that an API needs.
func (s *session) may(key int16, resource acl.ResourceType, name string) bool {
	shard := s.shard
	action := acl.Action{Operation: wire.RightsOf(key).On(resource), Resource: resource, Name: name}
	if s.rights.Granted(s.caller, shard.aclImage(s.peers).Provenance().LastOffset, action) {
		return true
	}
	authorizer := shard.authorizer(s.peers)
	return s.rights.Decide(&authorizer, shard.auditLog(), key, action)
}

// authorizeTopic returns the error for a topic whose route was looked up with the result found. A
// name is authorized whether it exists or not; an unknown id has no name to authorize.
func (s *session) authorizeTopic(key int16, route *topicRoute, name []byte,
	found kafka.ErrorCode) kafka.ErrorCode {
	if found == kafka.ErrUnknownTopicID || route != nil && s.may(key, acl.Topic, route.name) ||
		route == nil && s.may(key, acl.Topic, string(name)) {
		return found
	}
	return kafka.ErrTopicAuthorizationFailed
}

// deniesTransaction reports whether the request has transactional batches under an id that the
// caller may not write to.
func (p *produce) deniesTransaction() bool {
	s, id := p.ticket.session, p.request.TransactionalID
	return id != nil && p.hasTransactional() &&
		!s.may(wire.KeyProduce, acl.TransactionalID, s.rights.TransactionalID(id))
}

// authorize is authorizeTopic for a fetch. A follower needs a right to the cluster instead.
func (f *fetch) authorize(route *topicRoute, name []byte, found kafka.ErrorCode) kafka.ErrorCode {
	s := f.ticket.session
	f.authorizedAt = f.shard.image.Provenance().LastOffset
	if f.request.ReplicaID == repairReplicaID && s.mayActAsNode() {
		return found
	}
	if f.request.ReplicaID < 0 {
		return s.authorizeTopic(wire.KeyFetch, route, name, found)
	}
	if !s.may(wire.KeyFetch, acl.Cluster, acl.ClusterName) {
		return kafka.ErrTopicAuthorizationFailed
	}
	return found
}

// authorizeAgain refuses what was revoked while the fetch waited: the client chooses for how long
// that is, and would get records that were written after the revocation.
func (f *fetch) authorizeAgain() {
	if f.authorizedAt == f.shard.image.Provenance().LastOffset {
		return
	}
	for i := range f.entries {
		e := &f.entries[i]
		if e.id.Topic.IsZero() {
			continue // it was refused at once
		}
		route := f.shard.routes.byID[e.id.Topic]
		if code := f.authorize(route, f.names[i].topic, kafka.None); code != kafka.None {
			e.outcome.drop()
			e.outcome = failedFetch(code)
			e.outcome.unread = true
		}
	}
}

// authorize sends to the coordinator what the caller may commit. A topic id that this shard does
// not know is not sent, since it cannot be authorized; if the metadata are changing, they are
// waited for.
func (c *commit) authorize() {
	if !c.ticket.session.may(wire.KeyOffsetCommit, acl.Group, c.request.Group) {
		c.response = group.Refuse(&c.request, kafka.ErrGroupAuthorizationFailed)
		c.answer()
		return
	}
	unknown := func(t kmsg.OffsetCommitRequestTopic) bool {
		return c.shard.image.TopicByID(t.TopicID) == nil
	}
	if c.request.Version < 10 || !slices.ContainsFunc(c.request.Topics, unknown) {
		c.authorizeTopics()
		return
	}
	c.shard.world.Loop.Spawn("authorize a commit", func(t *task.Task) {
		c.shard.metadataSettles(t)
		c.authorizeTopics()
	})
}

func (c *commit) authorizeTopics() {
	topics, kept := c.request.Topics, 0
	for i := range topics {
		if code := c.topicError(&topics[i]); code != kafka.None {
			answer := group.Refuse(&kmsg.OffsetCommitRequest{Topics: topics[i : i+1]}, code)
			c.refused = append(c.refused, answer.(*kmsg.OffsetCommitResponse).Topics...)
			continue
		}
		// Swapped, not copied: the next request is parsed into the memory of all of them.
		topics[kept], topics[i] = topics[i], topics[kept]
		kept++
	}
	if c.request.Topics = topics[:kept]; kept == 0 && len(c.refused) > 0 {
		c.response = kmsg.NewPtrOffsetCommitResponse()
		c.answer()
		return
	}
	c.send()
}

func (c *commit) topicError(t *kmsg.OffsetCommitRequestTopic) kafka.ErrorCode {
	name := t.Topic
	if c.request.Version >= 10 {
		topic := c.shard.image.TopicByID(t.TopicID)
		if topic == nil {
			return kafka.ErrUnknownTopicID
		}
		name = topic.Name
	}
	if !c.ticket.session.may(wire.KeyOffsetCommit, acl.Topic, name) {
		return kafka.ErrTopicAuthorizationFailed
	}
	return kafka.None
}
