package stage

import (
	"cmp"
	"encoding/binary"
	"slices"

	"odradek/sim/network"
)

// Traffic is the network.Director of a stage. It sets the latency of messages, decodes them, and
// holds, drops or steps them.
//
// It keeps to TCP's rules. A message never overtakes another on its connection, and a connection
// that loses a message delivers nothing after it. Rules (traffic_rules.go) act when a message
// reaches its receiver, so they also apply to those that are already in flight.
type Traffic struct {
	// onSend, if set, sees each new message. It may pin it, but must defer any other change.
	onSend func(*message)

	stage *Stage
	linkModel
	sent   int
	counts map[flow]*Volume
	// pending has the messages that have not been delivered.
	pending map[*network.Frame]*message
	// requests has the payloads of the requests that have no response yet.
	requests map[call][]byte
	rules    []*trafficRule
	// stepping selects the message that a step is waiting for, or is nil.
	stepping *messageFilter
}

// call identifies a request.
type call struct {
	connection  uint64
	correlation uint32
}

// NewTraffic takes control of a stage's network, which must not have been used.
func NewTraffic(s *Stage, seed uint64) *Traffic {
	t := &Traffic{
		stage:     s,
		linkModel: newLinkModel(seed),
		counts:    map[flow]*Volume{},
		pending:   map[*network.Frame]*message{},
		requests:  map[call][]byte{},
	}
	s.World.Network().Direct(t)
	return t
}

// Sent implements network.Director.
func (t *Traffic) Sent(f *network.Frame) {
	t.stage.CountTraffic(len(f.Payload))
	from, to := t.stage.Machines[f.From], t.stage.Machines[f.To]
	if from.Name() == Admin || to.Name() == Admin {
		return
	}
	t.sent++
	m := &message{From: from, To: to, frame: f, id: t.sent, sentAt: t.stage.Now()}
	m.request = t.requestOf(f)
	t.pending[f] = m
	t.losePackets(m)
	t.count(m)
	if t.onSend != nil && !f.Lost() {
		t.onSend(m)
	}
}

// requestOf returns the payload of a request, or of the request that a response answers. A request
// starts with its API key, version and correlation ID, and a response with the correlation ID.
func (t *Traffic) requestOf(f *network.Frame) []byte {
	if !f.Response {
		t.requests[call{f.Connection, binary.BigEndian.Uint32(f.Payload[4:])}] = f.Payload
		return f.Payload
	}
	key := call{f.Connection, binary.BigEndian.Uint32(f.Payload)}
	request := t.requests[key]
	delete(t.requests, key)
	return request
}

// Admit implements network.Director.
func (t *Traffic) Admit(f *network.Frame) bool {
	m := t.pending[f]
	if m == nil {
		return true
	}
	t.stage.Changed()
	m.arrived = true
	if m.dropped || t.dropByRule(m) {
		return false
	}
	stepped := t.stepping != nil && t.stepping.matches(m)
	if stepped {
		t.stepping = nil
		t.countStep(m)
	} else if m.isHeld() || t.holdByRule(m) {
		return false
	}
	if watched := t.take("watch", m) != nil; watched || stepped {
		t.stage.Narrate(KindMessage, m.To.Name(),
			"receives from "+m.From.Name()+": "+t.describe(m))
	}
	delete(t.pending, f)
	return true
}

// list returns the messages that may still arrive, oldest first.
func (t *Traffic) list() (messages []*message) {
	for f, m := range t.pending {
		if f.Lost() {
			delete(t.pending, f)
		} else if !m.dropped {
			messages = append(messages, m)
		}
	}
	slices.SortFunc(messages, func(a, b *message) int { return cmp.Compare(a.id, b.id) })
	return messages
}

// held returns the held messages that a filter matches, oldest first.
func (t *Traffic) held(f *messageFilter) []*message {
	messages := t.list()
	t.stage.Charge(len(messages))
	return slices.DeleteFunc(messages, func(m *message) bool { return !m.isHeld() || !f.matches(m) })
}
