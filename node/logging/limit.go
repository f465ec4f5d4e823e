package logging

import (
	"log/slog"
	"slices"
	"time"
)

const (
	// A class of events may log a burst of burstLines, which is enough for the failover of a small
	// cluster. After that, it may log refillLines per interval.
	burstLines  = 100
	refillLines = 10
	interval    = 10 * time.Second
	// bucketsMax limits the number of buckets. It is several times the number of distinct log messages
	// in the program. Classes beyond the limit share one bucket per level.
	bucketsMax    = 1024
	overflowClass = "(other messages)"
)

// limiter keeps a token bucket for each class of events that was logged recently.
type limiter struct {
	byKey map[bucketKey]*bucket
	// buckets are in order of creation, which keeps reports deterministic.
	buckets []*bucket
	// began is the start of the current interval.
	began time.Time
}

type bucketKey struct {
	class string
	level slog.Level
}

type bucket struct {
	bucketKey
	used, suppressed int
	// seen are the fingerprints of this interval's warnings and errors.
	seen []uint64
}

// bucket finds or creates the bucket of a class.
func (l *limiter) bucket(class string, level slog.Level) *bucket {
	key := bucketKey{class, level}
	if l.byKey[key] == nil && len(l.buckets) >= bucketsMax {
		key.class = overflowClass
	}
	b := l.byKey[key]
	if b == nil {
		if l.byKey == nil {
			l.byKey = map[bucketKey]*bucket{}
		}
		b = &bucket{bucketKey: key}
		l.byKey[key], l.buckets = b, append(l.buckets, b)
	}
	return b
}

// admit reports whether an event is logged. An identical warning or error, as from a retry loop,
// is logged once per interval.
func (b *bucket) admit(fingerprint func() uint64) bool {
	if b.used >= burstLines {
		b.suppressed++
		return false
	}
	if b.level >= slog.LevelWarn {
		f := fingerprint()
		if slices.Contains(b.seen, f) {
			b.suppressed++
			return false
		}
		b.seen = append(b.seen, f)
	}
	b.used++
	return true
}

// advance begins a new interval if the current one has ended.
func (l *limiter) advance(now time.Time, write func(slog.Record)) {
	intervals := int(min(now.Sub(l.began)/interval, burstLines))
	if intervals <= 0 {
		return
	}
	l.began = now
	l.report(now, write)
	l.buckets = slices.DeleteFunc(l.buckets, func(b *bucket) bool {
		b.used, b.seen = b.used-intervals*refillLines, nil
		if b.used <= 0 {
			delete(l.byKey, b.bucketKey)
		}
		return b.used <= 0
	})
}

// report writes and resets the counts of suppressed events.
func (l *limiter) report(now time.Time, write func(slog.Record)) {
	for _, b := range l.buckets {
		if b.suppressed > 0 {
			r := slog.NewRecord(now, b.level, "repeated log lines suppressed", 0)
			r.Add("event", b.class, "count", b.suppressed)
			write(r)
			b.suppressed = 0
		}
	}
}
