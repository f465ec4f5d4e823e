package timekeeper

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/walltime"
	"odradek/core/stats"
)

const (
	// reminderInterval is the time between log messages about a clock that stays in doubt.
	reminderInterval = 10 * time.Minute
	// unconfirmedGrace is how long a clock may be unconfirmed before that is reported. The nodes of
	// a cluster start at different times.
	unconfirmedGrace = 10 * time.Second
	// ordinaryDowntime covers a long weekend. A startup after it is no cause for a warning.
	ordinaryDowntime = 4 * 24 * time.Hour

	suspended = "; time-based deletion is suspended"
	remedy    = "synchronize the system clock, for example with NTP; no restart is needed"
)

type logState struct {
	// status and probationStart are those of the last check. dueAt is when to log them.
	status         walltime.Status
	probationStart kafka.Instant
	dueAt          kafka.Instant
	// warned is set if the last message has reported a suspension.
	warned bool
	// drifts is set from the warning about drift until the clocks match again.
	drifts bool
}

func (k *Keeper) reportStatus() {
	status := k.arbiter.Verdict().Status
	now := k.Clock.Now()
	if status != k.log.status || k.arbiter.ProbationStart() != k.log.probationStart {
		k.World.Trace.Event("clock status", status.String(), 0, 0)
		k.log.status = status
		k.log.probationStart = k.arbiter.ProbationStart()
		k.log.dueAt = now
		if status == walltime.Unconfirmed {
			k.log.dueAt = now.Plus(unconfirmedGrace)
		}
	}
	if now >= k.log.dueAt {
		k.logStatus(status)
		k.log.dueAt = now.Plus(reminderInterval)
		k.log.warned = status != walltime.Trusted
	}
}

// reportDrift warns once if another node's clock holds back expiry.
func (k *Keeper) reportDrift() {
	verdict := k.arbiter.Verdict()
	lead := duration(int64(k.Clock.System() - verdict.Earliest))
	isOtherEarlier := !verdict.Earliest.Matches(verdict.Baseline)
	switch {
	case verdict.Status != walltime.Trusted:
	case !k.log.drifts && isOtherEarlier && lead > walltime.Tolerance:
		k.log.drifts = true
		k.World.Log.Warn("the system clock is ahead of another node's; data expires by the earlier one",
			"offset", lead, "remedy", "on every node, "+remedy)
	case k.log.drifts && lead <= walltime.Tolerance/2:
		k.log.drifts = false
		k.World.Log.Info("the system clock matches the other nodes again")
	}
}

func (k *Keeper) logStatus(status walltime.Status) {
	log := k.World.Log
	offset := duration(k.arbiter.ErrorMs(k.Clock.System()))
	switch status {
	case walltime.Trusted:
		if k.log.warned {
			log.Info("the system clock is trusted; time-based deletion resumes")
		}
	case walltime.Unconfirmed:
		log.Warn("too few nodes have confirmed the system clock"+suspended,
			"remedy", "start a majority of the voters and check that this node can reach them")
	case walltime.Probation:
		left := k.probation() - k.Clock.Now().Since(k.arbiter.ProbationStart())
		report := log.Warn
		if k.arbiter.Source() != walltime.Observed && offset > 0 && offset <= ordinaryDowntime {
			report = log.Info
		}
		report("the node was off or asleep, or the system clock has jumped"+suspended,
			"offset", offset, "resumes_in", max(left, 0).Round(time.Second),
			"remedy", "none if the time is right; otherwise correct the clock or stop the node by then")
	case walltime.Disputed:
		log.Error("the clocks of the nodes disagree, and none has a majority"+suspended,
			"offset", offset, "remedy", "on every node, "+remedy)
	case walltime.Wrong:
		log.Error("the system clock disagrees with the other nodes"+suspended+
			", and the node gives up leadership", "offset", offset, "remedy", remedy)
	}
}

func (k *Keeper) reportStep(stepMs int64) {
	k.steps++
	k.World.Log.Info("accepted a step of the clock", "offset", duration(stepMs))
}

func duration(ms int64) time.Duration {
	if ms < 0 {
		return -duration(-ms)
	}
	return kafka.Milliseconds(ms).Round(time.Second)
}

// Conditions returns the clock's part of the node's health. Call it on shard 0.
func (k *Keeper) Conditions() (c dirstate.Conditions) {
	disagrees := k.Clock.Status().Disagrees()
	c.AddIf(dirstate.ClockDisagrees|dirstate.ClockFarOff, disagrees)
	c.AddIf(dirstate.ClockUnconfirmed, !disagrees && k.log.warned)
	return c
}

// DisagreeingVoters returns the voters that report a disagreement, including this node. Call it on
// shard 0 of a voter.
func (k *Keeper) DisagreeingVoters() (ids dirstate.WrongClocks) {
	if k.Clock.Status().Disagrees() {
		ids = append(ids, int32(k.Node.NodeID))
	}
	for _, w := range k.witnesses {
		if w.isVoter && w.disagrees {
			ids = append(ids, int32(w.id))
		}
	}
	return ids
}

// AddMetrics adds the shard's part of the metrics.
func (k *Keeper) AddMetrics(into *stats.Snapshot) {
	if k.Index() != 0 {
		return
	}
	status := k.Clock.Status()
	into.Add(stats.One(status != walltime.Trusted), "odradek_clock_deletion_suspended")
	into.Add(stats.One(status.Disagrees()), "odradek_clock_disagrees")
	into.Add(k.arbiter.ErrorMs(k.Clock.System())/1000, "odradek_clock_offset_seconds")
	into.Add(k.steps, "odradek_clock_steps_total")
}
