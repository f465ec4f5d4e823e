package faultspec

import (
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]Fault{
		"kill broker-1": {Kind: Kill, Target: "broker-1"},
		" Pause  app-2 for 5s in 1m": {Kind: Pause, Target: "app-2", In: time.Minute,
			For: 5 * time.Second},
		"isolate leader:eu-orders-0 in 0s": {Kind: Isolate, Target: "leader:eu-orders-0"},
		"kill app after EndTxn hold 1s": {Kind: Kill, Target: AnyApp, Point: EndTxn, After: true,
			Hold: time.Second},
		"error app before produce with not_enough_replicas for 2s": {Kind: Error, Target: AnyApp,
			Point: Produce, Code: kafka.ErrNotEnoughReplicas, For: 2 * time.Second},
		"error broker-1 with -1 after commit": {Kind: Error, Target: "broker-1", Point: Commit,
			After: true, Code: kafka.ErrUnknownServerError},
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
		{"error app before produce", "POINT with CODE"},
		{"error app before produce NOT_ENOUGH_REPLICAS", "POINT with CODE"},
		{"error app-1 with 19", "POINT with CODE"},
		{"error app before produce with 19 hold 1s", "POINT with CODE"},
		{"error app before produce with 19 with 20", `unexpected "with"`},
		{"error app before produce with NOT_ENOUGH_REPLICA", "did you mean NOT_ENOUGH_REPLICAS?"},
		{"error app before produce with none", "unknown error code"},
		{"error app before produce with 0", "unknown error code"},
		{"error app before produce with 65555", "unknown error code"},
		{"kill app before produce with 19", `unexpected "with"`},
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
	f.Add("error app after fetch with offset_out_of_range in 1s for 2s")
	f.Add("error client before endtxn with 999")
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

func TestEveryErrorNameIsKnown(t *testing.T) {
	for code := kafka.ErrorCode(1); code < 1000; code++ {
		if got, err := parseCode(formatCode(code)); err != nil || got != code {
			t.Errorf("%v is read as %v, %v", code, got, err)
		}
	}
}
