package story

import (
	"encoding/binary"
	"fmt"
	"strings"

	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/sim/trace"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// call identifies a request by its connection and correlation ID.
type call struct {
	connection  int
	correlation int32
}

// decoded is a message with its decoded body, which is nil if decoding failed.
type decoded struct {
	of   *trace.Message
	body any
	name string
	// request is, for a response, the index of the message that it answers. Otherwise it is -1.
	request int
}

// messages returns one event per network message, in recording order.
func messages(r *trace.Recording) []Event {
	all := make([]decoded, len(r.Messages))
	indexes := map[call]int{}
	requests := map[call]kmsg.Request{}
	// Decode all requests first, because a response may be recorded before its request.
	for i := range r.Messages {
		m := &r.Messages[i]
		all[i] = decoded{of: m, request: -1, name: "malformed request"}
		if m.IsResponse {
			continue
		}
		request, correlation, known := readRequest(m.Payload)
		if request == nil {
			continue
		}
		all[i].name = apiName(request)
		if known {
			all[i].body = request
		}
		indexes[call{m.Connection, correlation}] = i
		requests[call{m.Connection, correlation}] = request
	}
	for i := range r.Messages {
		if m := &r.Messages[i]; m.IsResponse {
			all[i].name = "response"
			if len(m.Payload) >= 4 {
				at := call{m.Connection, int32(binary.BigEndian.Uint32(m.Payload))}
				all[i].readResponse(requests[at], indexes, at)
			}
		}
	}
	names := topicNames{}
	for i := range all {
		names.learn(all[i].body)
	}
	events := make([]Event, len(all))
	for i := range all {
		events[i] = all[i].event(r, names)
	}
	for i := range all {
		if q := all[i].request; q >= 0 {
			events[i].Pair, events[q].Pair = q, i
		}
	}
	return events
}

func apiName(r kmsg.Request) string {
	return fmt.Sprintf("%s v%d", kmsg.NameForKey(r.Key()), r.GetVersion())
}

// emptyRequest returns a new request for an API that brokers serve, or nil. It avoids
// kmsg.RequestForKey, which would link the code of every API into the binary.
func emptyRequest(key int16) kmsg.Request {
	switch key {
	case wire.KeyProduce:
		return kmsg.NewPtrProduceRequest()
	case wire.KeyFetch:
		return kmsg.NewPtrFetchRequest()
	}
	return wire.EmptyRequest(key)
}

// readRequest decodes a request frame:
//
//	key int16, version int16, correlation int32, client ID (int16 length, then bytes),
//	tags if the version is flexible, then the body
//
// r is nil if the frame is not a request. known is false if only the header is valid.
func readRequest(p []byte) (r kmsg.Request, correlation int32, known bool) {
	const fixed = 10
	if len(p) < fixed {
		return nil, 0, false
	}
	r = emptyRequest(int16(binary.BigEndian.Uint16(p)))
	version := int16(binary.BigEndian.Uint16(p[2:]))
	if r == nil || version < 0 || version > r.MaxVersion() {
		return nil, 0, false
	}
	r.SetVersion(version)
	correlation = int32(binary.BigEndian.Uint32(p[4:]))
	body := p[fixed:]
	if length := int(int16(binary.BigEndian.Uint16(p[8:]))); length > 0 {
		if length > len(body) {
			return r, correlation, false
		}
		body = body[length:]
	}
	if r.IsFlexible() {
		if len(body) == 0 || body[0] != 0 {
			return r, correlation, false
		}
		body = body[1:]
	}
	return r, correlation, r.ReadFrom(body) == nil
}

// apiVersions is the key of ApiVersions, whose response header never has tags. Source: KIP-511.
const apiVersions = 18

// readResponse decodes a response. request is nil if the response is unsolicited.
func (d *decoded) readResponse(request kmsg.Request, indexes map[call]int, at call) {
	if request == nil {
		return
	}
	d.request = indexes[at]
	d.name = "response to " + apiName(request)
	d.body = readResponse(request, d.of.Payload)
}

// readResponse decodes a response frame. It returns nil if the frame is malformed.
func readResponse(request kmsg.Request, p []byte) kmsg.Response {
	if len(p) < 4 {
		return nil
	}
	body := p[4:]
	if request.IsFlexible() && request.Key() != apiVersions && len(body) > 0 {
		body = body[1:]
	}
	response := request.ResponseKind()
	response.SetVersion(request.GetVersion())
	if response.ReadFrom(body) != nil {
		return nil
	}
	return response
}

// partsInText limits the partitions, topics or groups named in one line.
const partsInText = 3

// event summarises a message as an Event.
func (d *decoded) event(r *trace.Recording, names topicNames) Event {
	m, c := d.of, r.Connections[d.of.Connection]
	e := Event{Kind: Request, From: m.Sent, Until: m.Received, Node: c.From, To: c.To, Pair: -1}
	if m.IsResponse {
		e.Kind, e.Node, e.To = Response, c.To, c.From
	}
	t := summariser{names: names, response: m.IsResponse}
	t.summarise(d.body)
	var lines []string
	for i := range t.parts {
		p := &t.parts[i]
		if p.subject != "" {
			e.Subjects = append(e.Subjects, p.subject)
		}
		e.Failed = e.Failed || p.failed
		lines = append(lines, p.String())
	}
	e.Text, e.api, e.parts = d.name, d.name, t.parts
	if len(lines) > 0 {
		e.Text += ": " + strings.Join(lines[:min(len(lines), partsInText)], "; ")
	}
	if more := len(lines) - partsInText; more > 0 {
		e.Text += fmt.Sprintf("; and %d more", more)
		e.Detail = strings.Join(lines, "\n")
	}
	if m.Received == kafka.Never {
		e.Text += " (lost)"
	}
	return e
}
