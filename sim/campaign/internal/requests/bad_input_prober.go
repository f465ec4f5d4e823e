package requests

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/requestfuzz"
)

// disconnectTimeout is how long a healthy broker may take to disconnect after a malformed request.
const disconnectTimeout = time.Second

// disconnectPoll is the interval between checks for the disconnect.
const disconnectPoll = 20 * time.Millisecond

// prober sends harmless requests of every advertised API and version. Each must get a correctly
// encoded response, whatever its string lengths. A truncated request or an oversized string must
// close the connection without affecting other clients.
type prober struct {
	*harness.Actor
	apis []wire.API
	// sentStrings holds the invalid UTF-8 strings of earlier requests, as the broker decodes them.
	// They may reappear in responses as group names.
	sentStrings map[string]bool
}

// NewProber returns the role of a client that sends edge-case requests of every API.
func NewProber(a *harness.Actor) harness.Role {
	apis := slices.DeleteFunc(wire.Table(), func(api wire.API) bool { return api.Negotiated })
	return &prober{Actor: a, apis: apis, sentStrings: map[string]bool{}}
}

func (p *prober) Step(t *task.Task, op *chance.Stream) {
	if tooMany := op.Fork("crowded"); tooMany.OneIn(oversizedOneIn) {
		if tooMany.OneIn(4) {
			p.fetchMany(t)
			return
		}
		request, versionMin := oversized(&tooMany)
		request.SetVersion(max(versionMin, p.versionOf(&tooMany, request)))
		expectClose(p.Actor, t, p.DrawBroker(&tooMany), request, harness.Frame(request),
			"with too many elements")
		return
	}
	if inner := op.Fork("internal topic"); inner.OneIn(futureOneIn) {
		p.writeInternally(t, &inner)
		return
	}
	if texts := op.Fork("odd texts"); texts.OneIn(invalidUTF8OneIn) {
		p.sendInvalidUTF8(t, &texts)
		return
	}
	if future := op.Fork("a later client"); future.OneIn(futureOneIn) {
		p.sendFutureVersion(t, &future)
		return
	}
	api := p.apis[op.Below(uint64(len(p.apis)))]
	request := harness.EmptyRequest(api.Key)
	request.SetVersion(harness.DrawVersion(op, api.ServedFrom, api.Max))
	if op.OneIn(4) {
		frame := harness.Frame(request)
		frame = frame[:len(frame)-1-int(op.Below(uint64(len(frame)-4)))]
		expectClose(p.Actor, t, p.DrawBroker(op), request, frame, "that is truncated")
		return
	}
	if op.OneIn(3) {
		if frame := lengthen(op, request, api.Flexible(request.GetVersion())); frame != nil {
			expectClose(p.Actor, t, p.DrawBroker(op), request, frame, "with an oversized string")
			return
		}
	}
	conn := p.Client.Any(t)
	if conn == nil {
		return
	}
	node := p.Run.Cluster.Node(conn.Broker())
	if node == nil {
		return // the broker's ID is not known yet
	}
	incarnation := node.Incarnations()
	_, response := conn.Call(t, request)
	if response == nil {
		if conn.Sound() && node.Up() && node.Incarnations() == incarnation {
			p.Fail("the broker closed the connection after a valid %s v%d", kmsg.NameForKey(request.Key()),
				request.GetVersion())
		}
	}
	invalid := func(s string) bool { return !utf8.ValidString(s) }
	if text := findString(response, invalid); text != "" {
		p.Fail("the %s v%d response contains invalid UTF-8: %.20q",
			kmsg.NameForKey(request.Key()), request.GetVersion(), text)
	}
}

// One out of futureOneIn probes uses an ApiVersions version that the broker does not support yet.
const futureOneIn = 20

// sendFutureVersion sends an unsupported version of ApiVersions. The response must list the
// supported ones.
func (p *prober) sendFutureVersion(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrApiVersionsRequest()
	own, _ := wire.Lookup(request.Key())
	request.SetVersion(harness.DrawVersion(op, own.Max+1, own.Max+9))
	reply, ok := harness.Request(t, p.Client.Any(t), request)
	if ok && (kafka.ErrorCode(reply.ErrorCode) != kafka.ErrUnsupportedVersion ||
		len(reply.ApiKeys) == 0 || reply.ApiKeys[0].MaxVersion != own.Max) {
		p.Fail("unsupported ApiVersions v%d returned %+v", request.Version, reply)
	}
}

// lengthen fills a request's strings with nonexistent names and gives one string the maximum
// length. If the request uses compact strings, lengthen may return a frame in which that string is
// one byte too long, which kmsg cannot encode.
func lengthen(op *chance.Stream, request kmsg.Request, compact bool) (frame []byte) {
	// Set valid timeouts, or the broker rejects these requests before validating their strings.
	switch q := request.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		q.RebalanceTimeoutMillis = 1000
	case *kmsg.JoinGroupRequest:
		q.SessionTimeoutMillis, q.RebalanceTimeoutMillis = 10_000, 1000
	}
	texts := fillStrings(op, request)
	if len(texts) == 0 {
		return nil
	}
	tooLong, longest := compact && op.OneIn(2), strings.Repeat("x", wire.TextBytesMax)
	texts[op.Below(uint64(len(texts)))].SetString(longest)
	encode := func(s string) []byte {
		return append(binary.AppendUvarint(nil, uint64(len(s)+1)), s...)
	}
	before, after, found := bytes.Cut(harness.Frame(request), encode(longest))
	if !tooLong || !found { // the request's version may not have the chosen field
		return nil
	}
	return slices.Concat(before, encode(longest+"x"), after)
}

// fillStrings sets the string fields of a request and returns them. About half of the nullable
// strings stay null. A list gets one element if that contains strings, and is otherwise empty.
func fillStrings(op *chance.Stream, request kmsg.Request) (texts []reflect.Value) {
	filler := requestfuzz.Filler{
		Scalar: func(_ string, field reflect.Value) {
			switch field.Kind() {
			case reflect.String:
				field.SetString("!\xe9") // neither a legal topic name nor valid UTF-8
				texts = append(texts, field)
			case reflect.Slice:
				field.SetBytes([]byte{})
			}
		},
		Present: func(string) bool { return op.OneIn(2) },
		List:    func(string) requestfuzz.List { return requestfuzz.List{Length: 1} },
	}
	filler.Fill(request)
	requestfuzz.Walk(request, func(_ string, field reflect.Value) bool {
		if requestfuzz.IsList(field) && len(requestfuzz.Strings(field.Interface())) == 0 {
			field.SetLen(0)
		}
		return true
	})
	return texts
}

// findString returns the first string of a response that matches, or "".
func findString(response kmsg.Response, match func(string) bool) string {
	for _, text := range requestfuzz.Strings(response) {
		if match(text.String()) {
			return text.String()
		}
	}
	return ""
}

// expectClose sends a malformed request with a correct length prefix and expects a disconnect.
func expectClose(a *harness.Actor, t *task.Task, to env.Address, request kmsg.Request, frame []byte,
	fault string) {
	conn, err := client.Dial(t, a.Options(), to, t.Now().Plus(client.DialTimeout))
	if err != nil {
		return
	}
	defer conn.Close()
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	conn.SendRaw(frame)
	for until := t.Now().Plus(disconnectTimeout); conn.Err() == nil && t.Now() < until; {
		t.Sleep(disconnectPoll)
	}
	if conn.Err() == nil && conn.Sound() {
		a.Fail("the broker accepted a %s v%d %s", kmsg.NameForKey(request.Key()),
			request.GetVersion(), fault)
	}
}
