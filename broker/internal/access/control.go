package access

import (
	"errors"
	"fmt"

	"odradek/broker/authorize"
	"odradek/broker/internal/shard"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
)

// Cluster is the part of cluster.Manager that this package uses.
type Cluster interface {
	ControllerImage() *image.Image
}

// Control selects the ACLs that apply to a request, and keeps the audit log.
type Control struct {
	*shard.Context
	cluster Cluster

	// audit logs and counts denied actions; see AuditLog.
	audit authorize.Audit
}

// New returns the Control of a shard.
func New(ctx *shard.Context, cluster Cluster) *Control {
	return &Control{Context: ctx, cluster: cluster}
}

// Guard returns the guard that authorizes a caller's request. A request is authorized on its
// connection's shard when processing starts, and again by the active controller if it is forwarded.
// Produce, Fetch and OffsetCommit use session.Session.Authorize instead.
func (s *Control) Guard(caller *kafka.Caller, controllerListener bool) *authorize.Guard {
	return &authorize.Guard{Authorizer: s.Authorizer(controllerListener), Caller: caller,
		View: s.View(s.ACLImage(controllerListener)), Audit: s.AuditLog(),
		AtControllers: controllerListener}
}

// ACLImage returns the image whose ACLs apply on a listener. The active controller has all
// committed ACLs, even before its node serves clients.
func (s *Control) ACLImage(controllerListener bool) *image.Image {
	if controllerListener && s.cluster.ControllerImage() != nil {
		return s.cluster.ControllerImage()
	}
	return s.Image
}

// Authorizer returns the authorizer for a listener. It has no ACLs during startup, because those on
// disk may have been revoked.
func (s *Control) Authorizer(controllerListener bool) acl.Authorizer {
	a := acl.Authorizer{Settings: s.Node.Authorization.Settings}
	if s.Serving || controllerListener && s.cluster.ControllerImage() != nil {
		a.Entries = s.ACLImage(controllerListener).ACLs()
	}
	return a
}

// AuditLog returns the shard's audit log.
func (s *Control) AuditLog() *authorize.Audit {
	if s.audit.Log == nil {
		s.audit = authorize.Audit{Now: s.World.Loop.Now, LogChanges: s.Node.Authorization.LogChanges,
			Log: func(line string) { s.Notify(errors.New(line)) }}
	}
	return &s.audit
}

// AsNode returns the caller for a request that the node sends on a client's behalf, with the node's
// permissions.
func AsNode(client *kafka.Caller) *kafka.Caller {
	return &kafka.Caller{Principal: acl.Node(), Host: client.Host, ClientID: client.ClientID,
		Listener: client.Listener}
}

// WarnUnenforcedACLs logs a warning if ACLs exist but no authorizer is configured.
func (s *Control) WarnUnenforcedACLs() {
	if n := s.Image.ACLs().Len(); n > 0 && s.Node.Authorization == nil {
		s.Notify(fmt.Errorf("%d ACLs exist but are not enforced, so every client has full access; set "+
			"%s=%s", n, config.AuthorizerClass, config.StandardAuthorizer))
	}
}

// Denied returns the number of denied actions.
func (s *Control) Denied() int64 { return int64(s.audit.Refusals) }

// Self returns the caller for this broker's own requests.
func Self() *kafka.Caller { return AsNode(&kafka.Caller{}) }
