package task

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
)

// sourceRunner is the state of a source task that outlives its sessions.
type sourceRunner struct {
	*runner
	// blocked has the errors of the topics that cannot be written. A record for one of them suspends
	// its part, which spares healthy sources from naming the part of every record.
	blocked map[string]error
	// trials are the suspended parts that the source reads again, until they fail or recover.
	trials map[string]*suspension
}

// partFailures is the error of a batch or transaction in which only named parts have failed.
type partFailures []partFailure

type partFailure struct {
	part  string
	topic string // set if the topic is blocked
	cause error
}

func (f partFailures) Error() string { return f[0].cause.Error() }

// suspendedParts returns Task.Suspended.
func (r *sourceRunner) suspendedParts() (names []string) {
	for _, p := range r.suspended.all() {
		if r.trials[p.name] == nil {
			names = append(names, p.name)
		}
	}
	slices.Sort(names)
	return names
}

// isolate suspends the parts that the session's error concerns. It returns an error that concerns
// the whole task.
func (s *sourceSession) isolate(err error) error {
	failures, ok := errors.AsType[partFailures](err)
	if !ok {
		return err
	}
	if len(s.trials) > 0 {
		s.suspended.interruptedAt = s.began
	}
	for _, f := range failures {
		if s.trials[f.part] == nil && s.suspended.cause(f.part) != nil {
			return recordError{f.cause} // the source ignores Task.Suspended
		}
		delete(s.trials, f.part)
		if s.suspended.add(f.part, f.cause).topic = f.topic; f.topic != "" {
			s.blocked[f.topic] = f.cause
		}
	}
	return nil
}

// blame attributes the failure of a topic to a part that writes to it, if the source names one.
func (t topicUse) blame(cause error) error {
	if t.largest.part == "" {
		return cause
	} else if errors.Is(cause, gateway.ErrRecordTooLarge) {
		return partFailures{{part: t.largest.part, cause: cause}}
	}
	return partFailures{{t.largest.part, t.name, cause}}
}

// commitError returns the error of a transaction that has not committed.
func (t *transaction) commitError(result gateway.CommitResult) error {
	topic := t.topics[rejectingTopic(result.Err)]
	switch {
	case errors.Is(result.Err, gateway.ErrUnknownTopic):
		return errors.New(result.Err.Error()) // retriable: the next session creates the topic
	case errors.Is(result.Err, gateway.ErrRecordTooLarge) && topic.name != "":
		return topic.blame(fmt.Errorf("the topic's max.message.bytes is below %s; make them equal, "+
			"and large enough for %s: %w", recordLimitSetting, topic.largest, result.Err))
	}
	return topic.blame(fmt.Errorf("transaction outcome %v: %w", result.Outcome, result.Err))
}

// beginTrials reports whether parts are due, for which the source must be opened again. It retries
// one part per blocked topic, since each of the others would cost a session to fail.
func (s *sourceSession) beginTrials() (begun bool) {
	if s.gateway.Now().Before(s.keepOpenUntil) {
		return false
	}
	tried := map[string]bool{}
	for _, p := range s.trials {
		tried[p.topic] = true
	}
	for _, p := range s.suspended.due() {
		if s.trials[p.name] == nil && (p.topic == "" || !tried[p.topic]) {
			s.trials[p.name], tried[p.topic], begun = p, true, true
			delete(s.blocked, p.topic)
		}
	}
	if begun {
		s.suspended.interrupt()
	}
	return begun
}

// passTrials reports that parts have recovered. The others that wait for the same topics are then
// retried together.
func (s *sourceSession) passTrials(names []string) {
	for _, name := range names {
		passed := s.trials[name]
		if passed == nil {
			continue
		}
		delete(s.trials, name)
		if s.suspended.remove(passed); passed.topic == "" || s.blocked[passed.topic] != nil {
			continue
		}
		for _, p := range s.suspended.all() {
			if p.topic == passed.topic {
				p.topic = ""
			}
		}
	}
}

// expireTrials passes the parts that have had no records for a session timeout, such as a file that
// has been deleted.
func (s *sourceSession) expireTrials() {
	if len(s.trials) > 0 && s.gateway.Now().Sub(s.opened) > s.SessionTimeout {
		s.passTrials(slices.Sorted(maps.Keys(s.trials)))
	}
}

// trackProgress postpones trials while the source returns records without advancing its offsets,
// as in a snapshot. Reopening it would repeat those records, and it might never finish.
func (s *sourceSession) trackProgress(b *sourceBatch) {
	same := func(a, b sourceRecord) bool {
		return bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value)
	}
	switch now := s.gateway.Now(); {
	case len(b.offsets) == 0 || slices.EqualFunc(b.offsets, s.lastOffsets, same):
		if b.polled > 0 {
			s.keepOpenUntil = now.Add(partBackoffMax)
		}
		return
	case s.lastOffsets == nil: // only the next batch shows whether the offsets advance
		s.keepOpenUntil = now.Add(commitGapMax)
	default:
		s.keepOpenUntil = time.Time{}
	}
	s.lastOffsets = append(s.lastOffsets[:0], b.offsets...)
}

func part(batch connect.Batch, i int) string {
	if batch.Part == nil {
		return ""
	}
	return batch.Part(i)
}
