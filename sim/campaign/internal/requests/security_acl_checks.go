package requests

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
)

// rule is a named rule of security.
type rule struct{ name, expected string }

// fail fails the run because a client has observed a violation of the rule.
func (r rule) fail(a *harness.Actor, format string, args ...any) {
	a.Violation(r.name, r.expected, format, args...)
}

// The rules of authorization.
var (
	ruleDeniedHasNoEffect = rule{"A-RefusedHasNoEffect", "A denied request writes and reads nothing."}
	ruleAllowedByACL      = rule{"A-GrantedByRight",
		"Every allowed request has a permission that may have been in effect on the node."}
	ruleACLIsHonored = rule{"A-RightIsGranted",
		"No request is denied whose permission certainly applied at the node."}
)

// Coverage sites of the ACL client.
const (
	aclGranted  = "campaign: a request is granted by an ACL"
	aclRevoked  = "campaign: a request is refused whose right was revoked"
	aclChanging = "campaign: a request is answered while its right changes"
)

// aclEntry is one of the user's ACLs.
type aclEntry struct {
	resource   kmsg.ACLResourceType
	pattern    kmsg.ACLResourcePatternType
	name       string
	operation  kmsg.ACLOperation
	permission kmsg.ACLPermissionType
}

// permits reports whether the ACLs allow an operation on the test topic or group, both of which are
// named by the constant guarded. It shares no code with the broker's authorizer.
func permits(acls []aclEntry, operation kmsg.ACLOperation, resource kmsg.ACLResourceType) bool {
	allowed := false
	for _, e := range acls {
		if e.resource != resource || e.name != "*" && !strings.HasPrefix(guarded, e.name) {
			continue
		}
		implied := kmsg.ACLOperationDescribe
		if e.operation == kmsg.ACLOperationAlterConfigs {
			implied = kmsg.ACLOperationDescribeConfigs
		}
		named := e.operation == operation || e.operation == kmsg.ACLOperationAll
		if e.permission == kmsg.ACLPermissionTypeAllow {
			allowed = allowed || named || implied == operation
		} else if named {
			return false
		}
	}
	return allowed
}

// aclHistory holds the successive versions of a user's ACLs, and which of them each node is known
// to have applied.
type aclHistory struct {
	// versions lists the user's ACLs after each change. All changes are committed, except that the
	// last may be in flight.
	versions [][]aclEntry
	// applied is, for each node, the last version whose change that node has acknowledged.
	applied map[*harness.Node]int
	// incarnations holds, for each committed version from 1 on, each node's incarnation at the time of
	// the commit.
	incarnations []map[*harness.Node]int
}

func newACLHistory() aclHistory {
	return aclHistory{versions: [][]aclEntry{nil}, applied: map[*harness.Node]int{}}
}

func (h *aclHistory) latest() []aclEntry { return h.versions[len(h.versions)-1] }

func (h *aclHistory) propose(next []aclEntry) { h.versions = append(h.versions, next) }

func (h *aclHistory) appliedAt(n *harness.Node) { h.applied[n] = len(h.versions) - 1 }

func (h *aclHistory) committed(nodes []*harness.Node) {
	incarnations := map[*harness.Node]int{}
	for _, n := range nodes {
		incarnations[n] = n.Incarnations()
	}
	h.incarnations = append(h.incarnations, incarnations)
}

// possible returns the ACL versions that a node's process may be using. The process has at least
// the last version that the node acknowledged, and at least the last version committed before the
// process started, so older versions are omitted.
func (h *aclHistory) possible(n *harness.Node, incarnation int) [][]aclEntry {
	oldest := h.applied[n]
	for oldest < len(h.incarnations) && h.incarnations[oldest][n] < incarnation {
		oldest++
	}
	return h.versions[oldest:]
}

// check fails the run unless at least one ACL version that the node may be using explains its
// decision to allow or deny the operation.
func (p *aclProbe) check(operation kmsg.ACLOperation, resource kmsg.ACLResourceType,
	denied bool) {
	allows := func(acls []aclEntry) bool { return permits(acls, operation, resource) }
	mayAllow := slices.ContainsFunc(p.possible, allows)
	mayDeny := slices.ContainsFunc(p.possible, func(acls []aclEntry) bool { return !allows(acls) })
	const text = "%s has %s %v on the %v to %s, whose ACLs are %+v"
	switch user := restrictedUser(p.user); {
	case !denied && !mayAllow && !p.ExcusesLoss():
		ruleAllowedByACL.fail(p.Actor, text, p.node.Name(), "granted", operation, resource, user,
			p.history.latest())
	case denied && !mayDeny && !p.ExcusesLoss():
		ruleACLIsHonored.fail(p.Actor, text, p.node.Name(), "refused", operation, resource, user,
			p.history.latest())
	}
	if denied {
		p.denied[p.serial] = true
	}
	sometimes := p.World.Trace.Sometimes
	sometimes(aclGranted, !denied)
	sometimes(aclRevoked, !mayAllow && slices.ContainsFunc(p.history.versions, allows))
	sometimes(aclChanging, mayAllow && mayDeny)
}

// checkNoEffects searches the topic's setting, the group's offset and the records for effects of
// denied requests.
func (c *aclClient) checkNoEffects(t *task.Task) {
	for _, n := range c.Run.Cluster.Brokers {
		for _, shard := range n.Shards() {
			text, _ := shard.Metadata().Config(image.TopicResource(guarded)).Get(guardedSetting)
			if value, _ := strconv.ParseInt(text, 10, 64); c.denied[value-guardedSettingBase] {
				ruleDeniedHasNoEffect.fail(c.Actor, "%s=%s was refused, and is set", guardedSetting, text)
			}
		}
	}
	if conn := c.Client.Coordinator(t, guarded, 3); conn != nil {
		_, response := conn.Call(t, &kmsg.OffsetFetchRequest{Version: 7, Group: guarded})
		conn.Close()
		if r, ok := response.(*kmsg.OffsetFetchResponse); ok && len(r.Topics) > 0 {
			if offset := r.Topics[0].Partitions[0].Offset; c.denied[offset] {
				ruleDeniedHasNoEffect.fail(c.Actor, "offset %d was refused, and is committed", offset)
			}
		}
	}
	_, response := c.CallLeader(t, kafka.TopicPartition{Topic: c.topic}, c.fetchRequest(12, c.readTo))
	r, ok := response.(*kmsg.FetchResponse)
	if !ok || len(r.Topics) == 0 {
		return
	}
	fetched, err := c.Run.Reader.ReadAll(r.Topics[0].Partitions[0].RecordBatches)
	if err != nil {
		c.Fail("the records of %s: %v", guarded, err)
	}
	for _, one := range fetched.Records {
		if c.deniedRecords[one.Hash] {
			ruleDeniedHasNoEffect.fail(c.Actor, "the record at offset %d was refused", one.Offset)
		}
	}
	c.readTo = fetched.Next(c.readTo)
}
