package stage

import (
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/lab/scenario"
	"odradek/sim/faultspec"
	"odradek/sim/network"
	"odradek/sim/story"
)

// message is a request or a response that has been sent.
type message struct {
	From, To *Machine

	frame  *network.Frame
	id     int
	sentAt time.Duration
	// request is the payload of the message or, for a response, of its request.
	request []byte
	// arrived is set once only the director keeps the message from its receiver.
	arrived bool
	dropped bool
	heldBy  *trafficRule
	pins    int

	// Only Flights sets these. lastResponse preceded a request on its connection, or is nil.
	dueAt        time.Duration
	lastResponse *message
}

// isResponse reports whether the message is a response.
func (m *message) isResponse() bool { return m.frame.Response }

// size includes the length prefix.
func (m *message) size() int { return 4 + len(m.frame.Payload) }

// Point returns the trigger of faults that a client's request or its response is, or "".
func (m *message) Point() faultspec.Point {
	if !m.From.IsClient() && !m.To.IsClient() {
		return ""
	}
	return faultspec.PointOf(m.decode())
}

// pin holds the message until unpin is called.
func (m *message) pin() (unpin func()) {
	m.pins++
	return func() {
		m.pins--
		m.resume()
	}
}

// Drop loses the message with its connection. With reset, both ends notice at once.
func (m *message) Drop(reset bool) { m.frame.Drop(reset) }

func (m *message) resume() {
	if m.arrived {
		m.frame.Resume()
	}
}

func (m *message) isHeld() bool { return m.arrived && (m.heldBy != nil || m.pins > 0) }

func (m *message) kind() string {
	kind := scenario.MessageKind(int16(binary.BigEndian.Uint16(m.request)))
	server := m.To
	if m.isResponse() {
		server = m.From
	}
	if kind == "fetch" && m.frame.Dialled != server.Server.Address() {
		return scenario.RaftFetch // the controller listener serves only the metadata log
	}
	return kind
}

func (m *message) direction() string {
	if m.isResponse() {
		return "response"
	}
	return "request"
}

func (m *message) decode() (kmsg.Request, kmsg.Response) {
	if m.isResponse() {
		return story.Decode(m.request, m.frame.Payload)
	}
	return story.Decode(m.request, nil)
}
