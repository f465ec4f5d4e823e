package migration

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/metadata/config"
	"odradek/internal/admin"
)

// Status is the severity of a finding.
type Status string

// The statuses, from least to most severe.
const (
	OK Status = "ok"
	// Note is a difference that needs no action.
	Note Status = "note"
	// Warning is downtime or a change of behaviour that the operator may accept.
	Warning Status = "warning"
	// Unchecked is a check that could not run, and may hide a blocker.
	Unchecked Status = "unchecked"
	Blocker   Status = "blocker"
)

// Finding is one result of a check.
type Finding struct {
	Status Status
	// Check is cluster, versions, availability, settings, security, topics, node or directories.
	Check           string
	Summary, Remedy string
}

// Options select what Check examines.
type Options struct {
	// Connect returns a client whose first seed broker responds. Check closes it.
	Connect func(context.Context) (*kgo.Client, error)
	// Sources are the settings of the node to migrate. If nil, only the cluster is checked.
	Sources *config.Sources
	// Timeout limits each step.
	Timeout time.Duration
	// Progress receives the name of each step, and Explain formats the error of a request.
	Progress func(step string)
	Explain  func(error) string
}

// Check returns its findings, ordered from least to most severe.
func Check(ctx context.Context, o Options) []Finding {
	c := &checker{Options: o}
	c.readCluster(ctx)
	return c.evaluate()
}

// checker holds the inputs and findings of the checks. cluster, static and node are each nil if
// they could not be read.
type checker struct {
	Options
	cluster *cluster
	static  *config.Static
	node    *config.Node
	// rejected lists the settings in the node's properties file that are already reported as blockers.
	rejected []string
	findings []Finding
}

func (c *checker) evaluate() []Finding {
	if c.Sources != nil {
		c.loadSettings()
	} else {
		c.add(Note, "node", "no node's settings file, key stores or log directories were checked").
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
	order := []Status{OK, Note, Warning, Unchecked, Blocker}
	slices.SortStableFunc(c.findings, func(a, b Finding) int {
		return slices.Index(order, a.Status) - slices.Index(order, b.Status)
	})
	return c.findings
}

// add appends a finding. The result is valid until the next call.
func (c *checker) add(status Status, check, format string, args ...any) *Finding {
	c.findings = append(c.findings,
		Finding{Status: status, Check: check, Summary: fmt.Sprintf(format, args...)})
	return &c.findings[len(c.findings)-1]
}

func (f *Finding) fix(remedy string) { f.Remedy = remedy }

// grouped collects the brokers, topics or partitions that share a finding.
type grouped map[Finding][]string

func (g grouped) add(f Finding, name string) {
	if f.Status != "" {
		g[f] = append(g[f], name)
	}
}

// addGrouped reports each finding once, prefixed with the names that it applies to.
func (c *checker) addGrouped(check, noun string, g grouped) {
	bySummary := func(a, b Finding) int { return strings.Compare(a.Summary, b.Summary) }
	for _, f := range slices.SortedFunc(maps.Keys(g), bySummary) {
		label := noun
		if len(g[f]) > 1 {
			label += "s"
		}
		c.add(f.Status, check, "%s %s: %s", label, admin.Abbreviate(g[f]), f.Summary).fix(f.Remedy)
	}
}
