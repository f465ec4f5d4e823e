package broker

import (
	"errors"
	"fmt"

	"odradek/broker/authorize"
	"odradek/core/acl"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A request is authorized on the shard of its connection, when its turn has come. One that is
// forwarded is authorized again by the active controller. access_data.go has Produce, Fetch and
// OffsetCommit.

// answerAuthorized has a handler answer what the caller may ask of a request.
func (s *Shard) answerAuthorized(t *task.Task, q *request, answer handler) kmsg.Response {
	if s.node.Authorization == nil {
		return answer(s, t, q)
	}
	guard := s.guard(q.caller, q.session.peers)
	return guard.Answer(q.body, func() kmsg.Response { return answer(s, t, q) })
}

// answerForwarded decides what the caller may ask of a request that came in an Envelope.
func (c *activeController) answerForwarded(t *task.Task, caller *kafka.Caller,
	q kmsg.Request) kmsg.Response {
	if c.shard.node.Authorization == nil {
		return c.answer(t, caller, q)
	}
	guard := c.shard.guard(caller, true)
	guard.Forwarded = true
	return guard.Answer(q, func() kmsg.Response { return c.answer(t, caller, q) })
}

func (s *Shard) guard(caller *kafka.Caller, atControllers bool) *authorize.Guard {
	return &authorize.Guard{Authorizer: s.authorizer(atControllers), Caller: caller,
		View: s.view(s.aclImage(atControllers)), Audit: s.auditLog(), AtControllers: atControllers}
}

// aclImage is the metadata whose ACLs hold at a listener. The active controller has all that is
// committed, also before its node serves clients.
func (s *Shard) aclImage(atControllers bool) *image.Image {
	if atControllers && s.controller != nil {
		return s.metadataLoader.image
	}
	return s.image
}

// authorizer has no ACLs while the node starts: those on its disk may have been revoked since.
func (s *Shard) authorizer(atControllers bool) acl.Authorizer {
	a := acl.Authorizer{Settings: s.node.Authorization.Settings}
	if s.serving || atControllers && s.controller != nil {
		a.Entries = s.aclImage(atControllers).ACLs()
	}
	return a
}

func (s *Shard) auditLog() *authorize.Audit {
	if s.audit.Log == nil {
		s.audit = authorize.Audit{Now: s.world.Loop.Now, LogChanges: s.node.Authorization.LogChanges,
			Log: func(line string) { s.news(errors.New(line)) }}
	}
	return &s.audit
}

// topicFilter tells a coordinator which topics the caller may describe; nil stands for all.
func (q *request) topicFilter() coordinator.TopicFilter {
	s := q.session.shard
	if s.node.Authorization == nil {
		return nil
	}
	return &authorize.TopicFilter{Authorizer: s.authorizer(q.session.peers),
		Subject: acl.NewSubject(q.caller.Principal, q.caller.Host)}
}

// asNode is the caller of a request that a client causes and the node makes with its own rights.
func asNode(client *kafka.Caller) *kafka.Caller {
	return &kafka.Caller{Principal: acl.Node(), Host: client.Host, ClientID: client.ClientID,
		Listener: client.Listener}
}

// tellAccess warns of ACLs that nothing applies.
func (s *Shard) tellAccess() {
	if n := s.image.ACLs().Len(); n > 0 && s.node.Authorization == nil {
		s.news(fmt.Errorf("the metadata have ACLs (%d) that are not applied, so that whoever can"+
			" connect may do everything: set %s=%s", n, config.AuthorizerClass, config.StandardAuthorizer))
	}
}
