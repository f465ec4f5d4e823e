package healer

import (
	"fmt"
	"slices"
	"time"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

const (
	// partitionsPerInterval stretches the time between routine plans in a large cluster.
	partitionsPerInterval = 10_000
	// planIntervalsMax limits how long a plan is executed while the sizes drift.
	planIntervalsMax = 120
)

// plan is the result of a Job. It is executed to its end unless its basis changes, because planning
// after each move would be expensive, and would stop at the edge of every tolerance.
type plan struct {
	basis string
	scope placement.Scope
	at    kafka.Instant
	// replacements and others are the waiting moves, in order of priority.
	replacements, others []*intent
	// deferred is set if rack repairs and balancing wait for an operator's reassignments. held is set
	// if the moves wait for an imbalance to last.
	deferred, held bool
	// onlyBytes is set if the most important reason is placement.ForBytes.
	onlyBytes bool
	// wasUsed is set once a move has left the plan, or any move has ended.
	wasUsed bool
	// returnsIn is how long the last returns must wait for their brokers to be trusted.
	returnsIn time.Duration

	brokers  []placement.BrokerChange
	blocked  []*blocked
	fullDirs []healing.Obstacle
	// unfilled has the empty brokers that balancing cannot use.
	unfilled []kafka.BrokerID
	// cancelled has the partitions with that mark.
	cancelled []kafka.TopicPartition
	// settled has the partitions whose debts are obsolete.
	settled []kafka.TopicPartition
	// unavailable has the unregistered brokers and unavailable directories that have replicas.
	unavailable []ledger.Place
}

// intent is the planned assignment of a partition, which may take several moves.
type intent struct {
	partition kafka.TopicPartition
	// from has the replicas after the moves so far.
	from, to []kafka.BrokerID
	// dirs has, for each of to, the directory that has yet to receive the replica, or zero.
	dirs   []record.UUID
	reason placement.Reason
	bytes  int64
	inSync int
}

// moves returns the number of replicas that have yet to move.
func (in *intent) moves() (count int) {
	for i, id := range in.to {
		if !slices.Contains(in.from, id) || in.dirs[i].IsAssigned() {
			count++
		}
	}
	return count
}

func (p *plan) add(in *intent) {
	if in.reason == placement.ForReplication {
		p.replacements = append(p.replacements, in)
	} else {
		p.others = append(p.others, in)
	}
}

// postpone leaves a topic's replacements to the next plan. Other moves wait for that in any case.
func (p *plan) postpone(topic kafka.TopicID) {
	p.replacements = slices.DeleteFunc(p.replacements,
		func(in *intent) bool { return in.partition.Topic == topic })
}

func (p *plan) size() int { return len(p.replacements) + len(p.others) }

func (p *plan) hasWork() bool { return p.size() > 0 && !p.held }

// NextJob returns the job for a new plan, or nil if none is due. img is the latest metadata.
// replicasMax returns a placement.Broker.ReplicasMax.
func (h *Healer) NextJob(img *image.Image, replicasMax func(kafka.BrokerID) int) *Job {
	if h.Mode == healingconfig.Off {
		h.plan = nil
		h.began = h.Now // the brokers do not report
		return nil
	}
	if h.isStarting() || (h.plan != nil && !h.isPlanDue()) {
		return nil
	}
	return h.newJob(img, replicasMax)
}

func (h *Healer) isPlanDue() bool {
	period := h.Interval * time.Duration(1+h.Image.PartitionCount()/partitionsPerInterval)
	age := h.Now.Since(h.plan.at)
	switch {
	case h.isPlanOutdated():
		return age >= period/10
	case h.mayMove() && h.plan.hasWork():
		return age >= planIntervalsMax*h.Interval
	}
	// Let the reports catch up with the last move.
	last := len(h.arrived) - 1
	return age >= period && (last < 0 || h.Now.Since(h.arrived[last].endedAt) >= 2*h.Interval)
}

// Adopt replaces the plan with that of a finished job.
func (h *Healer) Adopt(j *Job, now kafka.Instant) {
	wasBusy := h.mayMove() && h.plan.hasWork()
	h.plan = j.plan
	h.plan.at = now
	if h.plan.size()+len(h.moves)+len(h.backoffs) == 0 {
		h.failing = nil
	}
	// Retention and compaction make sizes rise and fall, and moves must not chase them.
	if !h.plan.onlyBytes || wasBusy {
		h.unevenSince = kafka.Never
		return
	}
	h.unevenSince = min(h.unevenSince, now)
	h.plan.held = now.Since(h.unevenSince) < h.delay
}

// scope returns the goals that a plan may pursue now.
func (h *Healer) scope() placement.Scope {
	switch {
	case h.timeToSettle() > 0, !h.hasAllReports() && len(h.unsupported) == 0:
		return placement.Relieve
	case h.effectiveMode() == healingconfig.Repair:
		return placement.Repair
	}
	return placement.Balance
}

func (h *Healer) isPlanOutdated() bool { return h.plan.basis != h.basis() }

// basis describes everything that a plan depends on, except for partitions and exact sizes.
func (h *Healer) basis() string {
	text := fmt.Append(nil, h.revision, h.scope(), h.executes(), h.isPaused(), h.highPercent,
		h.lowPercent, h.excludedTopics)
	for _, b := range h.brokers {
		text = fmt.Append(text, "\n", b.ID, b.Epoch, b.Active(), b.isFresh, h.roleOf(b.ID),
			len(b.LogDirs), b.impaired)
		for _, d := range b.report.Dirs {
			text = fmt.Append(text, " ", b.receivesIn(d.ID), d.Exceeds(h.highPercent, 0))
		}
	}
	for _, a := range h.absences {
		if h.lost[a.Place] {
			text = fmt.Append(text, a.Place)
		}
	}
	return string(text)
}

// unfinishedRelief returns the directories that waiting moves would relieve.
func (h *Healer) unfinishedRelief() map[ledger.Place]bool {
	places := map[ledger.Place]bool{}
	if !h.mayMove() {
		return places
	}
	for _, in := range h.plan.others {
		if in.reason != placement.ForDisk {
			continue
		}
		if p := h.Image.Partition(in.partition); p != nil && in.moves() > 0 {
			source := h.nextMove(in, p).Source
			dir := h.reportOf(source).dir(p.Directory(source))
			places[ledger.Place{Broker: source, Dir: dir.ID}] = true
		}
	}
	return places
}
