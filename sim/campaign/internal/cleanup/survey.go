package cleanup

import (
	"fmt"
	"time"

	"odradek/broker"
	"odradek/controller"
	"odradek/core/metadata/image"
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

// The rules; see docs/reference/simulation-rules.md.
const (
	ruleFiles        = "CL-Files"
	ruleRecords      = "CL-Records"
	ruleTransactions = "CL-Transactions"
	ruleGroups       = "CL-Groups"
	ruleMetadata     = "CL-Metadata"
	ruleResources    = "CL-Resources"
)

// leftover is something that a node must eventually remove.
type leftover struct {
	node       *harness.Node
	process    int
	rule, what string
	// scheduled is set for a file whose removal waits for file.delete.delay.ms.
	scheduled bool
}

func (l leftover) same(other leftover) bool {
	return l.node == other.node && l.process == other.process && l.what == other.what
}

func (l leftover) report(after time.Duration) {
	l.node.Violation(l.rule, "Everything that should expire or be deleted eventually is.",
		"after %v without faults, %s still has %s", after.Round(time.Second), l.node.Name(), l.what)
}

// survey collects the leftovers of one node.
type survey struct {
	*harness.Node
	checker *Checker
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
func (c *Checker) takeSurvey(at stage) (found []leftover) {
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
