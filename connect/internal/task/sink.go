package task

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/extension"
)

var errEvicted = errors.New("the task is no longer a member of its consumer group")

// sinkSession feeds one sink with partitions of one assignment.
type sinkSession struct {
	*sinkRunner
	trial       *suspension // nil for a session of the healthy topics
	thread      Thread
	writer      *writer // belongs to the thread
	reader      gateway.Reader
	producer    gateway.Producer // commits the offsets
	deadLetters deadLetters

	// These slices are in the same order.
	partitions []gateway.TopicPartition
	positions  []connect.SinkOffset
	fetched    []int64 // ahead of positions during a write
	delivered  []int64 // like stamp.delivered, for this session
	committed  []gateway.Offset
	stamps     []stamp
	index      map[gateway.TopicPartition]int

	unreadable, deleted map[string]bool // by topic, according to the reader

	// stale has the stamp.delivered of the positions that predate a restore, by index.
	stale     map[int]int64
	unadopted []string // topics; see adoptTopics
	gaps      map[gateway.TopicPartition]gap
	marks     map[gateway.TopicPartition]lossMark

	continuities     map[gateway.TopicPartition]*continuity
	tombstoneMillis  map[string]int64 // by topic, since the last discovery
	reviewAt         time.Time        // see reviewStalls
	warnedOfMetadata bool

	unflushed                bool // a position has moved since the last flush
	rejected, rejectedBySink int64
	flushedAt, flushAt       time.Time
	stopAt                   time.Time

	// badRecord is the first error of Task.Reject for a record that must not be skipped, and failure
	// is the first other error of it or of Task.Commit. Both end the session even if the sink ignores
	// them. After badRecord the sink can still commit, up to rejectedAt.
	badRecord, failure error
	rejectedAt         map[gateway.TopicPartition]int64
}

// run runs one session. It returns nil if the next one can begin at once.
func (r *sinkRunner) run() (err error) {
	defer func() { err = r.group.handleFencing(err) }()
	if err := r.Owner.Confirm(r.gateway); err != nil {
		return err
	}
	if err := r.inheritHalts(); err != nil {
		return err
	}
	if err := r.group.discover(); err != nil {
		return err
	}
	if ready, err := r.group.describeAncestry(); !ready {
		return err
	}
	if err := r.group.join(); err != nil {
		return err
	}
	s := r.newSession()
	defer s.close()
	if err := s.open(); err != nil {
		return s.isolate(err)
	}
	if r.Owner.Started(); s.trial == nil {
		r.suspended.resume()
	}
	return s.isolate(s.loop())
}

func (r *sinkRunner) newSession() *sinkSession {
	s := &sinkSession{sinkRunner: r, thread: r.NewThread(), deadLetters: deadLetters{runner: r.runner},
		index: map[gateway.TopicPartition]int{}, rejectedAt: map[gateway.TopicPartition]int64{},
		unreadable: map[string]bool{}, deleted: map[string]bool{}}
	s.trial, s.partitions = r.nextSession()
	s.fetched = make([]int64, len(s.partitions))
	s.stale = map[int]int64{}
	s.gaps = map[gateway.TopicPartition]gap{}
	s.marks = map[gateway.TopicPartition]lossMark{}
	s.continuities = map[gateway.TopicPartition]*continuity{}
	s.tombstoneMillis = map[string]int64{}
	s.delivered = slices.Repeat([]int64{connect.NoOffset}, len(s.partitions))
	s.writer = &writer{Config: &r.Config, task: r.health.newTask(),
		delivered: map[gateway.TopicPartition]int64{},
		reject: func(l []deadLetter) error {
			return s.thread.OnLoop(func() error { return s.reject(l) })
		},
		commit: func(o []connect.SinkOffset) error {
			return s.thread.OnLoop(func() error { return s.commitForSink(o) })
		}}
	s.writer.samples = sampler{s, slices.Clone(r.group.topics)}
	own := topicsOf(s.partitions)
	for _, topic := range topicsOf(r.group.assigned) {
		if !slices.Contains(own, topic) {
			s.writer.task.Suspended = append(s.writer.task.Suspended, topicPart+topic)
		}
	}
	s.writer.task.KeepAlive = func() error { return s.thread.OnLoop(s.keepAlive) }
	return s
}

func (s *sinkSession) open() (err error) {
	s.reader, err = s.gateway.NewReader(gateway.ReaderConfig{Contiguous: true,
		TopicID: func(name string) [16]byte { return s.group.topic(name).ID }})
	if err != nil || len(s.partitions) == 0 && len(s.group.assigned) > 0 {
		return err // no sink is needed while all topics are suspended
	}
	if s.group.hadTopics && len(s.group.topics) == 0 {
		return nil // the cluster may await a restore, so create no dead-letter or report topic
	}
	if err := s.deadLetters.createTopic(); err != nil {
		return err
	}
	if err := s.call("opening the sink", s.writer.open); err != nil {
		return err
	}
	if keeper, ok := s.writer.sink.(extension.EvidenceKeeper); ok {
		keeper.UseWorker(s)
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
	for fetchedAt := s.gateway.Now(); ; {
		if !s.gateway.Now().Before(s.group.discoverAt) {
			_ = s.group.discover() // after an error, the known topics remain in use
			s.adoptTopics()
			s.group.watchLosses()
			clear(s.tombstoneMillis)
		}
		if status := s.group.member.Status(); status == gateway.Lost {
			return errEvicted
		} else if status == gateway.Rebalancing || !s.group.current {
			return s.flush(true)
		} else if s.finished() {
			return s.finish()
		} else if s.trial != nil && s.gateway.Now().Sub(fetchedAt) > s.SessionTimeout {
			return s.flush(true) // an offline partition must not delay the healthy topics
		}
		batches, err := s.reader.Poll(min(max(s.untilFlush(), 0), waitMax))
		if err == nil {
			batches, err = s.screen(batches)
		}
		if errors.Is(err, gateway.ErrStopped) {
			if err := s.flush(true); err != nil {
				s.Task.Logger.Warn("the last records will be consumed again", "error", err)
			}
		}
		if err == nil && len(batches) > 0 {
			err = s.write(batches)
			fetchedAt = s.gateway.Now()
		}
		if err == nil && s.untilFlush() <= 0 {
			err = s.flush(false)
		}
		if err != nil {
			return err
		}
	}
}

func (s *sinkSession) untilFlush() time.Duration {
	lagging := func(p gateway.TopicPartition) bool {
		lag, _ := s.reader.Lag(p)
		return lag > 0
	}
	if s.unflushed && !slices.ContainsFunc(s.partitions, lagging) {
		return s.flushAt.Sub(s.gateway.Now())
	}
	return s.flushedAt.Add(commitGapMax).Sub(s.gateway.Now())
}

func (s *sinkSession) write(batches []gateway.Batch) error {
	for i := range batches {
		b := &batches[i]
		s.truncate(b)
		s.fetched[s.index[b.TopicPartition]] = b.Next
	}
	err := s.call("writing to the sink",
		func(ctx context.Context) error { return s.writer.write(ctx, batches) })
	if err != nil {
		return err
	}
	s.unflushed = true
	for _, b := range batches {
		i := s.index[b.TopicPartition]
		if b.Err == nil {
			s.noteGap(s.positions[i].Offset, b)
			s.positions[i].Offset = b.Next
		}
		if delivered, ok := s.writer.delivered[b.TopicPartition]; ok {
			s.delivered[i] = delivered
		}
		if len(b.Records) > 0 {
			s.useTopic(b.Topic)
		}
	}
	var failure error
	if bad := s.writer.stoppedAt; bad != nil {
		s.rewindTo(bad.Origin, batches)
		failure = s.stopAtRecord(*bad)
	}
	for _, b := range batches {
		if b.Err != nil {
			failure = cmp.Or(failure, s.recoverPartition(b))
		}
	}
	if failure == nil {
		return nil
	}
	// The sink is still usable, so commit all that it has received.
	if err := s.flush(true); err != nil && !isHalt(failure) {
		return err
	}
	return failure
}

// rewindTo moves the positions back to a record of batches, at which the writer has stopped.
func (s *sinkSession) rewindTo(bad connect.Origin, batches []gateway.Batch) {
	for _, b := range slices.Backward(batches) {
		position := &s.positions[s.index[b.TopicPartition]]
		if position.TopicPartition == bad.TopicPartition {
			position.Offset = bad.Offset
			break
		} else if len(b.Records) > 0 {
			position.Offset = b.Records[0].Offset
		}
	}
}

// flush has the sink make its records durable, and then commits their offsets.
func (s *sinkSession) flush(closing bool) error {
	began := s.gateway.Now()
	s.flushedAt = began
	if len(s.positions) == 0 || !s.unflushed && s.writer.checkpointer == nil {
		return nil
	}
	if err := s.reportGaps(); err != nil {
		return err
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
	return cmp.Or(s.failure, s.badRecord, err)
}
