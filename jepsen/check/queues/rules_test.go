package queues

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// Each script is the sequential history of a log with one record. Locks last 100 ms and the
// delivery limit is 3. "get a 2" delivers the record to member a with count 2, and "start 1 0"
// observes start offset 1 and lag 0. See script.step for the rest.
var histories = []struct{ script, want string }{
	{"get a 1; accept a; start 1 0 drained", ""},
	{"get a 1 altered", "Q-Content"},
	{"get a 1 empty", "Q-Content"},
	{"get a 1 empty; truncated", "Q-Content"},
	{"removable; get a 1 empty", ""},

	{"aborted; get a 1", ""},
	{"read-committed; aborted; get a 1", "Q-Isolation"},
	{"read-committed; get a 1; commit", "Q-Isolation"},
	{"read-committed; commit; get a 1", ""},

	{"get a 1; wait 99; get b 2", "Q-Exclusive Q-Linearizable"},
	{"get a 1; wait 100; get b 2", ""},
	{"get a 1; wait 60; renew a; wait 60; get b 2", "Q-Exclusive Q-Linearizable"},
	{"get a 1; wait 60; renew a lost; wait 60; get b 2", ""},
	{"get a 1; release a lost; get b 2", ""},
	{"get a 1; release a lost; accept a", ""},
	{"get a 1; release a failed; get b 2", "Q-Exclusive Q-Linearizable"},
	{"get a 1; release b lost; get b 2", "Q-Exclusive Q-Linearizable"},
	{"get a 1; close a; get b 2", ""},
	{"get a 1; failover; get b 1", ""},

	{"get a 1; accept a; failover; get b 1", "Q-Final"},
	{"get a 1; reject a; get b 2 stale", "Q-Final Q-Linearizable"},
	{"get a 1; accept a; failover; get b 1 stale", "Q-Final"},
	{"get a 1; accept a lost; failover; get b 1", ""},
	{"get a 1; accept a lost; start 1 0; failover; get b 1", "Q-Final"},
	{"get a 1; accept a; start 1 0; reset 0; start 0 1; get b 1", ""},
	{"reset 0 lost; get a 1; accept a; get b 1", ""},
	{"reset 1; get a 1", "Q-Final"},

	{"get a 4", "Q-DeliveryCount"},
	{"get a 1; wait 100; get b 1", "Q-DeliveryCount Q-Linearizable"},
	{"get a 2; release a; failover; get b 2", "Q-DeliveryCount"},
	{"get a 2; release a lost; failover; get b 2", ""},

	{"backoff; get a 1; release a; wait 10; get b 2", ""},
	{"backoff; get a 2; release a; wait 14; failover; get b 3", "Q-Backoff"},
	{"backoff; get a 2; release a; wait 15; get b 3", ""},
	{"backoff; get a 1; close a; get b 2", ""},

	{"get a 1; accept b", "Q-HolderOnly"},
	{"get b 0 lost; accept b", ""},
	{"get a 1; accept a; accept b", ""},
	{"get a 1; accept a not-held", "Q-LockKept"},
	{"get a 1; wait 100; accept a not-held", ""},
	{"get a 1; wait 100; get b 2; accept a", "Q-Linearizable"},
	{"get a 1; release a lost; get a 2; get b 3", "Q-Linearizable"},

	{"get a 1; accept a; start 1 0; start 0 1", "Q-StartMonotonic"},
	{"get a 1; accept a; start 1 0; start 0 1 stale", ""},
	{"start 1 0", "Q-NoneSkipped"},
	{"reset -1; start 1 0", ""},
	{"reset -1; get a 1; failover; start 1 0", "Q-NoneSkipped"},
	{"get a 1; accept a failed; start 1 0", "Q-NoneSkipped"},
	{"get a 1; start 1 0; accept a", "Q-NoneSkipped"},
	{"get a 2; release a; start 1 0", "Q-NoneSkipped"},
	{"get a 2; release a; get b 0 lost; start 1 0", ""},
	{"read-committed; aborted; start 1 0", ""},
	{"removable; start 1 0", ""},
	{"get a 1; start 0 0", "Q-Lag"},

	{"dead-letters; get a 1; reject a; start 1 0", "Q-DeadLetterKept"},
	{"dead-letters; get a 3; start 1 0", "Q-DeadLetterKept"},
	{"dead-letters; get a 3; accept a lost; start 1 0", ""},
	{"dead-letters; get a 1; reject a; letter; letter; start 1 0", ""},
	{"dead-letters; get a 1; reject a; letter altered", "Q-DeadLetterValid"},
	{"dead-letters; get a 3; accept a; letter", "Q-DeadLetterValid"},
	{"dead-letters; get a 3; wait 100; letter; accept a", ""},
	{"dead-letters; get a 1; reject a; letter; reset 0; get a 1; accept a", ""},

	{"start 0 1 drained", "QL-Drains"},
	{"get a 1; accept a; start 1 1 drained", "QL-Drains"},
}

func TestHistories(t *testing.T) {
	fired := map[string]bool{}
	for _, test := range histories {
		verdict, _ := Run(parse(test.script), check.Search{})
		var names []string
		for _, violation := range verdict.Violations {
			names, fired[violation.Check] = append(names, violation.Check), true
		}
		got := strings.Join(slices.Compact(names), " ")
		if got != test.want || (verdict.Result == check.Pass) != (got == "") {
			t.Errorf("%s: want violations %q, got %v", test.script, test.want, verdict)
		}
	}
	for _, r := range rules() {
		if !fired[r.name] {
			t.Errorf("no history violates %s", r.name)
		}
	}
}

// script builds a history step by step.
type script struct {
	History
	now      kafka.Instant
	event    check.Event
	term     uint64
	sessions map[string]*Session
	words    []string
}

func parse(text string) *History {
	s := &script{term: 1, History: History{Log: []Entry{{Hash: 1}}, Periods: []*Period{{}},
		Settings: Settings{Lock: 100 * time.Millisecond, DeliveryLimit: 3}},
		sessions: map[string]*Session{"a": {check.Never}, "b": {check.Never}}}
	for line := range strings.SplitSeq(text, ";") {
		s.words, s.event = strings.Fields(line), s.event+2
		s.step(s.Periods[len(s.Periods)-1])
	}
	return &s.History
}

func (s *script) step(p *Period) {
	switch verb := s.words[0]; verb {
	case "read-committed":
		s.Settings.ReadCommitted = true
	case "dead-letters":
		s.Settings.DeadLetters = true
	case "backoff":
		s.Settings.Backoff, s.Settings.BackoffMax = 10*time.Millisecond, 15*time.Millisecond
		s.Settings.Multiplier = 2
	case "aborted":
		s.Log[0].Aborted = true
	case "removable":
		s.Log[0].Removable = true
	case "commit":
		s.Log[0].OpenUntil = s.event
	case "truncated":
		s.Log = nil
	case "wait":
		s.now = s.now.Plus(time.Duration(s.number(1)) * time.Millisecond)
	case "failover":
		s.term++
	case "close":
		s.sessions[s.words[1]].OpenUntil = s.event
	case "reset":
		s.Periods = append(s.Periods, &Period{Start: kafka.Offset(s.number(1)), MayReset: s.has("lost")})
	case "letter":
		s.DeadLetters = append(s.DeadLetters, DeadLetter{Hash: s.hash()})
	case "start":
		p.Progress = append(p.Progress, Progress{Operation: s.request().Operation, End: 1,
			Start: kafka.Offset(s.number(1)), Lag: int64(s.number(2)), Stale: s.has("stale"),
			Drained: s.has("drained")})
	case "get":
		f := &Fetch{Request: s.request(), Session: s.sessions[s.words[1]], Stale: s.has("stale")}
		if f.Outcome == check.OK {
			f.Deliveries = []Delivery{{Count: int16(s.number(2)), Hash: s.hash()}}
		}
		p.Fetches = append(p.Fetches, f)
	default:
		kind := Gap
		for kind.String() != verb { // panics on an unknown verb
			kind++
		}
		p.Acks = append(p.Acks, &Ack{s.request(), []AckedOffset{{0, kind}}, s.has("not-held")})
	}
}

func (s *script) request() Request {
	q := Request{Member: s.words[1], Sent: s.now, Received: s.now, Term: s.term,
		Operation: check.Operation{Call: s.event, Return: s.event + 1, Outcome: check.OK}}
	if s.has("lost") {
		q.Outcome, q.Return, q.Term = check.Unknown, check.Never, 0
	} else if s.has("failed") || s.has("not-held") {
		q.Outcome = check.Failed
	}
	return q
}

func (s *script) has(word string) bool { return slices.Contains(s.words, word) }

func (s *script) number(index int) int {
	n, err := strconv.Atoi(s.words[index])
	if err != nil {
		panic(err)
	}
	return n
}

func (s *script) hash() check.Hash {
	switch {
	case s.has("altered"):
		return 2
	case s.has("empty"):
		return 0
	}
	return 1
}
