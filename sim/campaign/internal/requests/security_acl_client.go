package requests

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

const (
	// guarded names the topic and the group that the ACLs protect.
	guarded           = "guarded"
	guardedPartitions = 3
	// restrictedUsers is the number of users. The client switches to a new user when the response to
	// an ACL change is lost: the change may still take effect, so the old user's ACLs are unknown.
	restrictedUsers = 32
	// healedSteps is the number of operations that the client performs after the faults.
	healedSteps = 16
)

func restrictedUser(number int) string { return fmt.Sprint("restricted-", number) }

// authorizerSettings make super users of the nodes and of all clients of the open listener.
func authorizerSettings() []config.Entry {
	return []config.Entry{{Name: config.AuthorizerClass, Value: config.StandardAuthorizer},
		{Name: config.SuperUsers, Value: "User:ANONYMOUS;User:" + nodeUser}}
}

// aclClient changes a restricted user's ACLs as a super user. It concurrently sends requests as the
// restricted user, over connections that stay open across the changes. The requests are in
// security_acl_requests.go, and the rules in security_acl_checks.go.
type aclClient struct {
	*harness.Actor
	topic kafka.TopicID
	// user numbers the current user, and history holds its ACL versions.
	user    int
	history aclHistory
	// conns are the user's connections, by address.
	conns map[env.Address]*client.Conn
	// serial makes each record, offset and setting distinct. denied holds the serials of denied
	// requests, and deniedRecords their records.
	serial        int64
	denied        map[int64]bool
	deniedRecords map[check.Hash]bool
	// readTo is the offset up to which the topic has been searched for denied records.
	readTo kafka.Offset
}

func newACLClient(a *harness.Actor) harness.Role {
	return &aclClient{Actor: a, history: newACLHistory(), conns: map[env.Address]*client.Conn{},
		denied: map[int64]bool{}, deniedRecords: map[check.Hash]bool{}}
}

func (c *aclClient) Step(t *task.Task, op *chance.Stream) {
	switch {
	case c.topic.IsZero():
		clients.EnsureTopic(c.Actor, t, guarded, guardedPartitions, config.CleanupDelete, &c.topic)
	case c.user == restrictedUsers || op.OneIn(8):
		c.checkNoEffects(t)
	case op.OneIn(2):
		c.change(t, op)
	default:
		c.work(t, op, c.drawNode(op))
	}
}

// Finish runs more steps after the faults have ended, because a cluster commits few ACL changes
// under faults.
func (c *aclClient) Finish(t *task.Task) {
	op := chance.New(c.Run.Shape.Seed, "rights after the faults")
	for range healedSteps {
		c.Count++
		c.Step(t, &op)
	}
	c.checkNoEffects(t)
	c.disconnect()
}

func (c *aclClient) drawNode(op *chance.Stream) *harness.Node {
	return pick(op, c.Run.Cluster.Brokers...)
}

// change creates or deletes an ACL through one node. The user sends requests during and right after
// the change.
func (c *aclClient) change(t *task.Task, op *chance.Stream) {
	through := c.drawNode(op)
	conn := c.Client.Broker(t, through.ID)
	if conn == nil {
		return
	}
	sent, incarnation := t.Now(), through.Incarnations()
	call := conn.Send(c.drawChange(op), true)
	c.work(t, op, c.drawNode(op))
	committed := false
	switch r := conn.Await(t, call, 0).(type) {
	case *kmsg.CreateACLsResponse:
		committed = r.Results[0].ErrorCode == 0
	case *kmsg.DeleteACLsResponse:
		committed = r.Results[0].ErrorCode == 0 && len(r.Results[0].MatchingACLs) == 1
	}
	if !committed {
		c.disconnect()
		c.user, c.history = c.user+1, newACLHistory()
		return
	}
	c.history.committed(c.Run.Cluster.Brokers)
	// A node that shuts down or times out may respond without having applied the change, so its
	// response counts only if neither happened.
	if !through.WasStopped(incarnation) && t.Now().Since(sent) < 5*client.RequestTimeout {
		c.history.appliedAt(through)
	}
	c.work(t, op, through)
}

// drawChange adds a version to the history, and returns the request that applies it.
func (c *aclClient) drawChange(op *chance.Stream) kmsg.Request {
	now := c.history.latest()
	if len(now) > int(op.Below(7)) {
		e := pick(op, now...)
		c.history.propose(slices.DeleteFunc(slices.Clone(now), func(one aclEntry) bool {
			return one == e
		}))
		return &kmsg.DeleteACLsRequest{Version: harness.DrawVersion(op, 1, 3),
			Filters: []kmsg.DeleteACLsRequestFilter{{ResourceType: e.resource, ResourceName: &e.name,
				ResourcePatternType: e.pattern, Principal: new("User:" + restrictedUser(c.user)),
				Operation: e.operation, PermissionType: e.permission}}}
	}
	e := drawACL(op)
	c.history.propose(append(slices.Clone(now), e))
	one := kmsg.CreateACLsRequestCreation{ResourceType: e.resource, ResourceName: e.name,
		ResourcePatternType: e.pattern, Principal: "User:" + restrictedUser(c.user), Host: "*",
		Operation: e.operation, PermissionType: e.permission}
	// Also create an ACL for a new principal, so that the request is never a no-op and the response
	// must wait for a commit. A deposed controller then cannot report success.
	other := one
	other.Principal = fmt.Sprint("User:bystander-", c.Count)
	return &kmsg.CreateACLsRequest{Version: harness.DrawVersion(op, 1, 3),
		Creations: []kmsg.CreateACLsRequestCreation{one, other}}
}

func drawACL(op *chance.Stream) aclEntry {
	e := aclEntry{pattern: kmsg.ACLResourcePatternTypePrefixed,
		permission: kmsg.ACLPermissionTypeAllow,
		resource:   pick(op, kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup),
		name:       pick(op, "g", "gua", "guab", guarded, guarded, "*"),
		operation: pick(op, kmsg.ACLOperationAll, kmsg.ACLOperationAll, kmsg.ACLOperationRead,
			kmsg.ACLOperationWrite, kmsg.ACLOperationAlterConfigs)}
	if !strings.HasPrefix(e.name, "g") || e.name == guarded && op.OneIn(2) {
		e.pattern = kmsg.ACLResourcePatternTypeLiteral
	}
	if op.OneIn(5) {
		e.permission = kmsg.ACLPermissionTypeDeny
	}
	return e
}

// connect returns the user's connection to an address, or nil.
func (c *aclClient) connect(t *task.Task, to env.Address) *client.Conn {
	if conn := c.conns[to]; conn != nil && conn.Err() == nil {
		return conn
	}
	options, login := c.Options(), PlainCredentials(restrictedUser(c.user))
	options.CredentialsAt = func(env.Address) *config.Login { return &login }
	conn, err := client.Dial(t, options, to, t.Now().Plus(client.DialTimeout))
	if err != nil {
		return nil
	}
	c.conns[to] = conn
	return conn
}

func (c *aclClient) disconnect() {
	for _, to := range slices.Sorted(maps.Keys(c.conns)) {
		c.conns[to].Close()
	}
	clear(c.conns)
}
