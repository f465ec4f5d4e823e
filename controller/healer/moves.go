package healer

import (
	"math"
	"slices"
	"time"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/order"
	"odradek/core/protocol/healing"
)

// move is an entry of the ledger, with the progress that this controller has seen.
type move struct {
	ledger.Move
	topic string
	to    []kafka.BrokerID
	// bytes is the size of the partition, and copied that of the new replica.
	bytes, copied int64
	// grewAt is when copied last changed, and gainedAt when the lag last fell below lagMin. Both
	// include the time for which the throttle may then hold the move back.
	grewAt, gainedAt kafka.Instant
	lagMin           int64
	// cause is why the healer has decided to cancel the move.
	cause   string
	endedAt kafka.Instant
}

func (h *Healer) moveOf(id kafka.TopicPartition) *move {
	for _, m := range h.moves {
		if m.Partition == id {
			return m
		}
	}
	return nil
}

func (h *Healer) track(entry ledger.Move, v controller.View) *move {
	m := &move{Move: entry, topic: entry.Partition.Topic.String(), bytes: h.sizeOf(entry.Partition),
		grewAt: v.Now, gainedAt: v.Now, lagMin: math.MaxInt64}
	if p := v.Image.Partition(m.Partition); p != nil {
		m.topic = v.Image.TopicByID(m.Partition.Topic).Name
		m.to = targetOf(p)
	}
	h.moves = append(h.moves, m)
	return m
}

// mirrorLedger updates the moves after a change of the ledger, and logs their starts and ends.
func (h *Healer) mirrorLedger(before *image.Image, after controller.View) {
	h.moves = slices.DeleteFunc(h.moves, func(m *move) bool {
		_, remains := ledger.MoveOf(after.Image, m.Partition)
		if !remains {
			h.end(m, before, after.Now)
		}
		return !remains
	})
	for _, entry := range ledger.Moves(after.Image) {
		if h.moveOf(entry.Partition) == nil {
			h.recordStart(h.track(entry, after).describe())
		}
	}
}

// end records the outcome of a move. last is the last image that had it in the ledger.
func (h *Healer) end(m *move, last *image.Image, now kafka.Instant) {
	switch p := last.Partition(m.Partition); {
	case p == nil:
		m.cause = "the topic was deleted"
	case !m.IsRunning(last) && slices.Contains(p.Replicas, m.Target):
		m.cause = ""
		m.copied = m.bytes
		m.endedAt = now
		h.failing = order.Without(h.failing, m.Partition.Topic)
		h.arrived = append(h.arrived, m)
	case m.cause == "":
		m.cause = "an operator has taken over"
	}
	if m.cause != "" {
		h.revision++
	}
	if h.plan != nil {
		h.plan.wasUsed = true
	}
	h.recordEnd(m.describe(), m.cause)
}

// measure updates the progress of a move from the reports.
func (h *Healer) measure(m *move, p *image.Partition) {
	target := h.byID[m.Target]
	if !h.canCopy(m, p) || (target != nil && target.isOverdue) {
		m.grewAt, m.gainedAt = h.Now, h.Now // progress is impossible or invisible
		return
	}
	copied := h.copiedOf(m)
	rateMin := max(h.BytesPerSecond/int64(len(h.moves)), 1)
	debtSeconds := min(max(copied-m.copied, 0)/rateMin, math.MaxInt16)
	paidAt := h.Now.Plus(time.Duration(debtSeconds) * time.Second)
	if copied != m.copied {
		m.grewAt = paidAt
	}
	m.copied = copied
	m.bytes = max(h.sizeOf(m.Partition), copied)
	if lag := m.bytes - copied; lag > 0 && lag < m.lagMin {
		m.lagMin = lag
		m.gainedAt = paidAt
	}
}

// canCopy reports whether a move has a log to copy from. One between directories needs no leader.
func (s *state) canCopy(m *move, p *image.Partition) bool {
	return s.hasLeader(p) || (m.IsLocal() && !s.isAbsent(p, m.Source))
}

// copiedOf returns the reported size of a move's new replica.
func (s *state) copiedOf(m *move) int64 {
	report := s.reportOf(m.Target)
	if m.IsLocal() {
		return report.bytesIn(m.Partition, report.indexOf(m.Dir))
	}
	return report.Replica(m.Partition).Bytes
}

func (m *move) describe() healing.Move {
	return healing.Move{Topic: m.topic, Partition: int32(m.Partition.Partition), From: m.From,
		To: m.to, Reason: m.Reason, Detail: m.Detail, Bytes: m.bytes, CopiedBytes: m.copied}
}
