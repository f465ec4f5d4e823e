package topics

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

const (
	// A change takes a moment to appear in every broker's metadata, so Run polls for it.
	visibilityChecksMax = 40
	visibilityInterval  = 25 * time.Millisecond
	// A conflict must be seen conflictChecks times, recheckInterval apart. The manifest, the topics
	// and the offsets come from different brokers, so another instance's change can look like one.
	conflictChecks  = 3
	recheckInterval = 250 * time.Millisecond
	// The pause after a lost append doubles this often, from visibilityInterval.
	backoffDoublingsMax = 7
)

// Mode says whether an instance may record its topology in the manifest.
type Mode int

const (
	// Start deploys the topology, unless that would undo the work of instances that are running.
	Start Mode = iota
	// Deploy always deploys the topology.
	Deploy
	// Follow only checks that the instance may continue.
	Follow
)

// Setup prepares the topics of a topology.
type Setup struct {
	Gateway           gateway.Gateway
	Graph             *graph.Graph
	DeadLetterTopic   string
	ReplicationFactor int16 // 0 derives the factor from the number of brokers
	AtLeastOnce       bool
	Logger            *slog.Logger

	// Log is kept between runs. After a successful run, Log.Latest describes the returned set.
	Log  *manifest.Log
	Mode Mode
	// Existing is kept between runs. The first one fills it with the topics that exist.
	Existing *[]string
	// EmptyWait is how long an exclusive change waits for the group's members to leave or expire.
	EmptyWait time.Duration
	// Known is the revision that the instance last ran with, or nil. KnownLog is the ID of its topic.
	Known    *manifest.Manifest
	KnownLog manifest.ID
	// Routed lists the topics chosen per record in which the engine has seen a loss or a restore.
	Routed []string
	// RepairTimeout is the timeout of the transaction that follows a restore.
	RepairTimeout time.Duration
}

// run is the state of one call of Setup.Run.
type run struct {
	Setup
	rounds, conflicts int
	lostAppends       int
	exclusiveSince    time.Time // zero until a change needs an empty group
	waiting           bool      // the wait for that has been logged
	empty             bool      // the group was empty at the start of this round
}

// Run brings the cluster and the manifest in line with the topology, and returns its topics. A
// missing source topic is a retriable error, and a change that would give wrong results wraps
// manifest.ErrIncompatible. Both are found before Run records or deletes anything, except for a
// timeout of the wait for an empty group, which may follow a recorded discard.
func (s Setup) Run() (*Set, error) {
	r := &run{Setup: s}
	for ; r.rounds < visibilityChecksMax; r.rounds++ {
		if set, err := r.round(); err != nil {
			return nil, err
		} else if set != nil {
			return set, r.loadConfigs(set)
		}
	}
	return nil, errors.New("changes of the application's topics have not reached all brokers yet")
}

// round observes the cluster and takes at most one action. It returns the set if none is needed.
func (r *run) round() (*Set, error) {
	if !r.exclusiveSince.IsZero() {
		members, err := r.Gateway.CountMembers(r.Graph.Application)
		if r.empty = members == 0; err != nil {
			return nil, err
		}
	}
	o, err := r.observe(r.conflicts > 0)
	if errors.Is(err, outdated{}) {
		return nil, r.Gateway.Sleep(visibilityInterval)
	}
	if err != nil {
		return nil, err
	}
	r.Graph = o.Graph
	plan := manifest.Reconcile(o.last, o.instance, o.Cluster)
	plan.Err = cmp.Or(o.foreign, plan.Err)
	switch {
	case o.err != nil:
		return nil, o.err
	case plan.Stale != "":
		return nil, r.Gateway.Sleep(visibilityInterval)
	case plan.Err != nil:
		if r.conflicts++; r.conflicts == conflictChecks {
			return nil, plan.Err
		}
		return nil, r.Gateway.Sleep(recheckInterval)
	case plan.Exclusive != "" && !r.empty:
		return nil, r.awaitEmpty(plan.Exclusive)
	}
	r.conflicts = 0
	if done, err := r.carryOut(o, plan); !done || err != nil {
		return nil, err
	}
	o.set.Version = versionOf(r.Graph, &o.instance.Topology, o.last)
	return o.set, nil
}

// carryOut takes the plan's next action, and reports whether there was none.
func (r *run) carryOut(o *observation, plan manifest.Plan) (done bool, err error) {
	if acted, err := r.provide(o.set, o.required); acted {
		return false, r.awaitVisible(err)
	}
	if plan.Changed {
		won, err := r.Log.Append(plan.Next)
		if won {
			r.report(o.last, plan)
		} else if err == nil {
			err = r.backOff()
		}
		return false, err
	}
	// The manifest now lists the discarded topics, so an earlier version that joins after this round
	// found the group empty stops before it uses their replacements.
	for _, s := range o.instance.Topology.States {
		id := o.set.IDs[s.Topic]
		if _, used := o.last.Topology.State(s.Topic); !used || !o.last.IsDiscarded(id) {
			continue
		} else if !r.empty {
			return false, r.awaitEmpty(fmt.Sprintf("%s is discarded", s))
		}
		r.Logger.Info("deleting a discarded topic", "topic", s.Topic)
		return false, r.awaitVisible(r.Gateway.DeleteTopics([][16]byte{id}))
	}
	if acted, err := r.growChangelogs(o.set, o.required); acted {
		return false, r.awaitVisible(err)
	}
	return true, nil
}

// backOff pauses after a lost append. The record of a loser defeats the other appends in flight,
// so many members that retried at once would all keep losing.
func (r *run) backOff() error {
	r.lostAppends++
	limit := visibilityInterval << min(r.lostAppends, backoffDoublingsMax)
	random := crc32.ChecksumIEEE(fmt.Append(nil, r.Log.Writer, r.Gateway.Now().UnixNano()))
	return r.Gateway.Sleep(time.Duration(random) % limit)
}

// awaitVisible gives the brokers time to learn of a change of topics, unless that has failed.
func (r *run) awaitVisible(err error) error {
	if err != nil {
		return err
	}
	return r.Gateway.Sleep(visibilityInterval)
}

// awaitEmpty is called in each round in which an exclusive change cannot proceed.
func (r *run) awaitEmpty(reason string) error {
	now := r.Gateway.Now()
	switch waited := now.Sub(r.exclusiveSince); {
	case r.exclusiveSince.IsZero():
		r.exclusiveSince = now
		return nil // the next round counts the members
	case waited > r.EmptyWait:
		return fmt.Errorf("%w of application %q: %s; this cannot be deployed by rolling restart, so "+
			"stop all running instances first", manifest.ErrIncompatible, r.Graph.Application, reason)
	case !r.waiting:
		r.waiting = true
		r.Logger.Info("waiting for the group's members to stop", "reason", reason, "timeout", r.EmptyWait)
	}
	r.rounds--
	return r.Gateway.Sleep(recheckInterval)
}

// report logs a revision that this instance has recorded.
func (r *run) report(last *manifest.Manifest, plan manifest.Plan) {
	if plan.Next.Deployment != last.Deployment {
		r.Logger.Info("recorded the topology", "deployment", plan.Next.Deployment)
	}
	for _, warning := range slices.Compact(plan.Warnings) {
		r.Logger.Warn("the deployment affects existing state", "effect", warning)
	}
}
