package tiering

import (
	"testing"
	"time"

	"odradek/core/kafka"
)

func TestQuotaSpacesSegments(t *testing.T) {
	var q quota
	for _, step := range []struct {
		at               time.Duration
		perSecond, bytes int64
		wait             time.Duration
	}{
		{0, 100, 250, 0},
		{time.Second, 100, 100, 1500 * time.Millisecond},
		{2500 * time.Millisecond, 100, 1 << 30, 0},
		{3 * time.Second, 1 << 20, 1 << 20, 0}, // a new rate cancels the debt
		{time.Hour, 1 << 20, 1 << 20, 0},
		{time.Hour, 1 << 20, 1, time.Second}, // idle time is no credit
	} {
		if wait := q.take(step.perSecond, kafka.Instant(step.at), step.bytes); wait != step.wait {
			t.Errorf("%+v: waits %v", step, wait)
		}
	}
}
