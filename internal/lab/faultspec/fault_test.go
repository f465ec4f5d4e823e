package faultspec

import (
	"strings"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]Fault{
		"kill broker-1": {Kind: Kill, Target: "broker-1"},
		" Pause  app-2 for 5s in 1m": {Kind: Pause, Target: "app-2", In: time.Minute,
			For: 5 * time.Second},
		"isolate leader:eu-orders-0 in 0s": {Kind: Isolate, Target: "leader:eu-orders-0"},
		"kill app after EndTxn hold 1s": {Kind: Kill, Target: AnyApp, Point: EndTxn, After: true,
			Hold: time.Second},
	} {
		if got, err := Parse(text); err != nil || got != want {
			t.Errorf("Parse(%q) = %+v, %v; want %+v", text, got, err, want)
		}
	}
}

func TestParseErrors(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"", "expected KIND TARGET"},
		{"kill broker 1", "expected KIND TARGET"},
		{"crash broker-1", "unknown kind"},
		{"kill broker", "such as broker-1"},
		{"kill leader:orders", "a topic and a partition"},
		{"kill broker-1 after 5s", `"in" for a time`},
		{"kill broker-1 for 5", "such as 500ms"},
		{"kill broker-1 for 0s", "positive duration"},
		{"kill broker-1 in -1s", "positive duration"},
		{"kill broker-1 in 9999h", "at most 30 days"},
		{"kill broker-1 for 1s for 2s", `unexpected "for"`},
		{"kill app before fetch after commit", `unexpected "after"`},
		{"delay app-1 for 1s", "need a request"},
		{"power-loss app-1", "only to a broker"},
		{"expire controller", "only to an instance"},
		{"disconnect client for 1s", "use isolate"},
		{"kill " + strings.Repeat("x", 1000), "longer than"},
	} {
		if _, err := Parse(c.text); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("Parse(%.40q) returns %v, want %q", c.text, err, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("kill app before produce in 1.5s hold 250ms for 1m")
	f.Add("isolate leader:a-b-1 after commit")
	f.Fuzz(func(t *testing.T, text string) {
		fault, err := Parse(text)
		if err != nil || len(fault.String()) > textBytesMax {
			return
		}
		if again, err := Parse(fault.String()); err != nil || again != fault {
			t.Errorf("%q is printed as %q, which is read as %+v, %v", text, fault, again, err)
		}
	})
}
