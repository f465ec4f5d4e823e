package campaign

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The rules of authorization.
const (
	// ruleRefusedHasNoEffect: nothing that was refused is ever written or read.
	ruleRefusedHasNoEffect = "A-RefusedHasNoEffect"
	// ruleGrantedByRight: nothing is granted without a right that may have held at that node.
	ruleGrantedByRight = "A-GrantedByRight"
	// ruleRightIsGranted: nothing is refused whose right certainly held at that node.
	ruleRightIsGranted = "A-RightIsGranted"
)

// What the rightsClient has to meet now and then.
const (
	rightGranted  = "campaign: a request is granted by an ACL"
	rightRevoked  = "campaign: a request is refused whose right was revoked"
	rightChanging = "campaign: a request is answered while its right changes"
)

// right is one ACL of the user's.
type right struct {
	resource   kmsg.ACLResourceType
	pattern    kmsg.ACLResourcePatternType
	name       string
	operation  kmsg.ACLOperation
	permission kmsg.ACLPermissionType
}

// permits decides about the guarded topic or group. It shares no code with the broker's authorizer.
func permits(rights []right, operation kmsg.ACLOperation, resource kmsg.ACLResourceType) bool {
	allowed := false
	for _, e := range rights {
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

// rightsHistory is what the ACLs of one user have been, and how far each node certainly has come.
type rightsHistory struct {
	// versions are all committed, except that the last may be under way.
	versions [][]right
	// applied is the last version whose change a node has acknowledged itself.
	applied map[*node]int
	// lives has, for each committed version from 1 on, the processes that the nodes had at that time.
	lives []map[*node]int
}

func newRightsHistory() rightsHistory {
	return rightsHistory{versions: [][]right{nil}, applied: map[*node]int{}}
}

func (h *rightsHistory) latest() []right { return h.versions[len(h.versions)-1] }

func (h *rightsHistory) propose(next []right) { h.versions = append(h.versions, next) }

func (h *rightsHistory) appliedAt(n *node) { h.applied[n] = len(h.versions) - 1 }

func (h *rightsHistory) committed(nodes []*node) {
	lives := map[*node]int{}
	for _, n := range nodes {
		lives[n] = n.Incarnations()
	}
	h.lives = append(h.lives, lives)
}

// possible are the versions that a process of a node may decide by: none older than what the node
// has acknowledged, or than what was committed before the process began.
func (h *rightsHistory) possible(n *node, life int) [][]right {
	oldest := h.applied[n]
	for oldest < len(h.lives) && h.lives[oldest][n] < life {
		oldest++
	}
	return h.versions[oldest:]
}

// judge holds one decision of a broker against the ACLs that it may have had.
func (q *rightsQuestion) judge(operation kmsg.ACLOperation, resource kmsg.ACLResourceType,
	refused bool) {
	allows := func(rights []right) bool { return permits(rights, operation, resource) }
	mayAllow := slices.ContainsFunc(q.possible, allows)
	mayDeny := slices.ContainsFunc(q.possible, func(rights []right) bool { return !allows(rights) })
	const text = "%s: %s has %s %v on the %v to %s, whose ACLs are %+v"
	switch user := restrictedUser(q.user); {
	case !refused && !mayAllow:
		q.complainOfLoss(text, ruleGrantedByRight, q.at.Name(), "granted", operation, resource, user,
			q.history.latest())
	case refused && !mayDeny:
		q.complainOfLoss(text, ruleRightIsGranted, q.at.Name(), "refused", operation, resource, user,
			q.history.latest())
	}
	if refused {
		q.refused[q.serial] = true
	}
	sometimes := q.world.Trace.Sometimes
	sometimes(rightGranted, !refused)
	sometimes(rightRevoked, !mayAllow && slices.ContainsFunc(q.history.versions, allows))
	sometimes(rightChanging, mayAllow && mayDeny)
}

// lookForEffects searches the topic's setting, the group's offset and the records for refusals.
func (c *rightsClient) lookForEffects(t *task.Task) {
	for _, n := range c.run.cluster.nodes {
		for _, shard := range n.Shards() {
			text, _ := shard.Metadata().Config(image.TopicResource(guarded)).Get(guardedSetting)
			if value, _ := strconv.ParseInt(text, 10, 64); c.refused[value-guardedSettingBase] {
				c.complain("%s: %s=%s was refused, and is set", ruleRefusedHasNoEffect, guardedSetting, text)
			}
		}
	}
	if conn := c.client.Coordinator(t, guarded, 3); conn != nil {
		_, response := conn.Call(t, &kmsg.OffsetFetchRequest{Version: 7, Group: guarded})
		conn.Close()
		if r, ok := response.(*kmsg.OffsetFetchResponse); ok && len(r.Topics) > 0 {
			if offset := r.Topics[0].Partitions[0].Offset; c.refused[offset] {
				c.complain("%s: offset %d was refused, and is committed", ruleRefusedHasNoEffect, offset)
			}
		}
	}
	_, response := c.callLeader(t, kafka.TopicPartition{Topic: c.topic}, c.fetchRequest(12, c.readTo))
	r, ok := response.(*kmsg.FetchResponse)
	if !ok || len(r.Topics) == 0 {
		return
	}
	fetched, err := c.run.reader.ReadAll(r.Topics[0].Partitions[0].RecordBatches)
	if err != nil {
		c.complain("the records of %s: %v", guarded, err)
	}
	for _, one := range fetched.Records {
		if c.refusedRecords[one.Hash] {
			c.complain("%s: the record at offset %d was refused", ruleRefusedHasNoEffect, one.Offset)
		}
	}
	c.readTo = fetched.Next(c.readTo)
}
