package stage

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/trace"
)

const (
	// packetBytes is the payload of a TCP segment on Ethernet.
	packetBytes = 1460
	// TCP detects a loss at once if duplicateAcks later packets arrive. Otherwise it waits for a
	// timeout of at least retransmitMin, which doubles up to retransmitMax. The values are Linux's.
	duplicateAcks = 3
	retransmitMin = 200 * time.Millisecond
	retransmitMax = 2 * time.Minute
)

// delay is uniformly distributed in [base, base+jitter].
type delay struct{ base, jitter time.Duration }

// linkModel decides how long a message takes, from the latency, bandwidth and loss of its link.
type linkModel struct {
	latency, bandwidth, loss linkRules
	// byLink caches the state from one machine to another.
	byLink        map[[2]int]linkState
	noise, losses chance.Stream
	// busyUntil is when each lane with a limit has transmitted its last segment.
	busyUntil map[lane]time.Duration
	// added is what loss adds to the frame that has just been sent. addedMax is the most that loss or
	// bandwidth has added to any.
	added, addedMax time.Duration
}

func newLinkModel(seed uint64) linkModel {
	setup := linkRules{general: setupRule()}
	return linkModel{
		latency:   setup,
		bandwidth: setup,
		loss:      setup,
		byLink:    map[[2]int]linkState{},
		noise:     chance.New(seed, "jitter"),
		losses:    chance.New(seed, "packet loss"),
		busyUntil: map[lane]time.Duration{},
	}
}

// Latency implements network.Director. The network calls it for a frame right after Sent.
func (t *Traffic) Latency(from, to int) time.Duration {
	link := t.linkBetween(t.stage.Machines[from], t.stage.Machines[to])
	latency := t.noise.Between(link.base, link.base+link.jitter) + t.added
	t.added = 0
	return latency
}

// Bandwidth returns the limit from one machine to another, for the network.
func (t *Traffic) Bandwidth(from, to int) int64 {
	return int64(t.linkBetween(t.stage.Machines[from], t.stage.Machines[to]).queue.rule.amount)
}

// Transmit returns the time until a link with a limit has transmitted one more segment. The network
// passes one segment of a connection at a time, so the connections take turns.
func (t *Traffic) Transmit(from, to, bytes int) time.Duration {
	l := t.linkBetween(t.stage.Machines[from], t.stage.Machines[to]).queue
	now := t.stage.Now()
	duration := time.Duration(bytes) * time.Second / time.Duration(l.rule.amount)
	t.busyUntil[l] = max(t.busyUntil[l], now) + duration
	t.addedMax = max(t.addedMax, t.busyUntil[l]-now)
	return t.busyUntil[l] - now
}

// losePackets determines how long lost packets delay a message.
func (t *Traffic) losePackets(m *message) {
	t.added = t.retransmit(t.linkBetween(m.From, m.To), m.size())
	t.addedMax = max(t.addedMax, t.added)
}

// retransmit returns the longest time that TCP needs to recover a lost packet of a message. It does
// not model congestion control.
func (t *Traffic) retransmit(link linkState, bytes int) (longest time.Duration) {
	if link.loss == 0 {
		return 0
	}
	roundTrip := 2 * link.base
	isLost := func() bool { return t.losses.Below(1_000_000) < uint64(link.loss) }
	for following := range (bytes + packetBytes - 1) / packetBytes {
		var wait time.Duration
		timeout := roundTrip + retransmitMin
		for attempt := 0; isLost(); attempt++ {
			if attempt == 0 && following >= duplicateAcks {
				wait += roundTrip
				continue
			}
			wait += timeout
			timeout = min(2*timeout, retransmitMax)
		}
		longest = max(longest, wait)
	}
	return longest
}

// OmitInFlight removes from a closed recording the messages that had no time to arrive. A timeline
// would show them as lost.
func (t *Traffic) OmitInFlight(r *trace.Recording) {
	const readTime = 100 * time.Microsecond // the receiver needs a few turns
	r.Messages = slices.DeleteFunc(r.Messages, func(m trace.Message) bool {
		if m.Received != kafka.Never {
			return false
		}
		c := r.Connections[m.Connection]
		link := t.linkBetween(t.stage.Machine(c.From), t.stage.Machine(c.To))
		return m.Sent.Plus(link.base+link.jitter+t.addedMax+readTime) >= t.stage.World.Now()
	})
}
