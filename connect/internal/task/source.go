package task

import (
	"context"
	"errors"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/ledger"
	"odradek/connect/internal/offsets"
)

// A source that returns emptyPollsMax empty batches within idleDelay is slowed down by idleDelay.
const (
	emptyPollsMax = 20
	idleDelay     = 10 * time.Millisecond
)

// sendBufferBytes bounds a task's unacknowledged records. It is the largest part of its memory.
const sendBufferBytes = 2 << 20

// sourceSession sends the batches of one source through one transactional producer.
type sourceSession struct {
	*sourceRunner
	thread   Thread
	poller   *poller // belongs to the thread
	producer gateway.Producer
	routes   routes

	// See source_restore.go.
	ledger     *ledger.Ledger
	start      []connect.SourceOffset
	restored   []gateway.Topic
	survivorAt time.Time

	open       transaction
	commitAt   time.Time
	unreported []connect.Commit

	began, opened time.Time
	// See trackProgress.
	lastOffsets   []sourceRecord
	keepOpenUntil time.Time

	emptyPolls int
	emptySince time.Time

	outages int // the consecutive batches that the schema registry has held up
}

// run runs one session. The order of its first steps is what makes a source exactly-once.
func (r *sourceRunner) run() error {
	began := r.gateway.Now()
	// Confirm ownership before creating the producer: a zombie's new producer would fence the task
	// that replaced it.
	if err := r.Owner.Confirm(r.gateway); err != nil {
		return err
	}
	producer, err := r.newProducer(r.TransactionalID)
	if err != nil {
		return err
	}
	defer producer.Close()
	// Confirm again: the producer may have been created after the leader fenced this task for a
	// reconfiguration. If the task is still assigned now, any later fencing covers the producer.
	if err := r.Owner.Confirm(r.gateway); err != nil {
		return err
	}
	// No predecessor can commit any more, so these offsets are final.
	stored, err := r.readOffsets()
	if err != nil {
		return err
	}
	s := &sourceSession{sourceRunner: r, producer: producer, began: began,
		routes: newRoutes(r.runner, len(stored.All()) > 0)}
	if err := s.openLedger(stored); err != nil {
		return s.isolate(err)
	}
	s.thread = r.NewThread()
	s.poller = newPoller(r, s.thread, stored, s.start)
	defer r.stopThread(s.thread,
		func(ctx context.Context) error { return s.poller.close(ctx, s.unreported) })
	err = r.call(s.thread, "opening the source", s.poller.open,
		func() error { return r.gateway.Sleep(0) })
	if err != nil {
		return err
	}
	if err := s.beginLedger(); err != nil {
		return err
	}
	r.Owner.Started()
	r.suspended.resume()
	s.opened = r.gateway.Now()
	err = s.loop()
	if errors.Is(err, errTopicChanged) || errors.Is(err, ledger.ErrChanged) {
		return nil
	}
	return s.isolate(err)
}

// readOffsets returns the committed offsets.
func (r *sourceRunner) readOffsets() (*offsets.Snapshot, error) {
	stored, err := offsets.ReadFinal(r.gateway, r.OffsetTopic, r.Task.Connector, r.SessionTimeout)
	if err != nil {
		return nil, err
	}
	if err := r.checkOffsetTopic(); err != nil {
		return nil, err
	}
	return stored, stored.Check()
}

// loop sends one batch while the thread polls and encodes the next.
func (s *sourceSession) loop() error {
	polling, spare := &sourceBatch{}, &sourceBatch{}
	s.startPoll(polling)
	for {
		wait := waitMax
		if s.open.batches > 0 {
			wait = min(wait, s.commitAt.Sub(s.gateway.Now()))
		}
		done, err := s.thread.Wait(wait)
		if err != nil {
			return s.finish(connectorError{err})
		}
		if done && polling.outage != nil {
			if err := s.awaitRegistry(polling.outage); err != nil {
				return err
			}
			s.startPoll(polling)
			continue
		} else if done {
			s.registryRecovered()
			polling, spare = spare, polling
			s.startPoll(polling)
			if err := s.send(spare); err != nil {
				return err
			}
		}
		if s.open.batches > 0 && !s.open.full() && s.gateway.Now().Before(s.commitAt) {
			continue
		}
		if err := s.commit(); err != nil {
			return err
		}
		if s.stopping() {
			return gateway.ErrStopped
		}
		if s.expireTrials(); s.beginTrials() {
			return nil
		}
		if err := s.refresh(); err != nil {
			return err
		}
	}
}

// finish commits the batches that preceded a failure of the source.
func (s *sourceSession) finish(cause error) error {
	if err := s.commit(); err != nil {
		s.Task.Logger.Warn("the last batches will be polled again", "error", err)
	}
	return cause
}

func (s *sourceSession) startPoll(into *sourceBatch) {
	commits := s.unreported
	s.unreported = nil
	s.thread.Start(func(ctx context.Context) error { return s.poller.poll(ctx, commits, into) })
}

// send adds a whole batch to the transaction.
func (s *sourceSession) send(b *sourceBatch) error {
	if b.polled == 0 && len(b.offsets) == 0 {
		s.throttle()
		return nil
	}
	s.emptyPolls = 0
	s.trackProgress(b)
	if !s.routes.cover(b.topics) {
		// Commit first: creating topics could take longer than the transaction timeout.
		if err := s.commit(); err != nil {
			return err
		}
		if err := s.routes.add(b.topics, s.ledger); err != nil {
			return err
		}
		if err := s.admit(b.topics); err != nil {
			return err
		}
	}
	if err := s.dropSurvivors(b); err != nil {
		return err
	}
	for _, rejected := range b.rejected {
		s.logRejection(rejected)
	}
	s.routes.choosePartitions(b.records)
	if err := s.routes.fitTruncates(b.records); err != nil {
		return err
	}
	now := s.gateway.Now().UnixMilli()
	for i := range b.records {
		r := &b.records[i]
		if !r.hasTime {
			r.Timestamp = now
		}
		s.producer.Send(r.to, r.Record)
	}
	for _, t := range b.topics {
		s.Owner.UseTopic(s.routes.topics[t.name])
	}
	s.open.add(b)
	return nil
}

// throttle keeps a Poll that never blocks from using a whole CPU.
func (s *sourceSession) throttle() {
	if s.emptyPolls++; s.emptyPolls == 1 {
		s.emptySince = s.gateway.Now()
	} else if s.emptyPolls == emptyPollsMax {
		if s.gateway.Now().Sub(s.emptySince) < idleDelay {
			_ = s.gateway.Sleep(idleDelay) // on a stop request, loop detects it later
		}
		s.emptyPolls = 0
	}
}

// commit ends the transaction, if there is one.
func (s *sourceSession) commit() error {
	if s.open.batches == 0 {
		return nil
	}
	if err := s.endTransaction(); err != nil {
		return err
	}
	s.recovered()
	return nil
}

// endTransaction sends the source offsets and commits. They are sent last, because an open
// transaction in the offset topic delays other tasks, which read that topic when they start.
func (s *sourceSession) endTransaction() error {
	t := &s.open
	began := s.gateway.Now()
	writes, err := s.closingWrites()
	if err != nil {
		return err
	}
	for _, w := range append(writes, t.notes...) {
		w.Record.Timestamp = began.UnixMilli()
		s.producer.Send(w.Partition, w.Record)
	}
	result := s.producer.Commit(gateway.Generation{}, nil)
	if result.Outcome != gateway.Committed {
		return t.commitError(result)
	}
	s.unreported = append(s.unreported, t.commits(result)...)
	s.Owner.Add(t.records, t.rejected)
	s.useRestored()
	s.passTrials(t.tried)
	now := s.gateway.Now()
	s.commitAt = now.Add(commitGap(t.records+int64(t.batches), now.Sub(began)))
	*t = transaction{}
	return nil
}
