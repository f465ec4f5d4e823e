package jepsen

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
)

func checkText(t *testing.T, text string) (*checker.Report, error) {
	source := func(visit func(history.Event) error) error {
		return readEDN(strings.NewReader(text), visit)
	}
	return checker.CheckSource(t.Context(), source, checker.Options{})
}

func ednLine(process int, kind, f, value string) string {
	return fmt.Sprintf("{:type :%s, :process %d, :f :%s, :value %s}\n", kind, process, f, value)
}

func ednOp(f, value, kind, result string) string {
	return ednLine(0, "invoke", f, value) + ednLine(0, kind, f, result)
}

func ednSend(value, offset int) string {
	call := fmt.Sprintf(`[[:send "4" %d]]`, value)
	return ednOp("send", call, "ok", fmt.Sprintf(`[[:send "4" [%d %d]]]`, offset, value))
}

func ednPoll(records string) string {
	return ednOp("poll", "[[:poll]]", "ok", `[[:poll {"4" [`+records+`]}]]`)
}

const printed = `; as a REPL prints it
[#jepsen.history.Op{:process :nemesis :type :info :f :start-partition :value :majority}
 {:process :nemesis :type :info :f :start-partition :value [:isolated {"n1" #{"n2"}}]}
 {:process 1 :type :invoke :f :send :time 5 #_:discarded
  :value [[:send :k 1]]}
 {:process 1 :type :info :f :send :value [[:send :k [nil 1]]]
  :error (#object[Timeout 0x1f "a \"}\""] 1/2 ##Inf \] #inst "2024" #"x" #:a{:b #'c/d})}
 {:process :nemesis :type :info :f :stop-partition}
 {:process :nemesis :type :info :f :stop-partition :value :network-healed}
 {:process 2 :type :invoke :f :poll :value [[:poll]]}
 {:process 2 :type :ok :f :poll :value [[:poll {:k ([70N 1])}]]}]`

func TestVerdicts(t *testing.T) {
	sent := ednSend(1, 10) + ednSend(2, 20) + ednSend(3, 30)
	all := ednPoll("[10 1] [20 2] [30 3]")
	rewind := ednOp("assign", `["4"] :seek-to-beginning? true`, "ok", `["4"]`)
	twice := `[[:poll {"4" [[10 1] [20 2] [30 3]]}] [:poll {"4" [[30 3]]}]]`
	both := func(kind string) string {
		return ednOp("txn", `[[:send "4" 1] [:send "4" 2]]`,
			kind, `[[:send "4" [0 1]] [:send "4" [1 2]]]`)
	}
	withoutOffsets := ednOp("txn", `[[:send "4" 1] [:send "4" 2]]`, "info", "nil")
	for _, c := range []struct{ want, text string }{
		{"pass", printed},
		{"pass", ednSend(1, 0) + ednPoll("[0N 1N]")},
		{"pass", sent + all + ednOp("poll", "nil", "ok", `nil :rebalance-log [{:keys ["4"]}]`) + all},
		{"pass", both("info") + both("ok") + ednPoll("[0 1] [1 2]")},
		{"pass", ednOp("txn", "[[:send 4 1] [:send 4 2]]", "info", "[[:send 4 [0 1]]]") +
			ednPoll("[0 1] [1 2]")},
		{"pass", sent + all + rewind + all},
		{"pass", sent + all + ednOp("crash", "nil", "info", "nil") + all},
		{"pass", sent + ednOp("subscribe", "[4]", "ok", "[4]") + all + all},
		{"pass", sent + ednOp("txn", "[[:poll]]", "fail", `[[:poll {"4" [[10 1]]}]]`) + all},
		{"pass", sent + ednOp("poll", "nil", "ok", twice+` :rebalance-log [{:keys ["4"]}]`)},
		{"pass", both("info") + ednPoll("[0 1] [1 2]")},
		{"nonmonotonic-poll", sent + ednOp("poll", "nil", "ok", twice)},
		{"nonmonotonic-poll", sent + all + ednOp("assign", `["4"]`, "ok", "nil") + all},
		{"poll-skip", sent + ednPoll("[10 1]") + ednPoll("[30 3]") + rewind + all},
		{"lost-write", sent + ednPoll("[20 2] [30 3]")},
		{"lost-write", both("info") + ednPoll("[1 2]")},
		{"aborted-read", both("fail") + ednPoll("[0 1]")},
		{"duplicate", sent + all + ednPoll("[40 3]")},
		{"precommitted-read", ednOp("txn", "nil", "ok", "[[:send 1 [0 5]] [:poll {1 [[0 5]]}]]")},
		{"circular-read", ednLine(1, "invoke", "txn", "[[:poll] [:send 2 6]]") +
			ednOp("txn", "[[:poll] [:send 1 5]]", "ok", "[[:poll {2 [[0 6]]}] [:send 1 [0 5]]]") +
			ednLine(1, "ok", "txn", "[[:poll {1 [[0 5]]}] [:send 2 [0 6]]]")},
		{"undecided", sent + ednPoll("[10 1]")},
		{"undecided", withoutOffsets + ednPoll("[0 1]")},
		{"pass", withoutOffsets + ednPoll("[0 1] [1 2]")},
		{"undecided", sent + all + ednOp("cas", "[1 2]", "ok", "[1 2]")},
		{"undecided", sent + ednPoll("[30 3]") + ednLine(0, "invoke", "poll", "[[:poll]]")},
	} {
		report := suite.Must(checkText(t, c.text))
		got := string(report.Result)
		if report.Result == checker.Fail {
			got = strings.Join(slices.Sorted(maps.Keys(report.Counts)), " ")
		}
		if got != c.want || !detectEDN([]byte(c.text)) {
			t.Errorf("got %s, want %s:\n%s", got, c.want, c.text)
		}
	}
}

func TestEventsKeepTheirLines(t *testing.T) {
	var got []string
	in := iotest.OneByteReader(strings.NewReader(byteOrderMark + printed))
	suite.NoError(t, readEDN(in, func(e history.Event) error {
		got = append(got, fmt.Sprintf("%d:%s", e.Line, e.Type))
		return nil
	}))
	if strings.Join(got, " ") != "1:topic 2:fault 4:invoke 6:info 8:heal 10:invoke 11:ok" {
		t.Fatal(got)
	}
}

func TestTruncatedFilesAreUndecided(t *testing.T) {
	for length := range len(printed) {
		report, err := checkText(t, printed[:length])
		if err != nil || report.Result != checker.Undecided {
			t.Fatalf("%d bytes: %v, %+v", length, err, report)
		}
	}
}

func TestMistakesNameTheirLine(t *testing.T) {
	for _, text := range []string{
		"{:valid? true}", "{:type}", "{:type ]", strings.Repeat("[", 999), strings.Repeat("#_", 999),
		ednLine(0, "ok", "poll", "nil"), ednLine(0, "invoke", "txn", "[[:append 1 2]]"),
	} {
		_, err := checkText(t, ednSend(1, 0)+text)
		if err == nil || !strings.HasPrefix(err.Error(), "line 3: ") {
			t.Errorf("%.40s: %v", text, err)
		}
	}
}

func TestACompletionMustMatchItsInvocation(t *testing.T) {
	for _, result := range []string{"[[:send 4 [0 1]]]", "[[:send 4 [0 1]] [:send 4 [1 9]]]"} {
		_, err := checkText(t, ednOp("txn", "[[:send 4 1] [:send 4 2]]", "ok", result))
		if err == nil || err.Error() != "line 2: the sends differ from the invocation on line 1" {
			t.Errorf("%s: %v", result, err)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(printed)
	f.Add(ednSend(1, 0) + ednSend(2, 1) + ednPoll("[0 1] [1 2]"))
	f.Fuzz(func(t *testing.T, text string) {
		if report, err := checkText(t, text); err == nil {
			suite.NoError(t, report.WritePage(io.Discard))
		}
	})
}
