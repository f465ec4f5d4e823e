package authorize

import (
	"errors"
	"fmt"

	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/shard"
)

// This file gives a shard its authorizer and audit log. The active controller authorizes with
// the committed ACLs. A broker uses the ACLs in the metadata that it has applied.
//
// See docs/operate/security.md.

// Cluster is the part of cluster.Manager that this package uses.
type Cluster interface {
	ControllerImage() *image.Image
}

// Control selects the ACLs that apply to a request, and keeps the audit log.
type Control struct {
	*shard.Context
	cluster Cluster

	// audit logs and counts denied actions; see AuditLog.
	audit Audit
}

// NewControl returns the Control of a shard.
func NewControl(ctx *shard.Context, cluster Cluster) *Control {
	return &Control{Context: ctx, cluster: cluster}
}

// Guard returns the guard that authorizes a caller's request. A request is authorized on its
// connection's shard when processing starts, and again by the active controller if it is forwarded.
// Produce, Fetch and OffsetCommit use session.Session.Authorize instead.
func (c *Control) Guard(caller *kafka.Caller, controllerListener bool) *Guard {
	return &Guard{Authorizer: c.Authorizer(controllerListener), Caller: caller,
		View: controller.ViewOf(c.Context).At(c.ACLImage(controllerListener)), Audit: c.AuditLog(),
		AtControllers: controllerListener}
}

// ACLImage returns the image whose ACLs apply on a listener. The active controller has all
// committed ACLs, even before its node serves clients.
func (c *Control) ACLImage(controllerListener bool) *image.Image {
	if controllerListener && c.cluster.ControllerImage() != nil {
		return c.cluster.ControllerImage()
	}
	return c.Image
}

// Authorizer returns the authorizer for a listener. During startup the authorizer has no ACLs,
// because the ACLs on disk may have been revoked.
func (c *Control) Authorizer(controllerListener bool) acl.Authorizer {
	a := acl.Authorizer{Settings: c.Node.Authorization.Settings}
	if c.Serving || controllerListener && c.cluster.ControllerImage() != nil {
		a.Entries = c.ACLImage(controllerListener).ACLs()
	}
	return a
}

// AuditLog returns the shard's audit log.
func (c *Control) AuditLog() *Audit {
	if c.audit.Log == nil {
		c.audit = Audit{Now: c.World.Loop.Now, LogChanges: c.Node.Authorization.LogChanges,
			Log: func(line string) { c.Notify(errors.New(line)) }}
	}
	return &c.audit
}

// AsNode returns the caller for a request that the node sends on a client's behalf, with the node's
// permissions.
func AsNode(client *kafka.Caller) *kafka.Caller {
	return &kafka.Caller{Principal: acl.Node(), Host: client.Host, ClientID: client.ClientID,
		Listener: client.Listener}
}

// WarnUnenforcedACLs logs a warning if ACLs exist but no authorizer is configured.
func (c *Control) WarnUnenforcedACLs() {
	if n := c.Image.ACLs().Len(); n > 0 && c.Node.Authorization == nil {
		c.Notify(fmt.Errorf("%d ACLs exist but are not enforced, so every client has full access; set "+
			"%s=%s", n, config.AuthorizerClass, config.StandardAuthorizer))
	}
}

// Denied returns the number of denied actions.
func (c *Control) Denied() int64 { return int64(c.audit.Denials) }

// Self returns the caller for this broker's own requests.
func Self() *kafka.Caller { return AsNode(&kafka.Caller{}) }
