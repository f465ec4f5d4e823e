package engine

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"time"

	"odradek/client/manifest"
	"odradek/streams/internal/recovery"
	"odradek/streams/internal/topics"
)

const (
	// topicsIntervalMax is the longest time between checks for added partitions, recreated topics and
	// new matches of a pattern.
	topicsIntervalMax = 5 * time.Second
	// settleDelayMin is the time from a task's first start until the engine tries to record that its
	// partitions have committed offsets. The delay doubles with each attempt.
	settleDelayMin = 50 * time.Millisecond
	// emptyWaitMax bounds the wait for the sessions of crashed members to expire.
	emptyWaitMax = 2 * time.Minute
	// repairTimeouts is how many transaction timeouts the repair after a restore may take.
	repairTimeouts = 6
)

// deployment relates the engine to the application's manifest.
type deployment struct {
	log      manifest.Log
	manifest *manifest.Manifest // the revision that the layout was checked against
	logID    manifest.ID        // the topic of that revision
	mode     topics.Mode
	existing []string // see topics.Setup.Existing
	routed   []string // see topics.Setup.Routed
	// rollback is set if the instance was already superseded when it started. It deploys its topology
	// as soon as no member runs the latest one.
	rollback bool
	peers    *peers // of the current assignment, or nil
	deleted  int    // how many of the manifest's discarded topics this engine has deleted

	settleDelay time.Duration
	checkAt     time.Time
	unchecked   bool // the manifest has not been read since the last assignment
	stale       bool // the manifest or the topics have changed
}

// peers is what an assignment says about the versions of the group's members, including this one.
type peers struct {
	anyCurrent bool // at least one member runs the topology of the manifest's latest revision
	allCurrent bool // every member does
}

func (e *Engine) setup() topics.Setup {
	c, d := &e.config, &e.deployment
	d.log.Gateway, d.log.Application, d.log.Writer = e.gateway, c.Graph.Application, c.InstanceID
	return topics.Setup{Gateway: e.gateway, Graph: c.Graph, Logger: c.Logger,
		DeadLetterTopic: c.Policy.DeadLetterTopic, ReplicationFactor: c.ReplicationFactor,
		AtLeastOnce: c.AtLeastOnce, Log: &d.log, Mode: d.mode, Existing: &d.existing,
		Known: d.manifest, KnownLog: d.logID, Routed: d.routed,
		RepairTimeout: min(repairTimeouts*c.TransactionTimeout, transactionTimeoutMax),
		EmptyWait:     min(c.SessionTimeout*3/2, emptyWaitMax)}
}

// setUp prepares the topics while the engine has no layout.
func (e *Engine) setUp() error {
	set, err := e.setup().Run()
	if err != nil {
		return err
	}
	d, now := &e.deployment, e.gateway.Now()
	if d.mode == topics.Start && !set.Version.Current {
		d.rollback = true
		e.logger.Warn("a later version of the topology is running, so this instance runs only the " +
			"subtopologies that are unchanged; it rolls the application back once that version has stopped")
	}
	d.mode, d.manifest, d.stale = topics.Follow, d.log.Latest, false
	d.logID = d.log.ID
	e.config.Graph = set.Graph
	e.upstream = make([]upstreamCheck, len(e.config.Graph.Subtopologies))
	e.maintenanceAt = now.Add(e.config.MaintenanceInterval)
	return e.setLayout(set)
}

// onAssigned is called after each assignment has been applied.
func (e *Engine) onAssigned(p peers) {
	d := &e.deployment
	d.peers, d.unchecked, d.checkAt = &p, true, time.Time{}
}

// followManifest runs between transactions. It checks the manifest after each assignment, and the
// topics periodically.
func (e *Engine) followManifest() error {
	d, start := &e.deployment, e.gateway.Now()
	if start.Before(d.checkAt) {
		return nil
	}
	interval := min(e.config.MaintenanceInterval, topicsIntervalMax)
	if !d.manifest.Settled() {
		interval = min(interval, max(2*d.settleDelay, settleDelayMin))
		d.settleDelay, d.stale = interval, d.stale || !d.unchecked
	}
	err := e.checkTopics()
	// Slow checks take at most a quarter of the time.
	now := e.gateway.Now()
	d.checkAt = now.Add(max(interval, 3*now.Sub(start)))
	if err != nil {
		return err
	}
	return e.followPeers()
}

// checkTopics puts changes of the manifest and of the topics into effect.
func (e *Engine) checkTopics() error {
	d := &e.deployment
	if err := e.probe(); err != nil || !d.stale {
		return err
	}
	set, err := e.setup().Run()
	if err != nil {
		return err
	}
	old := e.layout.Set
	if name := old.Recreated(set); name != "" {
		return fmt.Errorf("%w: %q was recreated", errTopicsChanged, name)
	}
	for _, g := range e.globals {
		if name := g.spec.Changelog; set.Partitions[name] != old.Partitions[name] {
			return fmt.Errorf("%w: %q has new partitions", errTopicsChanged, name)
		}
	}
	d.manifest, d.stale = d.log.Latest, false
	old.History = set.History
	if maps.Equal(old.Partitions, set.Partitions) && reflect.DeepEqual(old.Version, set.Version) &&
		reflect.DeepEqual(old.Configs, set.Configs) {
		return nil
	}
	if old.Version.Current && !set.Version.Current {
		e.logger.Info("another topology has been deployed", "deployment", d.manifest.Deployment)
	}
	d.peers = nil
	return e.setLayout(set)
}

// probe sets deployment.stale if the topics have changed, or the manifest has while it is
// unchecked. It changes nothing else, so a task that is being prepared may call it.
func (e *Engine) probe() (err error) {
	d := &e.deployment
	if !d.stale {
		d.stale, err = e.setup().Changed(e.layout.Set)
	}
	if err == nil && !d.stale && d.unchecked {
		d.stale, err = e.setup().CheckConfigs(e.layout.Set)
	}
	if err == nil && !d.stale && d.unchecked {
		err = d.log.ReadAll(d.log.ID) // tasks look up their keys among the sightings
		d.stale = d.log.Latest != d.manifest
	}
	d.unchecked = d.unchecked && err != nil
	return err
}

// followPeers does what depends on the versions of the other members.
func (e *Engine) followPeers() error {
	d := &e.deployment
	switch d.rollback = d.rollback && !e.layout.Version.Current; {
	case d.peers == nil:
	case d.rollback && !d.peers.anyCurrent:
		d.mode, d.rollback, d.peers = topics.Deploy, false, nil
		if err := e.leaveGroup(); err != nil {
			return err
		}
		return fmt.Errorf("%w: rolling back to this instance's topology", errTopicsChanged)
	case d.peers.allCurrent && d.deleted != len(d.manifest.Discarded):
		var ids [][16]byte
		for _, b := range d.manifest.Discarded {
			ids = append(ids, b.ID)
		}
		d.deleted = len(ids)
		if err := e.gateway.DeleteTopics(ids); err != nil {
			e.logger.Warn("cannot delete the discarded topics; the next start retries", "error", err)
		}
	}
	return nil
}

// leaveGroup commits and leaves the group, so that an exclusive change can find it empty.
func (e *Engine) leaveGroup() error {
	if err := e.commit(); isFailure(err) {
		return err
	}
	g := &e.group
	g.rejoin, g.valid, g.join = true, false, nil
	g.member.Leave()
	return e.newMember()
}

func awaitsRestore(err error) bool {
	_, waits := errors.AsType[recovery.Wait](err)
	return waits
}

// withdraw stops all tasks and leaves the group, whose members would block a restore.
func (e *Engine) withdraw(cause error) error {
	e.logger.warnLimited("waiting outside the group", "reason", cause)
	e.abort()
	if e.layout != nil {
		if err := e.closeState(); err != nil {
			return err
		}
	}
	if e.group.joins == e.group.withdrawnAt {
		return nil
	}
	e.group.withdrawnAt = e.group.joins
	return e.leaveGroup()
}
