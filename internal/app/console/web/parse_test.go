package web

import (
	"testing"
	"time"
)

func TestParseTime(t *testing.T) {
	const now = 1798519776680
	for text, want := range map[string]int64{
		"1798519776680": now, "1798519776680 ms": now, "1,798,519,776,680": now,
		"2026-12-29 04:49:36.680 UTC": now, "2026-12-29T05:49:36.680+01:00": now,
		"-1 min 5 s": now - 65000, "-5ms": now - 5, "5 ms": 5, "0": 0,
	} {
		if got, err := ParseTime(text, time.UnixMilli(now)); got != want || err != nil {
			t.Errorf("%q: got %d, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "1798519776", "20261229", "1969-12-31", "-1", "-1 month"} {
		if got, err := ParseTime(text, time.UnixMilli(now)); err == nil {
			t.Errorf("%q: got %d", text, got)
		}
	}
}

func TestCleanJSONKeepsValues(t *testing.T) {
	for text, want := range map[string]string{
		"\ufeff{\u00a0\"a\":\u200b\"\\\"\u00a0\"}": "{ \"a\": \"\\\"\u00a0\"}",
		"password=a\u00a0b":                        "password=a\u00a0b",
	} {
		if got := CleanJSON(text); got != want {
			t.Errorf("%q: got %q", text, got)
		}
	}
}
