package healer

import (
	"slices"
	"strconv"
	"strings"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/order"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/stats"
)

// plannedMax limits the waiting moves in a status.
const plannedMax = 200

// StartingStatus returns the status of a quorum leader whose controller is not active yet.
func StartingStatus(v controller.View) *healing.Status {
	return withPins(describeSettings(SettingsOf(v)), v.Image)
}

func describeSettings(settings Settings) *healing.Status {
	return &healing.Status{Mode: settings.Mode, ConfiguredMode: settings.Mode,
		State: healing.Starting, DelayMs: settings.delay.Milliseconds(),
		PauseMs: settings.pause.Milliseconds(), BytesPerSecond: settings.BytesPerSecond,
		ExcludedBrokers: settings.excludedBrokers, ExcludedTopics: settings.excludedTopics,
		DrainedBrokers: settings.drainedBrokers}
}

// Status describes the last step. The settings are those of v, so that a client sees its own
// change.
func (h *Healer) Status(v controller.View) *healing.Status {
	current := *h
	current.state = h.readState(v, h.voters)
	current.timeAbsences(h.state)
	status := current.status()
	status.GrowingCount = current.countGrowing()
	return withPins(status, v.Image)
}

// withPins adds the pinned partitions to a status. They exist in every mode.
func withPins(s *healing.Status, img *image.Image) *healing.Status {
	topics := ledger.Pinned.Topics(img)
	order.Sort(topics, func(a, b *image.Topic) int { return strings.Compare(a.Name, b.Name) })
	var pinned sample
	for _, topic := range topics {
		set := ledger.Pinned.Of(img, topic.ID)
		for p := range kafka.Partition(topic.PartitionCount()) {
			if set.Has(p) {
				pinned.add(topic.Name, p)
			}
		}
	}
	s.Pinned, s.PinnedCount = pinned.names, pinned.count
	return s
}

func (h *Healer) status() *healing.Status {
	s := describeSettings(h.Settings)
	s.Mode = h.effectiveMode()
	s.PauseMs = max(h.pausedUntil.Since(h.Now), 0).Milliseconds()
	s.Obstacles = h.obstacles()
	s.State = h.summary(len(s.Obstacles) > 0)
	s.Recent = slices.Clone(h.history.recent)
	for _, m := range h.moves {
		s.Running = append(s.Running, m.describe())
		s.RemainingBytes += m.bytes - m.copied
	}
	if h.Mode == healingconfig.Off {
		return s
	}
	s.SettleMs = h.timeToSettle().Milliseconds()
	s.Absences = h.describeAbsences()
	if h.plan != nil {
		h.describePlan(s)
	}
	return s
}

func (s *state) describeAbsences() (all []healing.Absence) {
	for _, a := range s.absences {
		if s.Image.ReplicaCount(a.Broker) == 0 {
			continue
		}
		entry := healing.Absence{Broker: a.Broker, RemainingMs: max(s.delay-a.Elapsed, 0).Milliseconds()}
		if isDir(a.Place) {
			entry.Dir = s.reportOf(a.Broker).dir(a.Dir).Path
		}
		all = append(all, entry)
	}
	return all
}

func (h *Healer) describePlan(s *healing.Status) {
	s.Brokers = h.plan.brokers
	s.PlannedCount = h.plan.size()
	s.SettleMs = max(s.SettleMs, (h.plan.returnsIn - h.Now.Since(h.plan.at)).Milliseconds())
	if h.plan.held {
		s.SettleMs = max(s.SettleMs, (h.delay - h.Now.Since(h.unevenSince)).Milliseconds())
	}
	for _, queue := range [][]*intent{h.plan.replacements, h.plan.others} {
		for _, in := range queue {
			s.RemainingBytes += in.bytes * int64(in.moves())
			if len(s.Planned) < plannedMax && h.Image.Partition(in.partition) != nil {
				s.Planned = append(s.Planned, h.describeIntent(in))
			}
		}
	}
}

// describeIntent describes the waiting moves of an existing partition.
func (h *Healer) describeIntent(in *intent) healing.Move {
	m := healing.Move{Topic: h.Image.TopicByID(in.partition.Topic).Name,
		Partition: int32(in.partition.Partition), From: in.from, To: in.to,
		Bytes:  in.bytes * int64(in.moves()),
		Reason: placement.ForLeaders, Detail: "evens out the leaders and their successors"}
	if in.moves() > 0 {
		next := h.nextMove(in, h.Image.Partition(in.partition))
		m.Reason, m.Detail = next.Reason, next.Detail
	}
	return m
}

// AddMetrics adds the metrics of the last step to a snapshot.
func (h *Healer) AddMetrics(into *stats.Snapshot) {
	s := h.status()
	for _, mode := range []string{healingconfig.Off, healingconfig.Plan, healingconfig.Repair,
		healingconfig.Balance} {
		into.Add(stats.One(mode == s.Mode), "odradek_healing_mode", "mode", mode)
	}
	for _, state := range healing.States() {
		into.Add(stats.One(state == s.State), "odradek_healing_state", "state", string(state))
	}
	for _, kind := range healing.ObstacleKinds() {
		into.Add(countKind(s.Obstacles, kind), "odradek_healing_obstacles", "kind", string(kind))
	}
	into.Add(int64(s.PlannedCount), "odradek_healing_planned_moves")
	into.Add(s.RemainingBytes, "odradek_healing_remaining_bytes")
	into.Add((s.PauseMs+999)/1000, "odradek_healing_pause_remaining_seconds")

	running := map[placement.Reason]int64{}
	for _, m := range s.Running {
		running[m.Reason]++
		into.Add(m.Bytes-m.CopiedBytes, "odradek_healing_move_remaining_bytes", "topic", m.Topic,
			"partition", strconv.Itoa(int(m.Partition)), "reason", string(m.Reason))
	}
	for _, reason := range placement.Reasons() {
		into.Add(running[reason], "odradek_healing_moves", "reason", string(reason))
		for _, outcome := range []string{completed, cancelled} {
			into.Add(h.history.totals[total{reason, outcome}], "odradek_healing_moves_total",
				"reason", string(reason), "outcome", outcome)
		}
	}
}
