package checks

import (
	"fmt"
	"time"

	"odradek/broker"
	"odradek/controller"
	"odradek/core/metadata/image"
	"odradek/internal/testing/exempt"
	"odradek/sim/campaign/internal/harness"
)

// stage is how far a run has progressed. Each stage also forbids the leftovers of earlier ones.
type stage int

const (
	// idle: the faults have ended, and only group members and their like still send requests.
	idle stage = iota
	// departed: all clients have exited.
	departed
	// abandoned: the nodes have restarted, and the timeouts of all transactions have passed.
	abandoned
	// expired: all retention times have passed.
	expired
)

const (
	// Rule CL-Files: No directory of a deleted topic or removed replica remains. Neither does a
	// segment below the log start offset, an orphaned index or producer snapshot, a temporary file of
	// a log, or the journal of a former shard.
	ruleFiles = "CL-Files"
	// Rule CL-Records: No segment outlives retention.ms or retention.bytes, and no follower keeps
	// records that its leader has deleted. Expired producer state is removed, and logs that are due
	// are compacted.
	ruleRecords = "CL-Records"
	// Rule CL-Transactions: Decided transactions complete, open ones time out, and unused
	// transactional IDs expire.
	ruleTransactions = "CL-Transactions"
	// Rule CL-Groups: Departed members, empty groups and expired offsets are removed. So are the
	// offsets and share state of deleted topics and groups, and superseded share state records.
	ruleGroups = "CL-Groups"
	// Rule CL-Metadata: Replaced metadata snapshots and expired delegation tokens are removed.
	ruleMetadata = "CL-Metadata"
	// Rule CL-Resources: No descriptor of a deleted file stays open. Clients that have exited leave no
	// connection, share session, waiting request or record lock, and client.state.max.bytes counts
	// only state that exists.
	ruleResources = "CL-Resources"
)

// leftover is something that a node must eventually remove.
type leftover struct {
	node       *harness.Node
	process    int
	rule, what string
	// scheduled is set for a file whose removal waits for file.delete.delay.ms.
	scheduled bool
	// exemption is set if it may remain.
	exemption *exempt.Exemption
}

func (l leftover) same(other leftover) bool {
	return l.node == other.node && l.process == other.process && l.what == other.what
}

func (l leftover) mustGo() bool { return l.exemption == nil }

func (l leftover) report(after time.Duration) {
	if !l.mustGo() {
		l.exemption.Excuses(l.node.Run, true)
		return
	}
	l.node.Violation(l.rule, "Everything that should expire or be deleted eventually is.",
		"after %v without faults, %s still has %s", after.Round(time.Second), l.node.Name(), l.what)
}

// survey collects the leftovers of one node.
type survey struct {
	*harness.Node
	checker *Cleanup
	stage   stage
	shards  []*broker.Shard
	image   *image.Image
	// view resolves the node's settings.
	view controller.View
	// tasks caches the result of Stories.
	tasks []string
	found []leftover
}

// takeSurvey lists the leftovers of all nodes.
func (c *Cleanup) takeSurvey(at stage) (found []leftover) {
	for _, n := range c.run.Cluster.All {
		s := &survey{Node: n, checker: c, stage: at, shards: n.Shards()}
		if len(s.shards) > 0 {
			s.image = s.shards[0].Metadata()
			s.view = controller.View{Image: s.image, Static: n.Static}
			s.surveyDisks()
			s.surveyReplicas()
			s.surveyCoordinators()
			s.surveyTokens()
			s.surveyResources()
		} else if at > idle && !n.RefusesToStart() {
			s.add(ruleResources, "not completed its startup")
		}
		found = append(found, s.found...)
	}
	return found
}

func (s *survey) add(rule, format string, args ...any) {
	s.found = append(s.found, leftover{node: s.Node, process: s.Incarnations(), rule: rule,
		what: fmt.Sprintf(format, args...)})
}

// allow lets the last leftover remain, if it is within the bound of an exemption.
func (s *survey) allow(e *exempt.Exemption, withinBound bool) {
	if withinBound {
		s.found[len(s.found)-1].exemption = e
	}
}
