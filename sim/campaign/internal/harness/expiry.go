package harness

import (
	"math"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/exempt"
)

// A check accepts that state has expired only if its lifetime can have passed since its last use.
// One node may stamp the state and another one expire it, so the bound on its age is the distance
// from the earliest to the latest time that any node's clock has shown meanwhile.

// Clocks returns the earliest and the latest wall time of any node between two instants.
func (r *Run) Clocks(from, to kafka.Instant) (earliest, latest kafka.Timestamp) {
	earliest = math.MaxInt64
	// A broker that distrusts its clock continues from an earlier reading.
	usesPast := r.Cluster.Any(func(n *Node) bool { return n.HadClockError(0) })
	millis := func(at kafka.Instant) kafka.Timestamp {
		return kafka.Timestamp(at.Since(0).Milliseconds())
	}
	for _, n := range r.Cluster.All {
		jumps := n.Jumps()
		rounding := kafka.Timestamp(len(jumps) + 1)
		first := millis(from) - rounding
		last := millis(to) + rounding
		// Go back through the periods between the jumps, in which the clock has a constant offset.
		end := millis(r.World.Now())
		offset := n.Wall() - end
		for i := len(jumps) - 1; i >= -1; i-- {
			jump := sim.Jump{To: offset}
			if i >= 0 {
				jump = jumps[i]
			}
			start := jump.To - offset
			if start <= last && (end >= first || usesPast) {
				earliest = min(earliest, first+offset)
				latest = max(latest, last+offset)
			}
			end = start
			offset = jump.From - start
		}
	}
	return earliest, latest
}

// Lifetime returns the value of a node setting, or a lower one that a scenario has given a node.
func (r *Run) Lifetime(name string) time.Duration {
	lifetime := r.Shape.Lifetime(name)
	for _, n := range r.Cluster.All {
		if value, ok := config.StaticLayers(n.Static).Integer(name); ok {
			lifetime = min(lifetime, shape.LifetimeOf(name, value))
		}
	}
	return lifetime
}

// MayPass reports whether a lifetime can have passed between two instants.
func (r *Run) MayPass(lifetime time.Duration, from, to kafka.Instant) bool {
	earliest, latest := r.Clocks(from, to)
	return int64(latest-earliest) >= lifetime.Milliseconds()
}

// MayHaveExpired reports whether the lifetime that a node setting gives can have passed by now.
func (r *Run) MayHaveExpired(name string, used kafka.Instant) bool {
	return r.MayPass(r.Lifetime(name), used, r.World.Now())
}

// Exemption from G-NoEarlyExpiry: An offset may be gone once offsets.retention.minutes can have
// passed since its commit, unless a member has subscribed to its topic throughout.
var expiredOffset = exempt.New("expired-offset")

// OffsetMayExpire reports whether an offset that was committed at one event can be gone at another.
func (r *Run) OffsetMayExpire(committed, by check.Event) bool {
	isDue := r.MayPass(r.Lifetime(config.OffsetsRetentionMinutes), r.Recorder.TimeOf(committed),
		r.Recorder.TimeOf(by))
	return expiredOffset.Excuses(r.World, isDue)
}

// Exemption from C-TombstoneGrace: A tombstone may be gone once its topic's delete.retention.ms can
// have passed since it was sent.
var expiredTombstone = exempt.New("expired-tombstone")

// tombstoneMayExpire implements check.History.TombstoneMayExpire.
func (r *Run) tombstoneMayExpire(p *check.Produce, by check.Event) bool {
	own := r.Shape.SettingsOf(r.Ledger.ByID[p.Partition.Topic].Name)
	lifetime := r.Shape.Lifetime(config.DeleteRetentionMs, own...)
	isDue := r.MayPass(lifetime, r.Recorder.TimeOf(p.Call), r.Recorder.TimeOf(by))
	return expiredTombstone.Excuses(r.World, isDue)
}

// TimestampLagMax is how far the timestamps of the producers' records lie in the past.
const TimestampLagMax = 50

// Exemption from no-duplicates: A leader may have expired a producer once
// producer.id.expiration.ms has passed since the timestamp of its last batch.
var expiredProducer = exempt.New("expired-producer")

// ProducerMayExpire reports whether a producer whose last batch is p or a later one can have
// expired by an event. A lifetime that the user has fixed excuses nothing, so that the run shows
// what it does to producers.
func (r *Run) ProducerMayExpire(p *Produced, by check.Event) bool {
	earliest, latest := r.Clocks(r.Recorder.TimeOf(p.Call), r.Recorder.TimeOf(by))
	return r.excusesProducerAge(latest - min(earliest, p.Timestamp-TimestampLagMax))
}

// ProducerMayExpireSince is like ProducerMayExpire, for the batches from an instant until now.
func (r *Run) ProducerMayExpireSince(from kafka.Instant) bool {
	earliest, latest := r.Clocks(from, r.World.Now())
	return r.excusesProducerAge(latest - earliest + TimestampLagMax)
}

func (r *Run) excusesProducerAge(age kafka.Timestamp) bool {
	isLifetime := func(e config.Entry) bool { return e.Name == config.ProducerIDExpirationMs }
	if slices.ContainsFunc(r.Shape.Fixed, isLifetime) {
		return false
	}
	isDue := int64(age) >= r.Lifetime(config.ProducerIDExpirationMs).Milliseconds()
	return expiredProducer.Excuses(r.World, isDue)
}

// napper makes an actor idle from time to time during the faults, so that its state expires.
type napper struct {
	lifetime time.Duration
	draw     chance.Stream
	// next is when the next nap begins, or 0.
	next kafka.Instant
}

// Outlive makes the actor idle for about the lifetime that a node setting gives, if that is short.
func (a *Actor) Outlive(name string) {
	if s := a.Run.Shape; s.IsShort(name) {
		a.naps = &napper{lifetime: s.Lifetime(name), draw: chance.New(s.Seed, "naps of "+a.Name)}
	}
}

// sweepDelay is a usual delay until a periodic job finds expired state.
const sweepDelay = 500 * time.Millisecond

// nap sleeps if a nap is due. Some naps end before the lifetime does.
func (a *Actor) nap(t *task.Task) {
	n := a.naps
	if n == nil || t.Now() < n.next {
		return
	}
	if n.next > 0 {
		until := t.Now().Plus(n.draw.Between(n.lifetime/2, n.lifetime+sweepDelay))
		for t.Now() < until && a.Run.InFaultPhase() {
			t.Sleep(min(until.Since(t.Now()), paceInterval))
		}
	}
	n.next = t.Now().Plus(n.draw.Between(0, 4*(n.lifetime+sweepDelay)))
}
