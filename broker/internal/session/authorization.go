package session

import (
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// The authorization of Produce, Fetch and OffsetCommit. Only nodes with an authorizer come here.
// What is allowed and exists costs no allocation.

// Authorize reports whether the connection's caller has the right to a resource that an API needs.
func (s *Session) Authorize(key int16, resource acl.ResourceType, name string) bool {
	server := s.server
	action := acl.Action{Operation: wire.RightsOf(key).On(resource), Resource: resource, Name: name}
	if s.permissions.Granted(s.Caller,
		server.access.ACLImage(s.ControllerListener).Provenance().LastOffset, action) {
		return true
	}
	authorizer := server.access.Authorizer(s.ControllerListener)
	return s.permissions.Decide(&authorizer, server.access.AuditLog(), key, action)
}

// AuthorizeTopic returns the error for a topic whose route was looked up with the result found. A
// name is authorized whether it exists or not; an unknown id has no name to authorize.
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
