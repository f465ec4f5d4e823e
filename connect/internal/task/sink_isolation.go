package task

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/extension"
)

// A sink cannot be used after an error. A failed topic is therefore retried in a trial: a session
// that has only this topic, and ends where the failed call did. Healthy topics commit before it
// begins, so that another failure repeats none of their records.

const topicPart = "topic "

// sinkRunner is the state of a sink task that outlives its sessions.
type sinkRunner struct {
	*runner
	group  *membership
	trials []*suspension // to run before the healthy topics continue
	// delayedUntil is when a connect.DelayError allows the next session. The task keeps its partitions
	// meanwhile, or another task would retry them at once.
	delayedUntil time.Time
}

// inheritHalts stops the topics that other tasks have halted. It halts the task if that leaves no
// topic.
func (r *sinkRunner) inheritHalts() error {
	for _, p := range r.Owner.HaltedParts() {
		if !isHalt(r.suspended.cause(p.Name)) {
			cause := connect.Halt(errors.New(p.Error))
			r.suspended.add(p.Name, cause).topic = strings.TrimPrefix(p.Name, topicPart)
		}
	}
	var causes []error
	for _, topic := range r.Spec.Topics {
		cause := r.suspended.cause(topicPart + topic)
		if !isHalt(cause) {
			return nil
		}
		causes = append(causes, fmt.Errorf("%s%s: %w", topicPart, topic, cause))
	}
	return connect.Halt(errors.Join(causes...))
}

// nextSession selects the partitions of a trial, or else those of the healthy topics.
func (r *sinkRunner) nextSession() (trial *suspension, partitions []gateway.TopicPartition) {
	if r.gateway.Now().Before(r.delayedUntil) {
		r.trials = nil
		return nil, nil
	}
	r.delayedUntil = time.Time{}
	for len(r.trials) > 0 {
		if trial, r.trials = r.trials[0], r.trials[1:]; trial.cause == nil || isHalt(trial.cause) {
			continue
		}
		partitions = slices.DeleteFunc(slices.Clone(r.group.assigned),
			func(p gateway.TopicPartition) bool { return p.Topic != trial.topic })
		if len(partitions) > 0 {
			return trial, partitions
		}
		r.suspended.remove(trial) // it was deleted, or has moved to another task
	}
	return nil, slices.DeleteFunc(slices.Clone(r.group.assigned),
		func(p gateway.TopicPartition) bool { return r.suspended.cause(topicPart+p.Topic) != nil })
}

// finished reports whether the session should flush and end: a trial has passed its records to the
// sink, or other topics are due.
func (s *sinkSession) finished() bool {
	switch {
	case s.trial != nil:
		return !slices.ContainsFunc(s.partitions, s.trialAwaits)
	case s.gateway.Now().Before(s.delayedUntil):
		return false
	}
	if s.trials = s.suspended.due(); len(s.trials) > 0 && len(s.partitions) > 0 {
		s.suspended.interrupt()
	}
	return len(s.trials) > 0 || !s.delayedUntil.IsZero()
}

// trialAwaits reports whether a trial has yet to fetch records of p, or to learn that it can.
func (s *sinkSession) trialAwaits(p gateway.TopicPartition) bool {
	if s.continuities[p].phase != consuming {
		return true
	}
	lag, known := s.reader.Lag(p)
	return !known || lag > 0 && s.positions[s.index[p]].Offset < s.limit(p)
}

// limit returns the offset before which the session stops reading p.
func (s *sinkSession) limit(p gateway.TopicPartition) int64 {
	if s.trial == nil {
		return math.MaxInt64
	} else if offset, ok := s.trial.rejected[p.Partition]; ok && s.trial.precedingDue {
		return offset
	}
	return s.trial.ends[p.Partition]
}

// truncate removes the records at and after the limit.
func (s *sinkSession) truncate(b *gateway.Batch) {
	limit := max(s.limit(b.TopicPartition), s.positions[s.index[b.TopicPartition]].Offset)
	if b.Next <= limit {
		return
	}
	beyond := func(r gateway.Record) bool { return r.Offset >= limit }
	if i := slices.IndexFunc(b.Records, beyond); i >= 0 {
		b.Records = b.Records[:i]
	}
	b.Next = limit
	s.reader.Pause(b.TopicPartition)
}

// finish ends a session for which finished has returned true.
func (s *sinkSession) finish() error {
	if err := s.flush(true); err != nil || s.trial == nil {
		return err
	}
	if !s.trial.precedingDue {
		s.suspended.remove(s.trial)
	}
	s.trial.precedingDue = false
	return nil
}

// isolate suspends the topics that the session's error concerns. It returns an error that concerns
// the whole task.
func (s *sinkSession) isolate(err error) error {
	topic := s.failedTopic(err)
	switch delay := delayOf(err); {
	case err == nil || errors.Is(err, gateway.ErrStopped):
		return err
	case errors.Is(err, errInterrupted) || errors.Is(err, extension.ErrRewound):
		return s.gateway.Sleep(0)
	case topic != "" && errors.Is(err, gateway.ErrUnknownTopic):
		return s.gateway.Sleep(clusterBackoffMin) // the next session discovers the deletion
	case topic != "":
		s.suspend(topic, err)
	case isHalt(err) || len(s.partitions) == 0:
		return err
	case delay > 0 || s.trial != nil && errors.As(err, new(connectorError)):
		for _, topic := range topicsOf(s.partitions) {
			s.suspend(topic, err)
		}
		s.delayedUntil = s.gateway.Now().Add(delay)
	default:
		return err
	}
	return nil
}

// failedTopic returns the topic of the session that err is limited to, or "".
func (s *sinkSession) failedTopic(err error) (topic string) {
	if failed, ok := errors.AsType[*connect.TopicError](err); ok && isHalt(failed) == isHalt(err) {
		topic = failed.Topic
	} else {
		topic = rejectingTopic(err)
	}
	if !slices.Contains(topicsOf(s.partitions), topic) {
		return ""
	}
	return topic
}

func (s *sinkSession) suspend(topic string, cause error) {
	if halted, ok := errors.AsType[*connect.HaltError](cause); ok {
		cause = halted
		s.Owner.HaltPart(topicPart+topic, s.Redact(cause.Error()))
	}
	p := s.suspended.add(topicPart+topic, cause)
	p.topic = topic
	for i, end := range s.fetched {
		at := s.partitions[i]
		if at.Topic != topic {
			continue
		}
		p.ends[at.Partition] = max(p.ends[at.Partition], end)
		if offset, ok := s.rejectedAt[at]; ok {
			previous, known := p.rejected[at.Partition]
			p.precedingDue = p.precedingDue || !known || previous != offset
			p.rejected[at.Partition] = offset
		}
	}
}

// topicsOf returns the topics of partitions, which are grouped by topic.
func topicsOf(partitions []gateway.TopicPartition) (topics []string) {
	for _, p := range partitions {
		topics = append(topics, p.Topic)
	}
	return slices.Compact(topics)
}
