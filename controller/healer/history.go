package healer

import (
	"slices"
	"time"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

const (
	// recentMax limits the ended moves in a status.
	recentMax = 50
	// progressInterval is the time between the log messages about a running move.
	progressInterval = 30 * time.Second
	// massFailureGrace is how long too many brokers may be down before that is logged. It covers a
	// stop or start of the whole cluster.
	massFailureGrace = 30 * time.Second
)

// The outcomes of a move.
const (
	completed = "completed"
	cancelled = "cancelled"
)

// history is what the healer has done and logged.
type history struct {
	recent []healing.Move
	totals map[total]int64

	obstacles  []healing.Obstacle
	progressAt kafka.Instant
	paused     bool
	// noMassFailureAt is the last time at which enough brokers were up.
	noMassFailureAt kafka.Instant
	// proposed is the number of replacements that the mode kept from starting.
	proposed int
	// lost has the places whose loss has been logged.
	lost map[ledger.Place]bool
}

type total struct {
	reason  placement.Reason
	outcome string
}

func (h *Healer) recordStart(m healing.Move) {
	h.trace.Event("healing move started", m.Topic, int64(m.Partition), m.Bytes)
	h.log.Info("healing move started", attrsOf(m)...)
}

// recordEnd records a move as completed, or as cancelled if there is a cause.
func (h *Healer) recordEnd(m healing.Move, cause string) {
	h.trace.Event("healing move ended", m.Topic, int64(m.Partition), m.CopiedBytes)
	if cause == "" {
		m.Outcome = completed
		h.history.totals[total{m.Reason, completed}]++
		h.log.Info("healing move completed", attrsOf(m)...)
	} else {
		m.Outcome = cancelled + ": " + cause
		h.history.totals[total{m.Reason, cancelled}]++
		h.log.Info("healing move cancelled", append(attrsOf(m), "cause", cause)...)
	}
	older := h.history.recent[:min(len(h.history.recent), recentMax-1)]
	h.history.recent = slices.Insert(older, 0, m)
}

func attrsOf(m healing.Move) []any {
	return []any{"topic", m.Topic, "partition", m.Partition, "from", m.From, "to", m.To,
		"reason", string(m.Reason), "detail", m.Detail, "bytes", m.Bytes}
}

// logChanges logs what has changed since the previous step.
func (h *Healer) logChanges() {
	h.logLostBrokers()
	h.logObstacles()
	h.logProgress()
	paused := h.Now < h.pausedUntil
	if paused && !h.history.paused {
		h.log.Info("healing paused", "remaining", h.pausedUntil.Since(h.Now).Round(time.Second))
	} else if !paused && h.history.paused {
		h.log.Info("healing pause ended")
	}
	h.history.paused = paused

	proposed := 0
	if h.plan != nil && h.Mode == healingconfig.Plan {
		proposed = len(h.plan.replacements)
	}
	if proposed > h.history.proposed {
		h.log.Warn("lost replicas are not replaced in healing mode plan", "partitions", proposed,
			"remedy", "review `odradek cluster healing`, and run `odradek cluster healing mode repair`")
	}
	h.history.proposed = proposed
}

// logLostBrokers warns in every mode, because nothing else reports a broker that has shut down
// cleanly and never returns.
func (h *Healer) logLostBrokers() {
	for _, a := range h.absences {
		if h.lost[a.Place] && !h.history.lost[a.Place] && !isDir(a.Place) {
			h.log.Warn("broker has not returned", "broker", a.Broker, "for", a.Elapsed.Round(time.Second),
				"remedy", "start it, or drain and remove it")
		}
	}
	h.history.lost = h.lost
}

func (h *Healer) logObstacles() {
	before, now := h.history.obstacles, h.obstacles()
	if len(h.massFailure) == 0 {
		h.history.noMassFailureAt = h.Now
	} else if h.Now.Since(max(h.history.noMassFailureAt, h.began)) < massFailureGrace {
		return
	}
	logged := map[string]bool{}
	for _, o := range before {
		logged[o.Summary] = true
	}
	for _, o := range now {
		if !logged[o.Summary] {
			h.log.Warn("healing obstacle", "kind", string(o.Kind), "cause", o.Summary,
				"partitions", o.Partitions, "remedy", o.Remedy)
		}
	}
	for _, kind := range healing.ObstacleKinds() {
		if countKind(before, kind) > 0 && countKind(now, kind) == 0 {
			h.log.Info("healing obstacle ended", "kind", string(kind))
		}
	}
	h.history.obstacles = now
}

func countKind(obstacles []healing.Obstacle, kind healing.ObstacleKind) (count int64) {
	for i := range obstacles {
		if obstacles[i].Kind == kind {
			count++
		}
	}
	return count
}

func (h *Healer) logProgress() {
	if h.Now.Since(max(h.history.progressAt, h.began)) < progressInterval {
		return
	}
	h.history.progressAt = h.Now
	for _, m := range h.moves {
		h.log.Info("healing move in progress", append(attrsOf(m.describe()), "copied", m.copied)...)
	}
}
