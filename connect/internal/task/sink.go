package task

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/connect"
	"odradek/internal/gateway"
)

var errEvicted = errors.New("the task is no longer a member of its consumer group")

// sinkSession feeds one sink with the partitions of one assignment.
type sinkSession struct {
	*runner
	group       *membership
	thread      Thread
	writer      *writer // belongs to the thread
	reader      gateway.Reader
	producer    gateway.Producer // commits the offsets
	deadLetters deadLetters

	// positions and committed are in the order of group.assigned.
	positions []connect.SinkOffset
	committed []gateway.Offset
	index     map[gateway.TopicPartition]int

	unflushed                bool // a position has moved since the last flush
	rejected, rejectedBySink int64
	flushedAt, flushAt       time.Time
	stopAt                   time.Time
	// failure is the first error of Task.Reject or Task.Commit. It ends the session even if the sink
	// ignores the error.
	failure error
}

// runSink runs one session. It returns nil when the assignment has ended.
func (r *runner) runSink(m *membership) (err error) {
	defer func() { err = m.handleFencing(err) }()
	if err := r.Owner.Confirm(r.gateway); err != nil {
		return err
	}
	if err := m.join(); err != nil {
		return err
	}
	s := &sinkSession{runner: r, group: m, thread: r.NewThread(), deadLetters: deadLetters{runner: r}}
	s.writer = &writer{Config: &r.Config,
		reject: func(l []deadLetter) error { return s.onLoop(func() error { return s.reject(l) }) },
		commit: func(o []connect.SinkOffset) error {
			return s.onLoop(func() error { return s.commit(o) })
		}}
	defer s.close()
	if err := s.open(); err != nil {
		return err
	}
	r.Owner.Started()
	return s.loop()
}

func (s *sinkSession) open() (err error) {
	if err := s.deadLetters.createTopic(); err != nil {
		return err
	}
	if err := s.call("opening the sink", s.writer.open); err != nil {
		return err
	}
	// A delayed non-transactional commit can overwrite a later commit. For most sinks that only
	// repeats records, but it would erase the intent that a Checkpointer has recorded. A Checkpointer
	// therefore commits in transactions.
	transactionalID := ""
	if s.writer.checkpointer != nil {
		transactionalID = s.TransactionalID
	}
	if s.producer, err = s.newProducer(transactionalID); err != nil {
		return err
	}
	if s.reader, err = s.gateway.NewReader(gateway.ReaderConfig{}); err != nil {
		return err
	}
	return s.resume()
}

func (s *sinkSession) close() {
	s.stopThread(s.thread, s.writer.close)
	s.deadLetters.close()
	if s.reader != nil {
		s.reader.Close()
	}
	if s.producer != nil {
		s.producer.Close()
	}
}

func (s *sinkSession) loop() error {
	for {
		if !s.gateway.Now().Before(s.group.discoverAt) {
			// Do not commit a deleted topic's positions: they would apply to a new topic of the same name.
			if deleted, _ := s.group.discover(); deleted {
				return nil
			}
		}
		if status := s.group.member.Status(); status == gateway.Lost {
			return errEvicted
		} else if status == gateway.Rebalancing || !s.group.current {
			return s.flush(true)
		}
		batches, err := s.reader.Poll(min(max(s.untilFlush(), 0), waitMax))
		if errors.Is(err, gateway.ErrStopped) {
			if err := s.flush(true); err != nil {
				s.Task.Logger.Warn("the last records will be consumed again", "error", err)
			}
		}
		if err == nil {
			err = s.write(batches)
		}
		if err == nil && s.untilFlush() <= 0 {
			err = s.flush(false)
		}
		if errors.Is(err, gateway.ErrUnknownTopic) && s.failure == nil {
			s.Task.Logger.Warn("a subscribed topic was deleted", "error", err)
			return nil
		} else if err != nil {
			return err
		}
	}
}

func (s *sinkSession) untilFlush() time.Duration {
	lagging := func(p gateway.TopicPartition) bool {
		lag, _ := s.reader.Lag(p)
		return lag > 0
	}
	if s.unflushed && !slices.ContainsFunc(s.group.assigned, lagging) {
		return s.flushAt.Sub(s.gateway.Now())
	}
	return s.flushedAt.Add(commitGapMax).Sub(s.gateway.Now())
}

func (s *sinkSession) write(batches []gateway.Batch) error {
	if len(batches) == 0 {
		return nil
	}
	err := s.call("writing to the sink",
		func(ctx context.Context) error { return s.writer.write(ctx, batches) })
	if err != nil {
		return err
	}
	s.unflushed = true
	for _, b := range batches {
		if b.Err != nil {
			if err := s.recoverPartition(b); err != nil {
				return err
			}
			continue
		}
		s.positions[s.index[b.TopicPartition]].Offset = b.Next
		if len(b.Records) > 0 {
			s.Owner.UseTopic(b.Topic)
		}
	}
	if bad := s.writer.stoppedAt; bad != nil {
		return s.failAt(*bad, batches)
	}
	return nil
}

// failAt commits the offsets of the records before bad, so that a restart does not repeat them, and
// returns the error that fails the task.
func (s *sinkSession) failAt(bad deadLetter, batches []gateway.Batch) error {
	for _, b := range slices.Backward(batches) {
		position := &s.positions[s.index[b.TopicPartition]]
		if position.TopicPartition == bad.TopicPartition {
			position.Offset = bad.Offset
			break
		} else if len(b.Records) > 0 {
			position.Offset = b.Records[0].Offset
		}
	}
	if err := s.flush(true); err != nil {
		return err
	}
	return s.sinkRejection(bad.Origin, bad.cause).fatal()
}

// flush has the sink make its records durable, and then commits their offsets.
func (s *sinkSession) flush(closing bool) error {
	began := s.gateway.Now()
	s.flushedAt = began
	if len(s.positions) == 0 || !s.unflushed && s.writer.checkpointer == nil {
		return nil
	}
	durable := slices.Clone(s.positions)
	err := s.call("flushing the sink", func(ctx context.Context) (err error) {
		durable, err = s.writer.flush(ctx, durable, closing)
		return err
	})
	if err != nil {
		return err
	}
	if err := s.commit(s.changed(durable)); err != nil {
		return err
	}
	records := max(s.writer.written-s.rejectedBySink, 0)
	s.Owner.Add(records, s.rejected)
	s.flushedAt = s.gateway.Now()
	s.flushAt = s.flushedAt.Add(commitGap(records, s.flushedAt.Sub(began)))
	s.unflushed, s.writer.written, s.rejected, s.rejectedBySink = false, 0, 0, 0
	return nil
}

// call runs a call on the sink's thread. It abandons the call if the task loses its group
// membership, or stopTimeout after a stop request.
func (s *sinkSession) call(what string, call Call) error {
	err := s.runner.call(s.thread, what, call, func() error {
		switch now := s.gateway.Now(); {
		case s.group.member.Status() == gateway.Lost:
			return errEvicted
		case !s.stopping():
		case s.stopAt.IsZero():
			s.stopAt = now.Add(s.stopTimeout())
		case now.After(s.stopAt):
			return fmt.Errorf("%s: %w", what, gateway.ErrStopped)
		}
		return nil
	})
	return cmp.Or(s.failure, err)
}

// onLoop runs f on the task's loop unless an earlier f has failed. Call it from the sink's thread.
func (s *sinkSession) onLoop(f func() error) error {
	return s.thread.OnLoop(func() error {
		if s.failure == nil {
			s.failure = f()
		}
		return s.failure
	})
}

func (s *sinkSession) reject(letters []deadLetter) error {
	for _, l := range letters {
		rejected := s.sinkRejection(l.Origin, l.cause)
		if !s.Spec.Errors.Tolerate {
			return rejected.fatal()
		}
		s.logRejection(rejected)
		if l.written {
			s.rejectedBySink++
		}
	}
	s.rejected += int64(len(letters))
	return s.deadLetters.write(letters)
}
