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

// A request is authorized on the shard of its connection, when its turn has come. One that is
// forwarded is authorized again by the active controller. access_data.go has Produce, Fetch and
// OffsetCommit.

func (s *Control) Guard(caller *kafka.Caller, controllerListener bool) *authorize.Guard {
	return &authorize.Guard{Authorizer: s.Authorizer(controllerListener), Caller: caller,
		View: s.View(s.ACLImage(controllerListener)), Audit: s.AuditLog(),
		AtControllers: controllerListener}
}

// ACLImage is the metadata whose ACLs hold at a listener. The active controller has all that is
// committed, also before its node serves clients.
func (s *Control) ACLImage(controllerListener bool) *image.Image {
	if controllerListener && s.cluster.ControllerImage() != nil {
		return s.cluster.ControllerImage()
	}
	return s.Image
}

// Authorizer has no ACLs while the node starts: those on its disk may have been revoked since.
func (s *Control) Authorizer(controllerListener bool) acl.Authorizer {
	a := acl.Authorizer{Settings: s.Node.Authorization.Settings}
	if s.Serving || controllerListener && s.cluster.ControllerImage() != nil {
		a.Entries = s.ACLImage(controllerListener).ACLs()
	}
	return a
}

func (s *Control) AuditLog() *authorize.Audit {
	if s.audit.Log == nil {
		s.audit = authorize.Audit{Now: s.World.Loop.Now, LogChanges: s.Node.Authorization.LogChanges,
			Log: func(line string) { s.Notify(errors.New(line)) }}
	}
	return &s.audit
}

// AsNode is the caller of a request that a client causes and the node makes with its own rights.
func AsNode(client *kafka.Caller) *kafka.Caller {
	return &kafka.Caller{Principal: acl.Node(), Host: client.Host, ClientID: client.ClientID,
		Listener: client.Listener}
}

// WarnUnenforcedACLs warns of ACLs that nothing applies.
func (s *Control) WarnUnenforcedACLs() {
	if n := s.Image.ACLs().Len(); n > 0 && s.Node.Authorization == nil {
		s.Notify(fmt.Errorf("the metadata have ACLs (%d) that are not applied, so that whoever can"+
			" connect may do everything: set %s=%s", n, config.AuthorizerClass, config.StandardAuthorizer))
	}
}

// Denied returns the number of denied actions.
func (s *Control) Denied() int64 { return int64(s.audit.Refusals) }

// Self is the caller of requests that this broker makes for itself.
func Self() *kafka.Caller { return AsNode(&kafka.Caller{}) }
