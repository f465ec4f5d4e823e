package checker

import (
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history"
)

// sequential expands operations such as "send value:1 > ok offset:0", separated by semicolons, and
// the rules of their topic. Operation i is on the lines 2i and 2i+1, counting from 1.
func sequential(rules, operations string) (events []history.Event) {
	words := regexp.MustCompile(`[a-z][a-z_-]*`)
	object := func(fields string) string {
		quoted := words.ReplaceAllString(strings.Join(strings.Fields(fields), ","), `"$0"`)
		return "{" + strings.ReplaceAll(quoted, `"true"`, "true") + "}\n"
	}
	text := object("type:topic " + rules)
	for i, op := range strings.Split(operations, ";") {
		call, result, _ := strings.Cut(strings.TrimSpace(op), " > ")
		text += object(fmt.Sprintf("type:invoke process:%d f:%s", i, call))
		text += object(fmt.Sprintf("process:%d type:%s", i, result))
	}
	suite.MustSucceed(history.Read(strings.NewReader(text), func(e history.Event) error {
		events = append(events, e)
		return nil
	}))
	return events
}

const (
	sendA    = "send value:a key:k > ok offset:0;"
	sendB    = "send value:b key:j > ok offset:1;"
	weakB    = "send value:b acks:1 > ok offset:1;"
	inTxn    = "send value:a txn:t > ok offset:0;"
	scanA    = "scan > ok records:[[0,a]]"
	scanB    = "scan > ok records:[[1,b]]"
	scanBoth = "scan > ok records:[[0,a],[1,b]]"
	isolated = "scan isolation:read_committed > ok "
)

func twice(operation string) string { return operation + operation }

// verdict is a history, and its result or the names of its anomalies.
type verdict struct{ want, rules, operations string }

func TestVerdicts(t *testing.T) {
	expectVerdicts(t, []verdict{
		{"pass", "", sendA + sendB + scanBoth},
		{"undecided", "", sendA + sendB + "poll > ok records:[[0,a]]"},
		{"undecided", "", "send value:a > info; scan > ok"},
		{"undecided", "", sendA + "append value:b > ok;" + scanBoth},
		{"pass", "", sendA + "append value:b > fail;" + scanA},
		{"undecided", "", sendA + "delete-topic > ok;" + sendA + scanA},
		{"undecided", "retention:true", sendA + "scan > ok start:1 end:1"},

		{LostWrite, "", sendA + weakB + scanA},
		{"pass", "weak_acks:true", sendA + weakB + scanA},
		{LostWrite, "weak_acks:true", sendA + weakB + scanB},
		{LostWrite + " " + StaleRead, "weak_acks:true", sendA + weakB + scanBoth + ";" + scanA},
		{LostWrite, "", sendA + "send value:b > ok;" + scanA},
		{InconsistentOffsets + " " + LostWrite, "", sendA + sendA + scanA},
		{PhantomRead, "lossy:true", sendA + scanBoth},
		{"pass", "foreign:true", sendA + scanBoth},
		{Duplicate, "", sendA + "scan > ok records:[[0,a],[1,a]]"},
		{Duplicate, "", "send value:a producer:p sequence:0 > ok offset:0;" +
			"send value:a producer:p sequence:0 > ok offset:1"},

		{"pass", "", twice("send values:[a,b] > info;") + scanBoth},
		{"pass", "", twice("send value:a > ok;") + "scan > ok records:[[0,a],[1,a]]"},
		{"undecided", "", twice("send value:a > ok;") + scanA},
		{"undecided", "", twice("send values:[a,b] > info;") + scanA},
		{"undecided", "", twice("send values:[b,a] > info;") + scanBoth},
		{"undecided", "", twice("send value:b producer:p > info;") + "send value:a producer:p > ok;" +
			scanBoth},
		{"undecided", "foreign:true", twice("send values:[a,c] > info;") + sendB + scanBoth},
		{"undecided", "compacted:true", twice("send value:a key:k > info;") + sendB + scanBoth + ";" +
			scanB},
		{"undecided", "", "send value:a txn:t > info; send value:a txn:u > info;" +
			isolated + "records:[[0,a]]; commit txn:t > ok; commit txn:u > ok"},

		{StaleRead, "", sendA + "offsets > ok end:0;" + scanA},
		{"pass", "stale:true", sendA + "offsets > ok end:0;" + scanA},
		{FutureRead, "", scanA + "; send value:a > info"},
		{RealTimeOrder, "", sendB + sendA + scanBoth},
		{"pass", "", "send value:b > info;" + sendA + scanBoth},
		{NonmonotonicSend, "", "send value:b producer:p > info; send value:a producer:p > ok;" +
			scanBoth},
		{"pass", "", "send value:b producer:p sequence:0 > info;" +
			"send value:a producer:p sequence:2147483647 > ok;" + scanBoth},
		{PollSkip, "", sendA + sendB + "poll offset:0 > ok records:[[1,b]];" + scanBoth},
		{InvalidBounds, "stale:true", sendA + "poll > ok records:[[0,a]] end:0"},

		{LostWrite, "", sendA + sendB + scanB + " start:1"},
		{"pass", "retention:true", sendA + sendB + scanB},
		{DeletedRead, "", sendA + "delete-records offset:1 > ok;" + scanA},
		{LostWrite, "", sendA + "delete-records > ok;" + sendB + "scan > ok"},
		{LostWrite, "compacted:true", sendA + sendB + "send value:c key:k > info;" + scanB},
		{"pass", "compacted:true", sendA + "send value:b key:k > info;" + scanB},
		{"undecided", "compacted:true", "send value:a > ok offset:0;" + sendB + scanB},
		{OffsetGap, "dense:true", sendB + scanB},
		{"linearizable", "dense:true retention:true", sendB + scanB + " start:1 end:2"},

		{AbortedRead, "", inTxn + "abort txn:t > ok;" + isolated + "records:[[0,a]]"},
		{"pass", "", inTxn + "abort txn:t > ok;" + scanA},
		{"undecided", "", inTxn + "abort txn:t > ok; commit txn:t > ok;" + isolated + "records:[[0,a]]"},
		{PrecommittedRead, "", inTxn + isolated + "records:[[0,a]]; commit txn:t > ok"},
		{LostWrite, "", inTxn + "commit txn:t > ok;" + isolated},
		{LostWrite, "", inTxn + "send value:b txn:t > ok offset:1; commit txn:t > info;" +
			isolated + "records:[[0,a]]"},
		{"undecided", "", inTxn + "commit txn:t > ok;" + isolated + "stable:0 end:1"},
		{"undecided", "", inTxn + sendB + isolated},
		{"pass", "", inTxn + sendB + "commit txn:t > info;" + isolated + "records:[[1,b]]"},
		{LostWrite, "", inTxn + sendB + "send value:c txn:t partition:1 > ok; commit txn:t > info;" +
			"poll partition:1 isolation:read_committed > ok records:[[0,c]];" +
			isolated + "records:[[1,b]]"},
	})
}

func TestOnlyAnOpenTransactionStopsAScan(t *testing.T) {
	const (
		poll    = "poll isolation:read_committed > ok "
		read    = sendA + sendB + poll + "records:[[0,a],[1,b]];"
		pending = "send value:x txn:t > info;"
		third   = "send value:c > ok offset:2; poll > ok records:[[2,c]];"
		cutOff  = LostWrite + " " + StaleRead
	)
	expectVerdicts(t, []verdict{
		{cutOff, "", read + pending + isolated},
		{LostWrite, "", read + pending + isolated + "start:0 end:2"},
		{"pass", "", sendA + pending + third + isolated + "records:[[0,a]]"},
		{cutOff, "", inTxn + pending + sendB + third + isolated + "records:[[1,b]]"},
		{cutOff, "", inTxn + sendB + poll + "records:[[1,b]];" + isolated},
		{"pass", "", inTxn + sendB + "delete-records offset:1 > ok;" + scanB + ";" + isolated},

		{LostWrite, "", read + isolated + "stable:0 end:2"},
		{InvalidBounds, "", read + isolated + "records:[[0,a],[1,b]] stable:1 end:2"},
		{InvalidBounds, "", read + isolated + "records:[[0,a],[1,b]] stable:9 end:2"},
		{"undecided", "", inTxn + "commit txn:t > info; abort txn:t > ok;" +
			isolated + "records:[[0,a]]"},

		{"pass", "foreign:true", sendA + third + isolated + "records:[[0,a]] end:3"},
		{"pass", "start:2", third + isolated + "stable:0 end:3"},
		{LostWrite, "foreign:true", sendA + sendB + isolated + "records:[[0,a]] end:2"},
	})
}

func TestRemovalsNeedACause(t *testing.T) {
	const (
		both      = sendA + sendB
		newer     = both + "send value:c key:k txn:t > ok offset:2;"
		first     = "send value:a key:k producer:p sequence:0 > "
		deleteA   = "delete-records offset:1 > ok;"
		skipA     = "poll offset:0 > ok records:[[1,b]];"
		onlyB     = isolated + "records:[[1,b]] "
		compacted = isolated + "records:[[1,b],[2,c]]"
		scanCopy  = "scan > ok records:[[1,a]]"
	)
	expectVerdicts(t, []verdict{
		{LostWrite, "compacted:true", newer + "commit txn:t > info;" + onlyB + "stable:4 end:4"},
		{PollSkip, "compacted:true", newer + onlyB + "; commit txn:t > ok;" + compacted},
		{"pass", "compacted:true", newer + "commit txn:t > info;" + compacted},

		{Duplicate, "stale:true", first + "ok offset:0;" + first + "ok offset:1;" + deleteA + scanCopy},
		{"pass", "stale:true", first + "ok offset:0;" + deleteA + first + "ok offset:1;" + scanCopy},
		{NonmonotonicSend, "stale:true", "send value:b producer:p sequence:1 > ok offset:0;" +
			first + "ok offset:1;" + deleteA + scanCopy},
		{"pass", "stale:true compacted:true", first + "ok offset:0;" + deleteA +
			"send value:b key:k > ok offset:1;" + first + "info; scan > ok records:[[2,a]]"},

		{RealTimeOrder, "", sendA + "delete-records offset:9 > ok;" + sendB + "scan > ok"},
		{RealTimeOrder, "", sendA + "delete-records > ok start:5;" + sendB + "scan > ok"},
		{InvalidBounds, "", both + "delete-records offset:2 > ok start:0;" + scanBoth},
		{DeletedRead, "", both + "delete-records > ok;" + scanB},
		{"pass", "stale:true", both + "delete-records > ok;" + scanB},

		{PollSkip, "retention:true", both + skipA + scanBoth},
		{PollSkip, "retention:true", both + scanB + ";" + scanBoth},
		{PollSkip, "", both + "delete-records offset:1 > info;" + skipA + scanBoth},
		{"pass", "retention:true stale:true", both + skipA + scanBoth},
	})
}

func TestDenseLogs(t *testing.T) {
	expectVerdicts(t, []verdict{
		{OffsetGap, "dense:true", sendB + "poll > ok records:[[1,b]]"},
		{"pass", "dense:true", "send value:a > info;" + sendB + "poll > ok records:[[1,b]]"},
		{"pass", "dense:true", "send value:a txn:t > fail; abort txn:t > ok;" + sendB + scanB},
		{"pass", "dense:true", "send value:b producer:p sequence:1 > info;" +
			"send value:a producer:p sequence:0 > ok offset:0;" +
			"send value:b producer:p sequence:1 > ok offset:1;" + scanBoth + " start:0 end:2"},
	})
}

func expectVerdicts(t *testing.T, cases []verdict) {
	t.Helper()
	for _, c := range cases {
		events := sequential(c.rules, c.operations)
		report := mustCheck(events)
		got := string(report.Result)
		if report.Result == Fail {
			got = strings.Join(slices.Sorted(maps.Keys(report.Counts)), " ")
		}
		if got != c.want {
			t.Errorf("got %s, want %s:\n%s", got, c.want, explain(events, report))
		}
		suite.NoError(t, report.WritePage(new(strings.Builder)))
	}
}

func TestAPermittedLossIsStillNotLinearizable(t *testing.T) {
	events := sequential("weak_acks:true", sendA+weakB+scanA)
	report := mustCheck(events)
	loss := report.Permitted[0]
	if report.Linearizable != Fail || !loss.WeakAcks || !slices.Equal(loss.Lines, []int{4, 5, 6, 7}) {
		t.Errorf("%+v", report)
	}
	if strict := suite.Must(Check(t.Context(), events, Options{Strict: true})); strict.Result != Fail {
		t.Error("the strict result is", strict.Result)
	}
}

func TestAllowUnreadAcceptsOnlyTails(t *testing.T) {
	for read, want := range map[string]Result{
		"poll > ok records:[[0,a]]": Pass,
		"poll > ok records:[[1,b]]": Undecided,
		"poll > ok":                 Undecided,
		scanA:                       Fail,
	} {
		events := sequential("", sendA+sendB+read)
		report := suite.Must(Check(t.Context(), events, Options{AllowUnread: true}))
		isAdvised := strings.Contains(mustCheck(events).details(), "--allow-unread")
		if report.Result != want || isAdvised != (want == Pass) {
			t.Errorf("want %s, advised %t:\n%s", want, isAdvised, explain(events, report))
		}
	}
}

func TestAFaultAfterTheLastReadIsUndecided(t *testing.T) {
	const pollA, pollBoth = "poll > ok records:[[0,a]]", "poll > ok records:[[0,a],[1,b]]"
	for _, c := range []struct {
		rules, operations string
		// before counts the events that follow the fault.
		before int
		want   Result
	}{
		{"", sendA + scanA, 0, Undecided},
		{"", sendA + scanA, 1, Undecided},
		{"", sendA + scanA, 2, Pass},
		{"", sendA + pollA + "; poll offset:1 > ok", 2, Undecided},
		{"", sendA + pollA + ";" + sendB + "poll offset:1 > ok records:[[1,b]]", 4, Undecided},
		{"", sendA + pollA + ";" + sendB + pollBoth, 4, Pass},
		{"", sendA + pollA + "; scan partition:1 > ok", 2, Undecided},
		{"", sendA + pollA + "; delete-topic > ok", 0, Pass},
		{"retention:true", sendA + pollA + ";" + sendB + scanB + " start:1", 4, Pass},
		{"compacted:true", sendA + pollA + "; send value:b key:k > ok offset:1;" + scanB, 2, Pass},
	} {
		events := sequential(c.rules, c.operations)
		events = slices.Insert(events, len(events)-c.before, history.Event{Type: history.Fault})
		events = append(events, history.Event{Type: history.Heal})
		if report := mustCheck(events); report.Result != c.want {
			t.Errorf("want %s:\n%s", c.want, explain(events, report))
		}
		report := suite.Must(Check(t.Context(), events, Options{AllowUnread: true}))
		isQualified := strings.Contains(report.Headline(), "after the last fault")
		if report.Result != Pass || isQualified != (c.want == Undecided) {
			t.Errorf("with AllowUnread:\n%s", explain(events, report))
		}
	}
}

func TestACounterexampleOmitsARedundantRead(t *testing.T) {
	events := sequential("", "send value:a > info;"+scanA+"; scan > ok records:[[0,a],[1,a]]")
	got := mustCheck(events).Anomalies[0]
	if !slices.Equal(got.Lines, []int{2, 3, 6, 7}) || strings.Contains(got.Message, "lines 4") {
		t.Error(got.Lines, got.Message)
	}
}

func TestAnInterruptedCheckIsUndecided(t *testing.T) {
	events := workload{Operations: 3000, Clients: 3, BatchMax: 1}.events()
	for _, phase := range []string{"reading", "reconstructing", "checking", "searching"} {
		ctx, cancel := context.WithCancel(t.Context())
		report := suite.Must(Check(ctx, events, Options{Progress: func(step string) {
			if strings.HasPrefix(step, phase) {
				cancel()
			}
		}}))
		cancel()
		if report.Result != Undecided || report.Linearizable != Undecided {
			t.Error(phase, report.Headline())
		}
		suite.NoError(t, report.WritePage(new(strings.Builder)))
	}
}

func TestTextFromTheHistoryStaysText(t *testing.T) {
	const markup = "</script><img src=x>\x1b"
	report := mustCheck([]history.Event{
		{Type: history.Header, Text: markup},
		{Type: history.Fault, Process: markup, Text: markup},
		{Type: history.Invoke, Process: markup, Topic: markup, F: "send", Values: []string{markup}},
		{Type: history.OK, Process: markup, Offset: new(int64(0))},
		{Type: history.Invoke, Process: markup, Topic: markup, F: "scan"},
		{Type: history.OK, Process: markup},
	})
	var page strings.Builder
	suite.NoError(t, report.WritePage(&page))
	if strings.Contains(page.String(), "<img") || strings.Contains(page.String(), "\x1b") {
		t.Error("the page has unescaped text")
	}
	// Porcupine assigns a state to innerHTML, so JSON's escapes are not enough.
	if !regexp.MustCompile(`"StateDescription":"[^"]*u0026lt;img`).MatchString(page.String()) {
		t.Error("the state is not escaped as HTML")
	}
}

func TestTheManualIsCurrent(t *testing.T) {
	manual := string(suite.Must(os.ReadFile("../../../docs/lab/histories.md")))
	manual += string(suite.Must(os.ReadFile("../../../docs/reference/history-format.md")))
	example := string(suite.Must(os.ReadFile("../../../examples/histories/lost-write.jsonl")))
	source := func(visit func(history.Event) error) error {
		return history.Read(strings.NewReader(example), visit)
	}
	var output strings.Builder
	suite.NoError(t, suite.Must(CheckSource(t.Context(), source, Options{})).WriteText(&output))
	for _, text := range slices.Concat(names, []string{example, output.String()}) {
		if !strings.Contains(manual, text) {
			t.Errorf("the manual lacks:\n%s", text)
		}
	}
}
