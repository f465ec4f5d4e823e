package recovery

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/core/protocol/ancestry"
	"odradek/streams/internal/graph"
)

// Wait is a retriable error. The instance must stay outside its group until the cause is gone.
type Wait string

// Error implements error.
func (w Wait) Error() string { return string(w) }

// Check compares the parts of an application.
type Check struct {
	Gateway         gateway.Gateway
	Graph           *graph.Graph
	DeadLetterTopic string
	AtLeastOnce     bool
	Logger          *slog.Logger
	Timeout         time.Duration // of the transaction that repairs
	// Log is up to date, and its topic exists.
	Log *manifest.Log

	// Names lists the sorted topics of the application, which the maps describe.
	Names      []string
	Partitions graph.Partitions
	Ancestry   map[string]ancestry.Topic
	// Routed lists topics chosen per record. Run adds them, and those of the commits, to Ancestry.
	Routed []string
	// OffsetLosses are those of the partition that stores the group's offsets.
	OffsetLosses []ancestry.Loss
}

// comparison is the state of one call of Check.Run.
type comparison struct {
	*Check
	commits     []*commit
	inputs      []gateway.TopicPartition // of all commits
	offsets     []gateway.Offset         // of inputs
	allNames    []string                 // the topics of Ancestry
	generation  int64                    // of the cluster
	losses      []loss                   // unsettled, those of the offsets first
	topics      map[string]topic
	differences []difference
}

// Run binds the offsets and the manifest to the restored topics, unless that has been done, and
// reports whether it has changed either. It fails with a *manifest.IncidentError if the application
// cannot continue exactly once. Several instances may run it at once.
func (check *Check) Run() (changed bool, err error) {
	c := &comparison{Check: check, topics: map[string]topic{}}
	c.commits, c.inputs = c.listTasks()
	c.offsets, err = c.Gateway.PeekOffsets(c.Graph.Application, c.inputs)
	if err != nil {
		return false, err
	}
	if err := c.completeAncestry(); err != nil {
		return false, err
	}
	if c.losses, err = c.unsettledLosses(); err != nil {
		return false, err
	}
	outdated := c.isManifestOutdated()
	needsRepair := c.hasLostCommits()
	offsets := c.offsets
	for _, t := range c.commits {
		c.load(t, offsets)
		t.rewound = t.rewound || c.hasLostCommits()
		offsets = offsets[len(t.inputs):]
		needsRepair = needsRepair || t.restores > 0 || (outdated && !t.isComplete())
	}
	switch {
	case needsRepair:
		return true, c.recover()
	case outdated && c.Log.Latest != nil:
		_, err := c.Log.Append(c.rebound())
		return true, err
	}
	return len(c.losses) > 0, c.checkLosses()
}

func (c *comparison) recover() error {
	members, err := c.Gateway.CountMembers(c.Graph.Application)
	if err != nil {
		return err
	}
	if members > 0 {
		return Wait("data was restored, so all instances must leave the group before any continues")
	}
	if err := c.compare(); err != nil {
		return err
	}
	if err := c.checkUnchanged(); err != nil {
		return err
	}
	if err := c.stopOrRepair(); err != nil {
		return err
	}
	if len(c.differences) > 0 {
		c.Logger.Warn("continuing after a restore, with accepted differences", "differences", c.summary())
	} else {
		c.Logger.Info("continuing after a restore; the state, the offsets and the output agree")
	}
	return c.settleLosses()
}

// compare chooses where each task continues, and collects the differences. It writes nothing.
func (c *comparison) compare() error {
	for _, name := range c.allNames {
		if err := c.describe(name); err != nil {
			return err
		}
	}
	c.compareTopics(c.allNames)
	c.compareLosses()
	for _, t := range c.commits {
		if err := c.align(t); err != nil {
			return err
		}
		c.compareInputs(t)
		c.compareGlobals(t)
		c.checkVerifiable(t)
	}
	for _, name := range c.allNames {
		if err := c.compareOutput(name); err != nil {
			return err
		}
	}
	if c.AtLeastOnce && len(c.differences) > 0 {
		c.differ("", "with AtLeastOnce nothing is rolled back, so stores count repeated input again")
	}
	return nil
}

// checkUnchanged refreshes the log. It fails if another instance has committed or has settled a
// loss since the comparison began.
func (c *comparison) checkUnchanged() error {
	offsets, err := c.Gateway.FetchOffsets(c.Graph.Application, c.inputs)
	if err != nil {
		return err
	}
	if err := c.Log.Refresh(c.Log.ID); err != nil {
		return err
	}
	losses, err := c.unsettledLosses()
	if err != nil {
		return err
	}
	if !slices.Equal(offsets, c.offsets) || !slices.Equal(losses, c.losses) {
		return fmt.Errorf("another instance of %q has handled the restore", c.Graph.Application)
	}
	return nil
}
