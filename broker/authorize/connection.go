package authorize

import (
	"odradek/core/acl"
	"odradek/core/kafka"
)

const (
	// grantsMax bounds the grants that a connection remembers, and grantNameBytesMax the name in
	// each. Others are decided anew for each request.
	grantsMax         = 256
	grantNameBytesMax = 255
)

// Connection authorizes the Produce, Fetch and OffsetCommit requests of one connection. It
// remembers what was allowed until the metadata change, so that these neither search the ACLs nor
// allocate. Refusals are not remembered: each is counted and logged.
type Connection struct {
	caller *kafka.Caller
	who    acl.Subject
	// version is that of the metadata by which last and granted were allowed.
	version kafka.Offset
	last    acl.Action
	granted map[acl.Action]bool
	// transactionalID is the one that the connection named last.
	transactionalID string
}

// Granted reports whether an action is known to be allowed to a caller, by the metadata up to an
// offset. If it is not, Decide must follow.
func (c *Connection) Granted(caller *kafka.Caller, version kafka.Offset, action acl.Action) bool {
	if c.caller != caller || c.version != version {
		if c.caller != caller {
			c.who = acl.NewSubject(caller.Principal, caller.Host)
		}
		c.caller, c.version, c.last = caller, version, acl.Action{}
		clear(c.granted)
	}
	return action == c.last || c.granted[action]
}

// Decide authorizes the action that Granted was just asked about, for a request of an API.
func (c *Connection) Decide(a *acl.Authorizer, audit *Audit, key int16, action acl.Action) bool {
	decision := a.Authorize(&c.who, action)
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

// TransactionalID returns an id as a string, without allocating if it is the same as last time.
func (c *Connection) TransactionalID(id []byte) string {
	if c.transactionalID != string(id) {
		c.transactionalID = string(id)
	}
	return c.transactionalID
}
