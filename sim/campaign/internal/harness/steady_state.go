package harness

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/chance"
)

// Clients retry, so the history checks cannot detect a broker that responds late or with a
// retriable error. So the harness fails the run if either happens during a steady period. A period
// is steady if no fault is active and the layout (the broker processes, leaders and ISRs) has not
// changed for a while.
const (
	// LatencyMax is how long a response may take beyond the wait that its request specifies.
	LatencyMax = 200 * time.Millisecond
	// settlesWithin is how long a cluster's layout must be unchanged before a steady period begins.
	settlesWithin = 300 * time.Millisecond
	// faultLinger is how long retransmissions and pending connection attempts between nodes can
	// outlast the faults. Meanwhile clients pause for lingerPause between operations.
	faultLinger = 2500 * time.Millisecond
	lingerPause = 200 * time.Millisecond
	// layoutInterval is how often the layout is sampled.
	layoutInterval = 50 * time.Millisecond
	// In one out of calmTrafficOneIn cluster runs, clients continue for calmTrafficTime in a steady
	// period. Some runs have such short timeouts that the ISRs never settle, so a run waits at most
	// calmWaitMax for that period to begin.
	calmTrafficOneIn = 4
	calmTrafficTime  = 700 * time.Millisecond
	calmWaitMax      = 3 * time.Second
)

// steadyWatch tracks steady periods while no faults are injected.
type steadyWatch struct {
	// layout is the last sample of Run.layout. since is the time at which the sample last changed.
	layout uint64
	since  kafka.Instant
	// earliest is the earliest start of a steady period in a cluster; see faultLinger.
	earliest kafka.Instant
	// adminPaused keeps the admin from changing the layout.
	adminPaused bool
}

// WatchSteady enables the checks of steady periods until stop is called.
func (r *Run) WatchSteady() (stop func()) {
	watch := &steadyWatch{}
	r.steady = watch
	var sample func()
	sample = func() {
		if r.steady == watch {
			r.steadySince()
			r.World.RunAt(r.World.Now().Plus(layoutInterval), sample)
		}
	}
	sample()
	return func() { r.steady = nil }
}

// steadySince samples the layout and returns the start of the steady period, possibly in the
// future.
func (r *Run) steadySince() kafka.Instant {
	watch := r.steady
	if watch == nil {
		return kafka.Never
	}
	if now := r.layout(); now != watch.layout {
		watch.layout, watch.since = now, r.World.Now()
	}
	switch {
	case watch.layout == 0:
		return kafka.Never
	case r.Shape.Nodes > 1:
		return max(watch.earliest, watch.since.Plus(settlesWithin))
	}
	return watch.since
}

// SteadyFor reports whether the current steady period has lasted at least d.
func (r *Run) SteadyFor(d time.Duration) bool { return r.steadySince() <= r.World.Now().Plus(-d) }

// layout returns a digest of the processes, leaders and ISRs, or 0 unless all nodes are healthy and
// agree on them.
func (r *Run) layout() uint64 {
	if r.Corruption.Pending() {
		return 0 // a corrupt batch is a fault until it is repaired
	}
	digest := uint64(1)
	for _, n := range r.Cluster.All {
		if len(n.Shards()) == 0 || n.WasStopped(n.Incarnations()) ||
			n.HasFailedLogDir() || n.slowUntil() > r.World.Now() {
			return 0
		}
		digest = chance.Combine(digest, uint64(n.Incarnations()))
	}
	if r.Shape.Nodes < 2 {
		return digest
	}
	leader, newest := r.QuorumLeader(), r.NewestImage()
	if leader == nil || r.Unregistered() != nil || r.metadataBlocker(newest) != (Blocker{}) {
		return 0
	}
	epochs := partitionEpochs(newest)
	for _, n := range r.Cluster.All {
		for _, shard := range n.Shards() {
			if n.Quorum().Leader() != leader.ID || partitionEpochs(shard.Metadata()) != epochs {
				return 0
			}
		}
	}
	return chance.Combine(chance.Combine(digest, epochs), uint64(leader.Quorum().Epoch()))
}

func partitionEpochs(metadata *image.Image) (digest uint64) {
	for topic := range metadata.Topics() {
		digest = chance.Combine(digest, chance.Text(string(topic.ID[:])))
		for _, p := range topic.Partitions() {
			digest = chance.Combine(digest, uint64(p.PartitionEpoch))
		}
	}
	return digest
}

// awaitSteady waits for a steady period and reports whether one has begun.
func (r *Run) awaitSteady() bool {
	until := r.World.Now().Plus(calmWaitMax)
	for !r.SteadyFor(0) && r.World.Now() < until && r.World.Failure() == nil {
		r.World.RunFor(layoutInterval)
	}
	return r.SteadyFor(0)
}

// RunHealed lets the clients continue after the faults have ended.
func (r *Run) RunHealed() {
	draw := chance.New(r.Shape.Seed, "calm traffic")
	if r.Shape.Nodes > 1 && (!r.pace.active || !draw.OneIn(calmTrafficOneIn)) {
		r.World.RunFor(SettleTime)
		return
	}
	defer r.WatchSteady()()
	if r.Shape.Nodes < 2 {
		r.World.RunFor(SettleTime)
		return
	}
	r.steady.adminPaused, r.steady.earliest = true, r.World.Now().Plus(faultLinger)
	// Reset half-open connections between nodes, which would otherwise act as a fault until they time
	// out.
	r.World.ResetSilentConnections()
	if r.awaitSteady() {
		r.Sometimes("campaign: clients use a calm cluster", true)
		r.World.RunFor(calmTrafficTime)
	}
}

// WatchesSteady reports whether steady periods are being tracked.
func (r *Run) WatchesSteady() bool { return r.steady != nil }

// LayoutFrozen reports whether clients must leave topics, leaders and replicas as they are.
func (r *Run) LayoutFrozen() bool { return r.steady != nil && r.steady.adminPaused }
