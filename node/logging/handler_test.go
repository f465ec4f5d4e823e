package logging

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
)

type testLog struct {
	*Handler
	out   bytes.Buffer
	clock time.Time
}

func newTestLog(asJSON bool) *testLog {
	l := &testLog{clock: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)}
	l.Handler = New(&l.out, Options{JSON: asJSON, Now: func() time.Time { return l.clock }})
	return l
}

// expect checks the number of lines since its last call, and how the last one ends.
func (l *testLog) expect(t *testing.T, lines int, suffix string) {
	t.Helper()
	got := l.out.String()
	if n := strings.Count(got, "\n"); n != lines || !strings.HasSuffix(got, suffix+"\n") {
		t.Errorf("want %d lines ending in %s, got %d: %s", lines, suffix, n, got[max(0, len(got)-300):])
	}
	l.out.Reset()
}

func TestFormats(t *testing.T) {
	for asJSON, want := range map[bool]string{
		false: `2026-01-01T12:00:00.000Z WARN  slow node=1 g.isr="[1 2]" g.error="a b" g.waited=1.5s` +
			` g.password=[hidden]`,
		true: `{"time":"2026-01-01T12:00:00.000Z","level":"WARN","msg":"slow","node":1,"g.isr":[1,2],` +
			`"g.error":"a b","g.waited":"1.5s","g.password":"[hidden]"}`,
	} {
		l := newTestLog(asJSON)
		slog.New(l).With("node", 1).WithGroup("g").Warn("slow", "isr", []int32{1, 2},
			"error", errors.New("a b"), "waited", 1500*time.Millisecond+7, "password", "hunter2")
		l.expect(t, 1, want)
	}
}

func TestTextIsEscapedAndBounded(t *testing.T) {
	const controls = "\n\r\x1b\x7f\u009b\u202e\u2028\U000e0001"
	for _, asJSON := range []bool{false, true} {
		l := newTestLog(asJSON)
		l.Log(env.LevelInfo, controls+"\xff", "group", controls, "long", strings.Repeat("ä", 9000))
		line := strings.TrimSuffix(l.out.String(), "\n")
		if strings.ContainsAny(line, controls) || len(line) > 2*textBytesMax {
			t.Errorf("got %q", line)
		}
		var event struct{ Group string }
		if err := json.Unmarshal([]byte(line), &event); asJSON && event.Group != controls {
			t.Errorf("%v: %s", err, line)
		}
	}
}

func TestQuotesAndBackslashesCanBePasted(t *testing.T) {
	for value, want := range map[string]string{
		`GRANT ALL ON "a b" TO "c"`: "`GRANT ALL ON \"a b\" TO \"c\"`",
		`printf 'a\n'`:              "`printf 'a\\n'`",
		"run `echo \"a\"` again":    "``run `echo \"a\"` again``",
		"run `echo \"a\"`":          "`` run `echo \"a\"` ``",
		"\"` forged=`1":             "``\"` forged=`1``",
		"\"a\"\n\x1b":               "`\"a\"\\n\\u001b`",
		"run `ls` again":            "\"run `ls` again\"",
	} {
		l := newTestLog(false)
		l.Log(env.LevelError, `see "x"`, "error", errors.New(value), "next", "a b")
		l.expect(t, 1, `see "x" error=`+want+` next="a b"`)

		l = newTestLog(true)
		l.Log(env.LevelError, "failed", "error", errors.New(value))
		var event struct{ Error string }
		if err := json.Unmarshal(l.out.Bytes(), &event); event.Error != value {
			t.Errorf("%v: %s", err, &l.out)
		}
	}
}

func TestRateLimitCountsSuppressedEventsPerClass(t *testing.T) {
	l := newTestLog(false)
	flood := func(events int) {
		for i := range events {
			l.Log(env.LevelInfo, "leader changed", "partition", i)
		}
	}
	flood(100_000)
	l.Log(env.LevelInfo, "other")
	l.expect(t, burstLines+1, "other")
	l.clock = l.clock.Add(interval)
	l.Tick()
	l.expect(t, 1, `event="leader changed" count=99900`)
	flood(500)
	l.Flush()
	l.expect(t, refillLines+1, "count=490")
	l.SetLevel(env.LevelDebug)
	flood(500)
	l.expect(t, 500, "partition=499")
}

func TestIdenticalWarningsAreLoggedOnce(t *testing.T) {
	l := newTestLog(false)
	for i := range 50 {
		l.clock = l.clock.Add(time.Millisecond)
		l.Log(env.LevelWarn, "unreachable", "broker", i%2)
	}
	l.Flush()
	l.expect(t, 3, "count=48")
}

func TestMemoryIsBounded(t *testing.T) {
	l := newTestLog(false)
	for i := range 5 * bucketsMax {
		l.Notice(fmt.Errorf("%dth word", i))
	}
	if n := len(l.limiter.byKey); n != bucketsMax+1 {
		t.Errorf("%d buckets", n)
	}
	l.clock = l.clock.Add(time.Hour)
	if l.Tick(); len(l.limiter.byKey) > 0 {
		t.Errorf("%d idle buckets", len(l.limiter.byKey))
	}
}

func TestAuditLogIgnoresLevel(t *testing.T) {
	l := newTestLog(false)
	l.SetLevel(env.LevelError)
	for range 2 * burstLines {
		l.Notice(errors.New("audit: denied"))
		l.Notice(errors.New("filtered"))
		l.Log(env.LevelWarn, "filtered")
	}
	l.expect(t, 2*burstLines, "audit: denied")
}

func TestQueueCountsDroppedLines(t *testing.T) {
	reader, writer := io.Pipe()
	dropped := 0
	q := NewQueue(writer, func(lines int) { dropped += lines })
	line := []byte(strings.Repeat("x", 1<<16) + "\n")
	total := 3 * queueBytesMax / len(line)
	for range total {
		_, _ = q.Write(line)
	}
	if q.Close(0) {
		t.Error("Close reports success while the writer is blocked")
	}
	go func() {
		q.Close(time.Hour)
		writer.Close()
	}()
	read, _ := io.Copy(io.Discard, reader)
	if written := int(read) / len(line); dropped == 0 || written+dropped != total {
		t.Errorf("%d written and %d dropped of %d", written, dropped, total)
	}
}
