package migrate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/core/metadata/config"
)

// findingStatus is the severity of a finding.
type findingStatus string

// The statuses, from least to most severe.
const (
	statusOK findingStatus = "ok"
	// statusNote is a difference that needs no action.
	statusNote findingStatus = "note"
	// statusWarning is downtime or a change of behaviour that the operator may accept.
	statusWarning findingStatus = "warning"
	// statusUnchecked is a check that could not run, and may hide a blocker.
	statusUnchecked findingStatus = "unchecked"
	statusBlocker   findingStatus = "blocker"
)

// finding is one result of a check.
type finding struct {
	Status findingStatus
	// Check is cluster, versions, availability, settings, security, topics, node or directories.
	Check           string
	Summary, Remedy string
}

// checkOptions selects what runChecks examines.
type checkOptions struct {
	// Connect returns a client whose first seed broker responds. runChecks closes it.
	Connect func(context.Context) (*kgo.Client, error)
	// Sources are the settings of the node to migrate. If nil, only the cluster is checked.
	Sources *config.Sources
	// Timeout limits each step.
	Timeout time.Duration
	// Progress receives the name of each step, and Explain formats the error of a request.
	Progress func(step string)
	Explain  func(error) string
}

// runChecks returns its findings, ordered from least to most severe.
func runChecks(ctx context.Context, o checkOptions) []finding {
	c := &checker{checkOptions: o}
	c.readCluster(ctx)
	return c.evaluate()
}

// checker holds the inputs and findings of the checks. cluster, static and node are each nil if
// they could not be read.
type checker struct {
	checkOptions
	cluster *cluster
	static  *config.Static
	node    *config.Node
	// rejected lists the settings in the node's properties file that are already reported as blockers.
	rejected []string
	findings []finding
}

func (c *checker) evaluate() []finding {
	if c.Sources != nil {
		c.loadSettings()
	} else {
		c.add(statusNote, "node", "no node's settings file, key stores or log directories were checked").
			fix("run the check on each node with --config")
	}
	if c.cluster != nil {
		c.checkVersions()
		c.checkHealth()
		c.checkAvailability()
		c.checkBrokerConfigs()
		c.checkTopicConfigs()
		c.checkACLs()
	}
	if c.node != nil && c.cluster != nil {
		c.keepSoleVoterQuorum()
		c.checkMembership()
		c.compareRunningSettings()
	}
	if c.node != nil {
		c.checkSecurity()
		c.checkDirectories()
	}
	order := []findingStatus{statusOK, statusNote, statusWarning, statusUnchecked, statusBlocker}
	slices.SortStableFunc(c.findings, func(a, b finding) int {
		return slices.Index(order, a.Status) - slices.Index(order, b.Status)
	})
	return c.findings
}

// add appends a finding. The result is valid until the next call.
func (c *checker) add(status findingStatus, check, format string, args ...any) *finding {
	c.findings = append(c.findings,
		finding{Status: status, Check: check, Summary: fmt.Sprintf(format, args...)})
	return &c.findings[len(c.findings)-1]
}

func (f *finding) fix(remedy string) { f.Remedy = remedy }

// grouped collects the brokers, topics or partitions that share a finding.
type grouped map[finding][]string

func (g grouped) add(f finding, name string) {
	if f.Status != "" {
		g[f] = append(g[f], name)
	}
}

// addGrouped reports each finding once, prefixed with the names that it applies to.
func (c *checker) addGrouped(check, noun string, g grouped) {
	bySummary := func(a, b finding) int { return strings.Compare(a.Summary, b.Summary) }
	for _, f := range slices.SortedFunc(maps.Keys(g), bySummary) {
		label := noun
		if len(g[f]) > 1 {
			label += "s"
		}
		c.add(f.Status, check, "%s %s: %s", label, admin.Abbreviate(g[f]), f.Summary).fix(f.Remedy)
	}
}
