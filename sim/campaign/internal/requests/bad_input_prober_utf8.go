package requests

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/task"
	"odradek/core/wire"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// One out of invalidUTF8OneIn probes contains invalid UTF-8.
const invalidUTF8OneIn = 8

// invalidUTF8 is an invalid string and Java's decoding of it.
type invalidUTF8 struct{ raw, read string }

// invalidStrings returns truncated sequences, invalid lead bytes and surrogates.
func invalidStrings() []invalidUTF8 {
	const bad = "\uFFFD"
	return []invalidUTF8{
		{"\xc3", bad}, {"\xe0\xa0", bad}, {"\xe0\x80", bad + bad}, {"\xe2\x82", bad},
		{"\xe2\x28", bad + "("},
		{"\xed\xa0\x80", bad}, {"\xf0\x90\x80", bad}, {"\xf0\x80", bad + bad},
		{"\xf0\x9f\x98x", bad + "x"},
		{"\xf4\x8f\xbf", bad}, {"\xf4\x90", bad + bad}, {"\xff\xfe", bad + bad},
	}
}

// sendInvalidUTF8 sends strings that are invalid UTF-8. The response must echo them as Java decodes
// them, with U+FFFD for the invalid bytes. If that makes a string exceed the length limit, the
// broker must close the connection, unless the string is the client ID.
func (p *prober) sendInvalidUTF8(t *task.Task, op *chance.Stream) {
	const longer = wire.TextBytesMax/3 + 1 // each 0xff decodes to the 3-byte U+FFFD
	api := p.apis[op.Below(uint64(len(p.apis)))]
	request := harness.EmptyRequest(api.Key)
	request.SetVersion(harness.DrawVersion(op, api.ServedFrom, api.Max))
	if op.OneIn(4) {
		p.sendWithClientID(t, strings.Repeat("\xff", longer), request)
		return
	}
	texts := fillStrings(op, request)
	if len(texts) == 0 {
		return
	}
	if op.OneIn(4) && api.Key != wire.KeyOffsetCommit { // offset metadata may have any length
		texts[op.Below(uint64(len(texts)))].SetString(strings.Repeat("\xff", longer))
		if frame := harness.Frame(request); len(frame) > longer { // the version may omit the field
			expectClose(p.Actor, t, p.DrawBroker(op), request, frame, "with a string that is oversized "+
				"after decoding")
		}
		return
	}
	odd := invalidStrings()[op.Below(uint64(len(invalidStrings())))]
	for _, text := range texts {
		text.SetString("!" + odd.raw)
	}
	p.sentStrings["!"+odd.read] = true
	_, response := p.Call(t, request)
	altered := func(s string) bool {
		return strings.HasPrefix(s, "!") && !hasAnyPrefix(s, p.sentStrings)
	}
	if text := findString(response, altered); text != "" {
		p.Fail("the %s v%d response contains %.20q, want %q", api.Name,
			request.GetVersion(), text, "!"+odd.read)
	}
}

// sendWithClientID sends a request with a different client ID.
func (p *prober) sendWithClientID(t *task.Task, name string, request kmsg.Request) {
	options := p.Options()
	options.ClientID = name
	conn, err := client.Dial(t, options, p.Run.Cluster.Brokers[0].Address(),
		t.Now().Plus(client.DialTimeout))
	if err != nil {
		return
	}
	defer conn.Close()
	if _, response := conn.Call(t, request); response == nil && conn.Sound() {
		p.Fail("the broker disconnected a client with a %d-byte client ID", len(name))
	}
}

// hasAnyPrefix reports whether a string has one of the prefixes.
func hasAnyPrefix(text string, prefixes map[string]bool) bool {
	for each := range prefixes {
		if strings.HasPrefix(text, each) {
			return true
		}
	}
	return false
}
