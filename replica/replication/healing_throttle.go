package replication

import (
	"math"
	"time"

	"odradek/controller"
	"odradek/controller/healer"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/replica/partitions"
)

// The leader throttles the healer's moves, which the ledger lists, so no setting can be left
// behind. Every leader derives the same shares from the metadata. The rate thus holds for each
// sender and each receiver without coordination, and is not divided among idle shards.
//
// A move's share is the rate divided by the number of moves that its leader sends or its target
// receives, whichever is greater. The cost is that the share of a stalled move stays unused.

// moveStepsPerSecond divides a move's rate into steps, each of which the target flushes. Produce
// requests wait behind a large step, and smaller steps cost more flushes.
const moveStepsPerSecond = 100

// moveThrottle limits one move.
type moveThrottle struct {
	target kafka.BrokerID
	bucket throttle
	// size is that of the log at the last fetch, or -1. credit is what has been appended since the
	// first fetch and is still to be sent. It is exempt, or a busy partition would never catch up.
	size, credit int64
}

// ThrottleMoves updates the throttles for a new image.
func (m *Manager) ThrottleMoves(ledgerChanged bool) {
	if ledgerChanged {
		m.healingMoves = ledger.Moves(m.Image)
	}
	previous := m.moveThrottles
	m.moveThrottles = nil
	if len(m.healingMoves) == 0 {
		return
	}
	var sent []ledger.Move
	received := map[kafka.BrokerID]int{}
	for _, move := range m.healingMoves {
		if move.IsLocal() || !move.IsRunning(m.Image) {
			continue
		}
		leader := m.Image.Partition(move.Partition).Leader
		if leader != kafka.NoBroker {
			received[move.Target]++
		}
		if leader == m.Node.NodeID {
			sent = append(sent, move)
		}
	}
	rate := healer.SettingsOf(controller.ViewOf(m.Context)).BytesPerSecond
	m.moveThrottles = map[kafka.TopicPartition]*moveThrottle{}
	for _, move := range sent {
		th := previous[move.Partition]
		if th == nil || th.target != move.Target {
			th = &moveThrottle{target: move.Target, size: -1, bucket: throttle{at: m.World.Loop.Now()}}
		}
		shares := max(len(sent), received[move.Target])
		th.bucket.set(min(max(rate/int64(shares), 1), unbounded-1))
		m.moveThrottles[move.Partition] = th
	}
}

// moveThrottleOf returns the throttle that applies to a follower, or nil.
func (m *Manager) moveThrottleOf(h *partitions.Hosted, follower kafka.BrokerID) *moveThrottle {
	if len(m.moveThrottles) == 0 {
		return nil
	}
	th := m.moveThrottles[h.Partition]
	if th == nil || th.target != follower || h.MayBeInSync(follower) {
		return nil
	}
	return th
}

// Allowance returns how many bytes a follower may read now. A first batch may exceed it.
func (m *Manager) Allowance(h *partitions.Hosted, follower kafka.BrokerID) int64 {
	th := m.moveThrottleOf(h, follower)
	if th == nil {
		return math.MaxInt64
	}
	return th.allowance(m.World.Loop.Now(), h.Log.SizeBytes())
}

func (th *moveThrottle) allowance(now kafka.Instant, size int64) int64 {
	if th.size >= 0 {
		th.credit += max(size-th.size, 0)
	}
	th.size = size
	th.bucket.allows(now) // refills it
	if th.shortfall() > 0 {
		return 0
	}
	return th.bucket.tokens + th.credit
}

// shortfall returns how many bytes the allowance lacks for the next step.
func (th *moveThrottle) shortfall() int64 {
	step := max(th.bucket.perSecond/moveStepsPerSecond, 1)
	return step - th.bucket.tokens - th.credit
}

// NextAllowance returns when a follower's exhausted Allowance is renewed. It returns Never if the
// allowance is not exhausted.
func (m *Manager) NextAllowance(h *partitions.Hosted, follower kafka.BrokerID) kafka.Instant {
	th := m.moveThrottleOf(h, follower)
	if th == nil || th.shortfall() <= 0 {
		return kafka.Never
	}
	return th.nextStep()
}

// nextStep returns when the bucket covers the shortfall, or has gained a full burst.
func (th *moveThrottle) nextStep() kafka.Instant {
	bytes := min(th.shortfall(), th.bucket.perSecond)
	refill := time.Duration(bytes) * time.Second / time.Duration(th.bucket.perSecond)
	return th.bucket.at.Plus(refill + 1) // rounded up
}

func (th *moveThrottle) consume(bytes int64) {
	exempt := min(bytes, th.credit)
	th.credit -= exempt
	th.bucket.consume(bytes - exempt)
}
