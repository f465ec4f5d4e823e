package badinput

import (
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/task"
	"odradek/core/wire"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// oddTextsOneIn is how seldom the prober has texts that are not UTF-8, each in its own way.
const oddTextsOneIn = 8

// invalidUTF8 is a text that is not UTF-8, and as what Java reads it.
type invalidUTF8 struct{ raw, read string }

// oddTexts are characters that are cut short, that no character begins like, or that stand for
// half of one.
func oddTexts() []invalidUTF8 {
	const bad = "\uFFFD"
	return []invalidUTF8{
		{"\xc3", bad}, {"\xe0\xa0", bad}, {"\xe0\x80", bad + bad}, {"\xe2\x82", bad},
		{"\xe2\x28", bad + "("},
		{"\xed\xa0\x80", bad}, {"\xf0\x90\x80", bad}, {"\xf0\x80", bad + bad},
		{"\xf0\x9f\x98x", bad + "x"},
		{"\xf4\x8f\xbf", bad}, {"\xf4\x90", bad + bad}, {"\xff\xfe", bad + bad},
	}
}

// askOddly asks with texts that are not UTF-8. What is answered repeats them as Java reads them. A
// text that is too long once it is read ends the connection, unless it is the client's name.
func (p *prober) askOddly(t *task.Task, op *chance.Stream) {
	const longer = wire.TextBytesMax/3 + 1 // of bytes that are read as three each
	api := p.apis[op.Below(uint64(len(p.apis)))]
	request := rpc.EmptyRequest(api.Key)
	request.SetVersion(rpc.DrawVersion(op, api.ServedFrom, api.Max))
	if op.OneIn(4) {
		p.askAs(t, strings.Repeat("\xff", longer), request)
		return
	}
	texts := fillTexts(op, reflect.ValueOf(request).Elem())
	if len(texts) == 0 {
		return
	}
	if op.OneIn(4) && api.Key != wire.KeyOffsetCommit { // whose metadata may be of any length
		texts[op.Below(uint64(len(texts)))].SetString(strings.Repeat("\xff", longer))
		if frame := rpc.Frame(request); len(frame) > longer { // not every version has every text
			mustHangUp(p.Actor, t, p.DrawBroker(op), request, frame, "with a string that is oversized "+
				"after decoding")
		}
		return
	}
	odd := oddTexts()[op.Below(uint64(len(oddTexts())))]
	for _, text := range texts {
		text.SetString("!" + odd.raw)
	}
	p.said["!"+odd.read] = true
	_, response := p.Call(t, request)
	altered := func(s string) bool { return strings.HasPrefix(s, "!") && !begins(s, p.said) }
	if text := findText(reflect.ValueOf(response), altered); text != "" {
		p.Fail("the %s v%d response contains %.20q, want %q", api.Name,
			request.GetVersion(), text, "!"+odd.read)
	}
}

// askAs asks as a client that calls itself something else.
func (p *prober) askAs(t *task.Task, name string, request kmsg.Request) {
	options := p.Options()
	options.ClientID = name
	conn, err := client.Dial(t, options, p.Run.Cluster.Brokers[0].Address(),
		t.Now().Plus(client.DialPatience))
	if err != nil {
		return
	}
	defer conn.Close()
	if _, response := conn.Call(t, request); response == nil && conn.Sound() {
		p.Fail("the broker disconnected a client with a %d-byte client ID", len(name))
	}
}

// begins reports whether a text begins with one of those.
func begins(text string, those map[string]bool) bool {
	for each := range those {
		if strings.HasPrefix(text, each) {
			return true
		}
	}
	return false
}
