package edn

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"odradek/internal/lab/history"
	"odradek/internal/lab/history/checker"
	"odradek/internal/testing/suite"
)

func checkText(t *testing.T, text string) (*checker.Report, error) {
	source := func(visit func(history.Event) error) error {
		return Read(strings.NewReader(text), visit)
	}
	return checker.CheckSource(t.Context(), source, checker.Options{})
}

func line(process int, kind, f, value string) string {
	return fmt.Sprintf("{:type :%s, :process %d, :f :%s, :value %s}\n", kind, process, f, value)
}

func op(f, value, kind, result string) string {
	return line(0, "invoke", f, value) + line(0, kind, f, result)
}

func send(value, offset int) string {
	call := fmt.Sprintf(`[[:send "4" %d]]`, value)
	return op("send", call, "ok", fmt.Sprintf(`[[:send "4" [%d %d]]]`, offset, value))
}

func poll(records string) string {
	return op("poll", "[[:poll]]", "ok", `[[:poll {"4" [`+records+`]}]]`)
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
	sent := send(1, 10) + send(2, 20) + send(3, 30)
	all := poll("[10 1] [20 2] [30 3]")
	rewind := op("assign", `["4"] :seek-to-beginning? true`, "ok", `["4"]`)
	twice := `[[:poll {"4" [[10 1] [20 2] [30 3]]}] [:poll {"4" [[30 3]]}]]`
	both := func(kind string) string {
		return op("txn", `[[:send "4" 1] [:send "4" 2]]`, kind, `[[:send "4" [0 1]] [:send "4" [1 2]]]`)
	}
	withoutOffsets := op("txn", `[[:send "4" 1] [:send "4" 2]]`, "info", "nil")
	for _, c := range []struct{ want, text string }{
		{"pass", printed},
		{"pass", send(1, 0) + poll("[0N 1N]")},
		{"pass", sent + all + op("poll", "nil", "ok", `nil :rebalance-log [{:keys ["4"]}]`) + all},
		{"pass", both("info") + both("ok") + poll("[0 1] [1 2]")},
		{"pass", op("txn", "[[:send 4 1] [:send 4 2]]", "info", "[[:send 4 [0 1]]]") +
			poll("[0 1] [1 2]")},
		{"pass", sent + all + rewind + all},
		{"pass", sent + all + op("crash", "nil", "info", "nil") + all},
		{"pass", sent + op("subscribe", "[4]", "ok", "[4]") + all + all},
		{"pass", sent + op("txn", "[[:poll]]", "fail", `[[:poll {"4" [[10 1]]}]]`) + all},
		{"pass", sent + op("poll", "nil", "ok", twice+` :rebalance-log [{:keys ["4"]}]`)},
		{"pass", both("info") + poll("[0 1] [1 2]")},
		{"nonmonotonic-poll", sent + op("poll", "nil", "ok", twice)},
		{"nonmonotonic-poll", sent + all + op("assign", `["4"]`, "ok", "nil") + all},
		{"poll-skip", sent + poll("[10 1]") + poll("[30 3]") + rewind + all},
		{"lost-write", sent + poll("[20 2] [30 3]")},
		{"lost-write", both("info") + poll("[1 2]")},
		{"aborted-read", both("fail") + poll("[0 1]")},
		{"duplicate", sent + all + poll("[40 3]")},
		{"precommitted-read", op("txn", "nil", "ok", "[[:send 1 [0 5]] [:poll {1 [[0 5]]}]]")},
		{"circular-read", line(1, "invoke", "txn", "[[:poll] [:send 2 6]]") +
			op("txn", "[[:poll] [:send 1 5]]", "ok", "[[:poll {2 [[0 6]]}] [:send 1 [0 5]]]") +
			line(1, "ok", "txn", "[[:poll {1 [[0 5]]}] [:send 2 [0 6]]]")},
		{"undecided", sent + poll("[10 1]")},
		{"undecided", withoutOffsets + poll("[0 1]")},
		{"pass", withoutOffsets + poll("[0 1] [1 2]")},
		{"undecided", sent + all + op("cas", "[1 2]", "ok", "[1 2]")},
		{"undecided", sent + poll("[30 3]") + line(0, "invoke", "poll", "[[:poll]]")},
	} {
		report := suite.Must(checkText(t, c.text))
		got := string(report.Result)
		if report.Result == checker.Fail {
			got = strings.Join(slices.Sorted(maps.Keys(report.Counts)), " ")
		}
		if got != c.want || !Detect([]byte(c.text)) {
			t.Errorf("got %s, want %s:\n%s", got, c.want, c.text)
		}
	}
}

func TestEventsKeepTheirLines(t *testing.T) {
	var got []string
	in := iotest.OneByteReader(strings.NewReader(byteOrderMark + printed))
	suite.NoError(t, Read(in, func(e history.Event) error {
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
		line(0, "ok", "poll", "nil"), line(0, "invoke", "txn", "[[:append 1 2]]"),
	} {
		_, err := checkText(t, send(1, 0)+text)
		if err == nil || !strings.HasPrefix(err.Error(), "line 3: ") {
			t.Errorf("%.40s: %v", text, err)
		}
	}
}

func TestACompletionMustMatchItsInvocation(t *testing.T) {
	for _, result := range []string{"[[:send 4 [0 1]]]", "[[:send 4 [0 1]] [:send 4 [1 9]]]"} {
		_, err := checkText(t, op("txn", "[[:send 4 1] [:send 4 2]]", "ok", result))
		if err == nil || err.Error() != "line 2: the sends differ from the invocation on line 1" {
			t.Errorf("%s: %v", result, err)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(printed)
	f.Add(send(1, 0) + send(2, 1) + poll("[0 1] [1 2]"))
	f.Fuzz(func(t *testing.T, text string) {
		if report, err := checkText(t, text); err == nil {
			suite.NoError(t, report.WritePage(io.Discard))
		}
	})
}
