package bench

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func second(n float64) time.Time { return time.Unix(0, int64(n*float64(time.Second))) }

// linesOf splits output into lines, of which the first arrives at second 1, the next at 2, and so
// on.
func linesOf(output string) (lines []outputLine) {
	for i, text := range strings.Split(output, "\n") {
		lines = append(lines, outputLine{second(float64(i + 1)), text})
	}
	return lines
}

func TestLineRecorderJoinsPartialLines(t *testing.T) {
	var recorder lineRecorder
	for _, part := range []string{"a", "b\nc\n", "\nd"} {
		if n, err := recorder.Write([]byte(part)); n != len(part) || err != nil {
			t.Fatalf("wrote %d bytes of %q: %v", n, part, err)
		}
	}
	var got []string
	for _, line := range recorder.lines() {
		got = append(got, line.text)
	}
	if !slices.Equal(got, []string{"ab", "c", ""}) {
		t.Errorf("got %q", got)
	}
}

func TestParseEndToEnd(t *testing.T) {
	const summary = "Avg latency: 2.4518 ms\nPercentiles: 50th = 1, 99th = 12, 99.9th = 31"
	for output, want := range map[string]endToEnd{
		"a warning\n0\t61.254\n1000\t2.107\n" + summary: {2.4518, 1, 12, second(2), second(4)},
		"0\t61.254\nAvg latency: 2.4518 ms":             {},
		summary:                                         {},
		"":                                              {},
	} {
		got, err := parseEndToEnd(linesOf(output))
		if got != want || (err != nil) != (want == endToEnd{}) {
			t.Errorf("%q: got %+v, %v", output, got, err)
		}
	}
}

func TestParseProducerP99(t *testing.T) {
	const (
		figures = " records sent, 998.9 records/sec (0.98 MB/sec), 4.10 ms avg latency, " +
			"412.00 ms max latency"
		progress = "4990" + figures + ".\nIn steady state.\n"
		total    = "10000" + figures + ", 4 ms 50th, 90 ms 95th, 300 ms 99th, 400 ms 99.9th.\n"
		steady   = "8000 steady state" + figures + ", 3 ms 50th, 9 ms 95th, 21 ms 99th, 40 ms 99.9th."
	)
	for output, want := range map[string]float64{progress + total + steady: 21, progress + total: 0} {
		if got, err := parseProducerP99(linesOf(output)); got != want || (err != nil) != (want == 0) {
			t.Errorf("%q: got %v, %v", output, got, err)
		}
	}
}

func TestConsumedBetween(t *testing.T) {
	reports := parseConsumed(linesOf("time, threadId, data.consumed.in.MB, MB.sec, " +
		"data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, " +
		`fetch.nMsg.sec
2026-01-01 12:00:02:000, 0, 1.0000, 1.0000, 1024, 1024.0000, 300, 700, 1.4286, 1462.8571
2026-01-01 12:00:03:000, 0, 11.0000, 10.0000, 11264, 10240.0000, 0, 1000, 10.0000, 10240.0000
a warning, with a comma
2026-01-01 12:00:05:000, 0, 51.0000, 20.0000, 52224, 20480.0000, 0, 2000, 20.0000, 20480.0000`))
	for _, c := range []struct{ began, ended, mib, seconds float64 }{
		{0, 9, 50, 3}, {2.5, 4, 25, 1.5}, {3.5, 4, 10, .5}, {0, 2, 0, 0}, {6, 9, 0, 0},
	} {
		mib, ran := consumedBetween(reports, second(c.began), second(c.ended))
		if mib != c.mib || ran.Seconds() != c.seconds {
			t.Errorf("%+v: got %v MiB in %v", c, mib, ran)
		}
	}
}

func TestCheckJavaToolsNamesWhatIsMissing(t *testing.T) {
	dir := t.TempDir()
	check := func(want string) {
		t.Helper()
		if err := checkJavaTools(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	t.Setenv("PATH", dir)
	t.Setenv("CLASSPATH", "")
	check("cannot run java")
	script := []byte("#!/bin/sh\necho no class $2 >&2\nexit 1\n")
	if err := os.WriteFile(filepath.Join(dir, "java"), script, 0o755); err != nil {
		t.Fatal(err)
	}
	check("set CLASSPATH")
	t.Setenv("CLASSPATH", dir)
	check("no class org.apache.kafka.tools.ProducerPerformance")
}
