package session

import (
	"odradek/core/acl"
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/quota"
)

// In the simulator, each hit in a connection's caches is compared with a new lookup.

func (s *Session) auditGrant(action acl.Action) {
	authorizer := s.server.access.Authorizer(s.ControllerListener)
	subject := acl.NewSubject(s.Caller.Principal, s.Caller.Host)
	assert.That(authorizer.Authorize(&subject, action).Allowed,
		"the current ACLs allow what a connection's cache grants")
}

func (s *Session) auditLimit(cached *quota.Limit, kind quota.Kind, caller *kafka.Caller) {
	current := s.server.quotas.Rules.Find(kind, caller.Principal.Name, caller.ClientID)
	assert.That((cached == nil) == (current == nil), "a connection has a quota only if a rule applies")
	assert.That(cached == nil || *cached == *current, "a connection has the current quota")
}
