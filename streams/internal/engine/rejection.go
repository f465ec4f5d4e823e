package engine

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/task"
)

const (
	// narrowingFactor is how much smaller batches become in each round of a search.
	narrowingFactor = 8
	// searchCommits is for how many commits a search and its verdicts stay in effect. The rejected
	// record recurs within about narrowingFactor commits, even though smaller batches are slower.
	searchCommits = 20
	// foundCommits is for how many commits batches stay small after a search has found its record,
	// since a rejected record is often followed by another.
	foundCommits = 2
	// rejectionsMax is how many rejections without progress stop the application.
	rejectionsMax = 50
	// driftMaxMillis is how much a past timestamp that is derived from the clock may grow between two
	// repetitions.
	driftMaxMillis = 60_000
)

// search finds the records of one topic whose rejection cannot be predicted. A broker rejects a
// whole batch, so the engine repeats the aborted work with ever smaller batches until a record is
// rejected alone. In the next repetition, the verdict on that record fails its step.
//
// Its times are those of the searchClock.
type search struct {
	until       int64 // the end of the search
	oversized   bool  // records above the batch limit are sent, so that the broker decides on them
	narrowBytes int   // the size of batches before narrowUntil
	narrowUntil int64

	origins   map[task.Fingerprint]task.Origin // of the records that were checked at originsAt
	originsAt int64                            // a value of Totals.Commits
	verdicts  []*foundRecord
}

// foundRecord is a record that a broker has rejected.
type foundRecord struct {
	*task.Verdict
	fingerprint task.Fingerprint
	origin      task.Origin // zero if unknown
	// The properties that may have caused the rejection.
	bytes           int
	timestamp       int64
	future, nullKey bool
	// varies is set once two records of the same origin have been rejected. The callback may then
	// not be deterministic, so the origin has to identify the record.
	varies bool
	until  int64
	used   searchClock // when the verdict last failed a step; zero if it has not
}

// searchClock measures the progress of the engine.
type searchClock struct {
	// now counts commits, but not while a task restarts, since that task may have the rejected record.
	now        int64
	commits    int64 // the value of Totals.Commits when now was updated
	producers  int   // the number of producers, which identifies the current repetition
	rejections int   // since the last commit or the first use of a verdict
}

func (e *Engine) searchTime() *searchClock {
	c := &e.limits.search
	if c.commits != e.totals.Commits {
		c.commits, c.rejections = e.totals.Commits, 0
		restarting := func(t *assigned) bool { return t.role == active && t.runner == nil }
		if !slices.ContainsFunc(e.tasks, restarting) {
			c.now++
		}
	}
	return c
}

// explainRejection receives every error of a turn, after the transaction has been aborted. It
// returns the error on which the engine acts, or nil if a repetition will get further.
func (e *Engine) explainRejection(err error) error {
	r, ok := errors.AsType[*gateway.Rejection](err)
	if !ok {
		return err
	}
	l, clock := e.limitsOfTopic(r.Topic), e.searchTime()
	if clock.rejections++; clock.rejections > rejectionsMax {
		return fmt.Errorf("%w; the record at fault cannot be identified, because the output differs "+
			"in each attempt; make the callbacks deterministic", err)
	}
	l.search.until = clock.now + searchCommits
	switch {
	case e.learn(l, r):
	case r.Unsent:
		l.search.oversized = true
	case r.Records > 1 && r.Cause == gateway.TooLarge:
		l.shrunkBytes = max(min(cmp.Or(l.shrunkBytes, l.bytesMax, r.Bytes), r.Bytes)/2, 1)
	case r.Records > 1:
		l.search.narrow(r.Bytes, clock)
	default:
		if err := e.found(l, r, clock); err != nil {
			return err
		}
	}
	e.retry = 0
	e.logger.warnLimited("a batch was rejected; repeating the work since the last commit with "+
		"smaller batches, or to find the record at fault", "error", r)
	return nil
}

// learn updates a topic's limits after a rejection, and reports whether they have changed.
func (e *Engine) learn(l *topicLimits, r *gateway.Rejection) bool {
	before := l.knowledge
	if e.describeLimits(l); l.denied && !l.rejected {
		e.logger.Warn("a topic rejects output, and its limits have to be found by trial; "+
			"allow DescribeConfigs on the topic to avoid that", "topic", l.name)
	}
	e.limits.rejected, l.rejected, l.compressed = true, true, r.Compressed
	l.rejectedTimestamp = l.rejectedTimestamp || r.Cause == gateway.InvalidTimestamp
	l.clientBytesMax = cmp.Or(r.ClientBytesMax, l.clientBytesMax)
	return l.knowledge != before
}

// found handles a record that was rejected alone. It returns an error if no step can fail in its
// place.
func (e *Engine) found(l *topicLimits, r *gateway.Rejection, clock *searchClock) error {
	verdict, key := l.verdict(r.Cause, &r.First), task.DescribeKey(r.First.Key)
	for _, s := range e.config.Graph.Stores {
		if !s.Global && s.Changelog == r.Topic {
			return fmt.Errorf("write %s of store %q to its changelog %s: %w",
				key, s.Name, r.TopicPartition, verdict.Err)
		}
	}
	if !l.search.add(verdict, &r.First, e.gateway.Now(), clock) {
		return fmt.Errorf("write %s to topic %s, which rejects even a minimal dead letter: %w",
			key, r.Topic, verdict.Err)
	}
	return nil
}

func (s *search) batching(bytesMax int, clock *searchClock) gateway.Batching {
	if clock.now < s.narrowUntil {
		bytesMax = min(cmp.Or(bytesMax, s.narrowBytes), s.narrowBytes)
		return gateway.Batching{BytesMax: bytesMax, Strict: true}
	}
	return gateway.Batching{BytesMax: bytesMax, Strict: s.oversized && clock.now < s.until}
}

// narrow starts the next round of the search, after a batch of at most the given size was rejected.
func (s *search) narrow(bytes int, clock *searchClock) {
	if clock.now < s.narrowUntil {
		bytes = min(bytes, s.narrowBytes)
	}
	s.narrowBytes, s.narrowUntil = max(bytes/narrowingFactor, 1), clock.now+searchCommits
}

// add stores a verdict. It returns false if the record was sent in spite of an earlier verdict,
// which only happens to a dead letter that cannot be repaired.
func (s *search) add(
	verdict *task.Verdict, r *gateway.Record, now time.Time, clock *searchClock,
) bool {
	s.verdicts = slices.DeleteFunc(s.verdicts,
		func(f *foundRecord) bool { return clock.now >= f.until })
	fingerprint := task.FingerprintOf(r)
	origin, known := s.origins[fingerprint]
	found := &foundRecord{
		Verdict: verdict, fingerprint: fingerprint, origin: origin, until: clock.now + searchCommits,
		bytes: gateway.BatchBytes(r), timestamp: r.Timestamp,
		future: r.Timestamp > now.UnixMilli(), nullKey: r.Key == nil}
	for _, f := range s.verdicts {
		if f.fingerprint == fingerprint && f.used.producers == clock.producers {
			return false
		}
		found.varies = found.varies || known && f.origin == origin
	}
	s.verdicts = append(s.verdicts, found)
	s.narrowUntil = min(s.narrowUntil, clock.now+foundCommits)
	return true
}

// check returns the verdict on r, if there is one, and otherwise notes the origin of r.
func (s *search) check(r *gateway.Record, origin task.Origin, clock *searchClock) *task.Verdict {
	if clock.now >= s.until {
		s.origins, s.verdicts = nil, nil
		return nil
	}
	fingerprint := task.FingerprintOf(r)
	for _, f := range s.verdicts {
		if clock.now < f.until &&
			(f.fingerprint == fingerprint || f.hasOrigin(origin, clock) && f.sharesFault(r)) {
			if f.used.producers == 0 {
				clock.rejections = 0
			}
			f.fingerprint, f.used = fingerprint, *clock
			return f.Verdict
		}
	}
	if s.origins == nil || s.originsAt != clock.commits {
		s.origins, s.originsAt = map[task.Fingerprint]task.Origin{}, clock.commits
	}
	s.origins[fingerprint] = origin
	return nil
}

// hasOrigin reports whether a record of the given origin takes the place of f. Later records may
// share an origin that has no offset, so such an origin matches only once per repetition, and no
// longer after a commit.
func (f *foundRecord) hasOrigin(origin task.Origin, clock *searchClock) bool {
	if !f.varies || f.origin != origin {
		return false
	}
	return origin.Input.Offset != gateway.NoOffset || f.used.producers == 0 ||
		f.used.producers != clock.producers && f.used.now == clock.now
}

// sharesFault reports whether r, which has the origin of f, is at least as unacceptable. The origin
// alone proves nothing: a callback may return a valid record this time, and the timers or windows
// of one key have the same origin.
func (f *foundRecord) sharesFault(r *gateway.Record) bool {
	switch {
	case f.Cause == gateway.TooLarge:
		return gateway.BatchBytes(r) >= f.bytes
	case f.Cause == gateway.InvalidTimestamp && f.future:
		return r.Timestamp >= f.timestamp
	case f.Cause == gateway.InvalidTimestamp:
		return r.Timestamp <= f.timestamp+driftMaxMillis
	case f.nullKey:
		return r.Key == nil
	}
	return f.origin.Input.Offset != gateway.NoOffset // the broker's rule is unknown
}
