package recovery

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"odradek/internal/client/gateway"
	"odradek/internal/client/manifest"
	"odradek/internal/protocol/ancestry"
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
}

// comparison is the state of one call of Check.Run.
type comparison struct {
	*Check
	commits     []*commit
	inputs      []gateway.TopicPartition // of all commits
	offsets     []gateway.Offset         // of inputs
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
	outdated := c.isManifestOutdated()
	needsRepair := false
	offsets := c.offsets
	for _, t := range c.commits {
		c.load(t, offsets)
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
	return false, c.checkLosses()
}

func (c *comparison) recover() error {
	members, err := c.Gateway.CountMembers(c.Graph.Application)
	if err != nil {
		return err
	}
	if members > 0 {
		return Wait("topics were restored, so all instances must leave the group before any continues")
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
	return nil
}

// compare chooses where each task continues, and collects the differences. It writes nothing.
func (c *comparison) compare() error {
	names := slices.Clone(c.Names)
	for _, t := range c.commits {
		for _, o := range t.facts.Outputs {
			names = append(names, o.Topic)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	for _, name := range names {
		// A former output may no longer be accessible. It then counts as missing.
		err := c.describe(name)
		if err != nil && (c.Partitions[name] > 0 || !errors.Is(err, gateway.ErrAuthorization)) {
			return err
		}
	}
	c.compareTopics(names)
	for _, t := range c.commits {
		if err := c.align(t); err != nil {
			return err
		}
		c.compareInputs(t)
		c.checkVerifiable(t)
	}
	for _, name := range names {
		if err := c.compareOutput(name); err != nil {
			return err
		}
	}
	return nil
}

// checkUnchanged fails if another instance has committed since the comparison began.
func (c *comparison) checkUnchanged() error {
	offsets, err := c.Gateway.FetchOffsets(c.Graph.Application, c.inputs)
	if err == nil && !slices.Equal(offsets, c.offsets) {
		return fmt.Errorf("another instance of %q has handled the restore", c.Graph.Application)
	}
	return err
}
