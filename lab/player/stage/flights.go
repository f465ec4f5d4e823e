package stage

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/lab/scenario"
	"odradek/sim/network"
)

// Flight is a message's journey along its link.
type Flight struct {
	ID        int    `json:"id"`
	From      string `json:"from"`
	To        string `json:"to"`
	Kind      string `json:"kind"`
	Direction string `json:"direction"`
	// DueAt is when the message reaches its receiver, unless the link is cut.
	SentAt time.Duration `json:"sent_at_ns"`
	DueAt  time.Duration `json:"due_at_ns"`
	// Routine is set for the messages that an idle cluster also sends, and for a client's lookups.
	Routine bool `json:"routine"`
}

var routineKinds = []string{
	"api-versions", "metadata", "find-coordinator", "assign-replicas-to-dirs",
	"broker-heartbeat", "heartbeat", "consumer-group-heartbeat",
}

// Flights is a Traffic that also notes when each message is due. It changes no run.
type Flights struct {
	*Traffic
	// OnDeparture, if set, receives each new flight.
	OnDeparture func(Flight)

	// departing is the message whose latency the network asks for next, or nil.
	departing *message
	latest    map[stream]*message
}

// stream is one direction of a connection.
type stream struct {
	connection uint64
	responses  bool
}

// NewFlights replaces t as the director of its network, which must not have been used.
func NewFlights(t *Traffic) *Flights {
	f := &Flights{Traffic: t, latest: map[stream]*message{}}
	t.stage.World.Network().Direct(f)
	return f
}

// Sent implements network.Director.
func (f *Flights) Sent(frame *network.Frame) {
	f.Traffic.Sent(frame)
	f.departing = f.pending[frame]
}

// Latency implements network.Director.
func (f *Flights) Latency(from, to int) time.Duration {
	latency := f.Traffic.Latency(from, to)
	m := f.departing
	if m == nil {
		return latency
	}
	f.departing = nil
	m.dueAt = m.sentAt + latency
	own := stream{m.frame.Connection, m.isResponse()}
	if ahead := f.latest[own]; ahead != nil {
		m.dueAt = max(m.dueAt, ahead.dueAt)
	}
	f.latest[own] = m
	if !m.isResponse() {
		m.lastResponse = f.latest[stream{m.frame.Connection, true}]
	}
	if f.OnDeparture != nil && !m.frame.Lost() {
		f.OnDeparture(m.flight())
	}
	return latency
}

// InTransit returns the oldest flights that are not due yet.
func (f *Flights) InTransit() []Flight {
	flights := []Flight{}
	for _, m := range f.list() {
		if m.dueAt > f.stage.Now() && len(flights) < viewsMax {
			flights = append(flights, m.flight())
		}
	}
	return flights
}

func (m *message) flight() Flight {
	return Flight{
		ID: m.id, From: m.From.Name(), To: m.To.Name(), Kind: m.kind(), Direction: m.direction(),
		SentAt: m.sentAt, DueAt: m.dueAt, Routine: m.isRoutine(),
	}
}

func (m *message) isRoutine() bool {
	previous := m.lastResponse
	switch kind := m.kind(); kind {
	case "fetch", scenario.RaftFetch:
		if m.isResponse() {
			return !m.changesLog()
		}
		// A follower's next fetch acknowledges what it has received.
		return previous == nil || !previous.changesLog()
	case "begin-quorum-epoch":
		// An idle leader repeats its announcement.
		return m.isResponse() || (previous != nil && previous.kind() == kind)
	default:
		return slices.Contains(routineKinds, kind)
	}
}

// changesLog reports whether a response is that of a fetch, with records or a diverging epoch.
func (m *message) changesLog() bool {
	_, response := m.decode()
	fetched, ok := response.(*kmsg.FetchResponse)
	if !ok {
		return false
	}
	for _, topic := range fetched.Topics {
		for _, p := range topic.Partitions {
			if len(p.RecordBatches) > 0 || p.DivergingEpoch.EndOffset >= 0 {
				return true
			}
		}
	}
	return false
}
