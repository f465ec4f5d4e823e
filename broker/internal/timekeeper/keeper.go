package timekeeper

import (
	"time"

	"odradek/broker/internal/dial"
	"odradek/controller/quorum"
	"odradek/core/kafka"
	"odradek/core/protocol/walltime"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/storage"
)

const (
	// checkInterval is the time between checks, and retryInterval that while a clock is unconfirmed.
	checkInterval = time.Second
	retryInterval = 250 * time.Millisecond
	// trustedInterval is the time between checks while the clock is trusted and does not step.
	trustedInterval = 5 * time.Second
)

// Keeper maintains the shard's Context.Clock.
type Keeper struct {
	*shard.Context
	shards shard.Siblings[*Keeper]
	// lag is how far this shard's monotonic clock is behind that of shard 0, if hasLag is set.
	lag    time.Duration
	hasLag bool

	// The other fields are used only on shard 0.
	store  *storage.Store
	dialer *dial.Dialer
	// quorum is nil on a standalone node.
	quorum    *quorum.Quorum
	arbiter   *walltime.Arbiter
	witnesses []*witness
	reports   []brokerReport
	responded task.Signal
	// publishing marks the shards to which a verdict is on its way. version counts the verdicts.
	publishing []bool
	version    int
	file       fileState
	log        logState
	steps      int64
}

// New returns the Keeper of a shard, and suspends deletion until its first verdict.
func New(ctx *shard.Context, store *storage.Store, dialer *dial.Dialer) *Keeper {
	k := &Keeper{Context: ctx, store: store, dialer: dialer,
		arbiter:    walltime.NewArbiter(0, walltime.NoSource),
		publishing: make([]bool, ctx.World.Shards.Count())}
	k.shards = shard.Register(ctx, k)
	k.Clock.Verdict = k.arbiter.Verdict()
	return k
}

// InferFrom takes the time of the last metadata record as the baseline, if Restore has found none.
func (k *Keeper) InferFrom(timestamp kafka.Timestamp) {
	if k.arbiter.Source() == walltime.NoSource && timestamp > 0 {
		k.arbiter = walltime.NewArbiter(k.Clock.OriginOf(timestamp), walltime.Inferred)
		k.publish()
	}
}

// Start checks the clock, and then continues to do so in the background. Call it on shard 0 before
// the broker is unfenced, because it may wait for other nodes. q is nil on a standalone node.
func (k *Keeper) Start(t *task.Task, q *quorum.Quorum) {
	k.quorum = q
	k.check(t)
	k.shards.OnAll(t, publishTask, k.update())
	k.World.Loop.Spawn("check the clock", k.run)
}

func (k *Keeper) run(t *task.Task) {
	for checked := t.Now(); ; {
		interval := checkInterval
		if k.Clock.Status() == walltime.Unconfirmed {
			interval = retryInterval
		}
		t.Sleep(interval)
		if k.Stopping {
			return
		}
		if !k.Clock.IsTrusted() || t.Now().Since(checked) >= trustedInterval {
			k.check(t)
			checked = t.Now()
		}
	}
}

func (k *Keeper) check(t *task.Task) {
	k.chooseWitnesses()
	poll := k.poll(t)
	k.chooseWitnesses()
	if len(k.witnesses) > poll.Requests { // brokers stand in for voters that have sent no clock
		poll = k.poll(t)
	}
	k.addReports(&poll)
	source := k.arbiter.Source()
	change := k.arbiter.Check(t.Now(), k.Clock.System(), &poll, k.probation())
	k.Clock.Verdict = k.arbiter.Verdict()
	if change.Sponsor != nil {
		k.Clock.Gaps = change.Sponsor.Gaps
	}
	if change.StepMs != 0 {
		k.Clock.Gaps = k.Clock.Gaps.After(change.StepMs, k.Clock.Wall())
		k.reportStep(change.StepMs)
	}
	if change.StepMs != 0 || k.arbiter.Source() != source {
		k.file.dueAt = t.Now()
	}
	k.publish()
	k.reportStatus()
	k.reportDrift()
	k.saveIfDue()
}

func (k *Keeper) probation() time.Duration {
	configured := int(k.Node.ClockProbationMs)
	lowered := k.World.Limit("milliseconds of clock probation", 1, max(configured, 1))
	return kafka.Milliseconds(int64(min(lowered, configured)))
}

const publishTask = "publish the clock"

// publish passes the verdict to all shards. It does not wait, because a shard may be blocked.
func (k *Keeper) publish() {
	k.Clock.Verdict = k.arbiter.Verdict()
	k.version++
	for i := 1; i < len(k.publishing); i++ {
		if k.publishing[i] {
			continue
		}
		k.publishing[i] = true
		k.World.Loop.Spawn(publishTask, func(t *task.Task) {
			for sent := 0; sent != k.version; {
				sent = k.version
				k.shards.On(t, i, publishTask, k.update())
			}
			k.publishing[i] = false
		})
	}
}

// update returns a function that installs the current verdict on any shard.
func (k *Keeper) update() func(*task.Task, *Keeper) {
	verdict := k.arbiter.Verdict()
	gaps := k.Clock.Gaps
	sent := k.Clock.Now()
	return func(t *task.Task, other *Keeper) {
		// A delay makes the lag look smaller, so the largest sample is the best.
		if lag := time.Duration(sent - t.Now()); !other.hasLag || lag > other.lag {
			other.lag, other.hasLag = lag, true
		}
		other.Clock.Verdict = verdict.Rebased(other.lag)
		other.Clock.Gaps = gaps
	}
}
