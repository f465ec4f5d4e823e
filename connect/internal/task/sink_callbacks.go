package task

import (
	"cmp"
	"errors"

	"odradek/client/gateway"
	"odradek/connect"
)

var errInterrupted = errors.New("the task is stopping or rebalancing")

// keepAlive implements Task.KeepAlive.
func (s *sinkSession) keepAlive() error {
	if s.aliveAt = s.gateway.Now(); s.stopping() || s.group.member.Status() != gateway.Stable {
		return errInterrupted
	}
	return nil
}

// commitForSink implements Task.Commit.
func (s *sinkSession) commitForSink(offsets []connect.SinkOffset) error {
	if s.failure == nil {
		s.failure = s.commit(offsets)
	}
	return cmp.Or(s.failure, s.badRecord)
}

// reject implements Task.Reject.
func (s *sinkSession) reject(letters []deadLetter) error {
	if s.failure != nil {
		return s.failure
	} else if !s.Spec.Errors.Tolerate {
		s.badRecord = cmp.Or(s.badRecord, s.stopAtRecord(letters[0]))
		return s.badRecord
	}
	for _, l := range letters {
		s.logRejection(s.sinkRejection(l.Origin, l.cause))
		if l.written {
			s.rejectedBySink++
		}
	}
	s.rejected += int64(len(letters))
	s.failure = s.deadLetters.write(letters)
	return s.failure
}

// stopAtRecord prevents commits past a bad record, and returns the error that stops its topic.
func (s *sinkSession) stopAtRecord(bad deadLetter) error {
	p := gateway.TopicPartition(bad.TopicPartition)
	if earlier, ok := s.rejectedAt[p]; !ok || bad.Offset < earlier {
		s.rejectedAt[p] = bad.Offset
	}
	return &connect.TopicError{Topic: p.Topic, Err: s.sinkRejection(bad.Origin, bad.cause).fatal()}
}
