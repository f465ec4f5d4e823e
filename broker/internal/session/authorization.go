package session

import (
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// This file authorizes Produce, Fetch and OffsetCommit on nodes with an authorizer. Allowed access
// to an existing resource does not allocate.

// Authorize reports whether the caller has the permission that an API requires on a resource.
func (s *Session) Authorize(key int16, resource acl.ResourceType, name string) bool {
	server := s.server
	action := acl.Action{Operation: wire.PermissionsOf(key).On(resource), Resource: resource,
		Name: name}
	if s.permissions.Granted(s.Caller,
		server.access.ACLImage(s.ControllerListener).Provenance().LastOffset, action) {
		if server.World.Verifies {
			s.auditGrant(action)
		}
		return true
	}
	authorizer := server.access.Authorizer(s.ControllerListener)
	return s.permissions.Decide(&authorizer, server.access.AuditLog(), key, action)
}

// AuthorizeTopic returns TOPIC_AUTHORIZATION_FAILED if access to a topic is denied. Otherwise it
// returns the found parameter, which is the error code of the caller's topic lookup. The existing
// parameter is the topic's name if the topic exists, and name is the name in the request. A name is
// checked even if the topic is missing, but an unknown topic ID cannot be checked.
func (s *Session) AuthorizeTopic(key int16, existing string, name []byte,
	found kafka.ErrorCode) kafka.ErrorCode {
	if found == kafka.ErrUnknownTopicID || existing != "" && s.Authorize(key, acl.Topic, existing) ||
		existing == "" && s.Authorize(key, acl.Topic, string(name)) {
		return found
	}
	return kafka.ErrTopicAuthorizationFailed
}

// MayProduceAs reports whether the client may write with a transactional ID.
func (s *Session) MayProduceAs(id []byte) bool {
	return s.Authorize(wire.KeyProduce, acl.TransactionalID, s.permissions.TransactionalID(id))
}
