package authorize

import (
	"odradek/core/acl"
	"odradek/core/kafka"
)

const (
	// grantsMax limits the grants that a connection caches, and grantNameBytesMax the length of their
	// resource names. Other actions are authorized on every request.
	grantsMax         = 256
	grantNameBytesMax = 255
)

// Connection authorizes the Produce, Fetch and OffsetCommit requests of one connection. It caches
// grants until the metadata changes, so that these requests neither search the ACLs nor allocate.
// Denials are not cached: each is counted and logged. ShareFetch and ShareAcknowledge use it too.
type Connection struct {
	caller  *kafka.Caller
	subject acl.Subject
	// version is the metadata offset for which last and granted are valid.
	version kafka.Offset
	last    acl.Action
	granted map[acl.Action]bool
	// transactionalID is the connection's most recent transactional ID.
	transactionalID string
}

// Granted reports whether a grant of the action is cached for the caller at the given metadata
// offset. If not, call Decide.
func (c *Connection) Granted(caller *kafka.Caller, version kafka.Offset, action acl.Action) bool {
	if c.caller != caller || c.version != version {
		if c.caller != caller {
			c.subject = acl.NewSubject(caller.Principal, caller.Host)
		}
		c.caller, c.version, c.last = caller, version, acl.Action{}
		clear(c.granted)
	}
	return action == c.last || c.granted[action]
}

// Decide authorizes the action just passed to Granted, and caches a grant. key is the request's API
// key.
func (c *Connection) Decide(a *acl.Authorizer, audit *Audit, key int16, action acl.Action) bool {
	decision := a.Authorize(&c.subject, action)
	if !decision.Allowed {
		audit.record(c.caller, key, action, decision)
		return false
	}
	c.last = action
	if c.granted == nil {
		c.granted = map[acl.Action]bool{}
	}
	if len(c.granted) < grantsMax && len(action.Name) <= grantNameBytesMax {
		c.granted[action] = true
	}
	return true
}

// TransactionalID converts id to a string. It does not allocate if id is the same as in the
// previous call.
func (c *Connection) TransactionalID(id []byte) string {
	if c.transactionalID != string(id) {
		c.transactionalID = string(id)
	}
	return c.transactionalID
}
