package task

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/ledger"
	"odradek/connect/internal/offsets"
)

// This file connects a source's session to package ledger. A session has no ledger if its plugin
// checks its own output.

// checkOffsetTopic halts if the offset topic has been replaced by one without the source's offsets,
// because the source would silently start over.
func (r *sourceRunner) checkOffsetTopic() error {
	report, err := r.gateway.DescribeAncestry([]string{r.OffsetTopic})
	if err != nil {
		return err
	}
	if report.Unfinished {
		return errors.New("a restore of the cluster is unfinished")
	}
	known, topic := r.Owner.TopicID(r.OffsetTopic), report.Topics[0]
	if !differ(known, topic.ID) {
		return nil
	}
	for _, a := range slices.Backward(topic.Ancestors) {
		if a.NotBackedUp {
			return connect.Halt(fmt.Errorf("topic %s was not backed up, so the restore has lost the "+
				"source's offsets; %s", r.OffsetTopic, r.offsetsRemedy()))
		}
		if a.ID == known {
			return nil
		}
	}
	return connect.Halt(fmt.Errorf("topic %s was deleted, and with it the source's offsets, "+
		"or offset.storage.topic has changed; undo such a change and restart the connector, or %s",
		r.OffsetTopic, r.offsetsRemedy()))
}

// openLedger sets the session's ledger and offsets, after verifying any repair that they need.
func (s *sourceSession) openLedger(stored *offsets.Snapshot) (err error) {
	s.start = stored.All()
	if s.Spec.ChecksOutput() {
		return nil
	}
	config := ledger.Config{Gateway: s.gateway, Task: &s.Task, Stored: stored,
		Timeout: s.TransactionTimeout, Interval: s.SessionTimeout,
		RecordBytesMax: s.Spec.Common.Int(recordLimitSetting)}
	for _, name := range s.Owner.Topics() {
		if name != s.OffsetTopic {
			config.Active = append(config.Active, gateway.Topic{Name: name, ID: s.Owner.TopicID(name)})
		}
	}
	if s.ledger, err = ledger.Open(config); err != nil {
		return err
	}
	s.start = s.ledger.Offsets()
	s.restored = s.ledger.RestoredTopics()
	trial := s.ledger.Trial()
	if trial == nil {
		return nil
	}
	if err := s.verify(stored, trial); err != nil {
		return err
	}
	s.Task.Logger.Info("the source repeats its records, and writes those that the restore has lost")
	s.routes.continues = false
	s.survivorAt = s.gateway.Now()
	return nil
}

// verify reads a source of its own, without writing, until it has returned all that trial expects.
func (s *sourceSession) verify(stored *offsets.Snapshot, trial *ledger.Replay) error {
	thread := s.NewThread()
	p := newPoller(s.sourceRunner, thread, stored, s.start)
	p.task.OnLoss = nil // the source that writes reports it again
	defer s.stopThread(thread, func(ctx context.Context) error { return p.close(ctx, nil) })
	running := func() error { return s.gateway.Sleep(0) }
	if err := s.call(thread, "opening the source", p.open, running); err != nil {
		return err
	}
	progress := s.gateway.Now()
	polled := progress
	check := func() error {
		now := s.gateway.Now()
		if now.Sub(polled) > s.SessionTimeout || now.Sub(progress) > s.TransactionTimeout {
			return trial.Failure()
		}
		return running()
	}
	var b sourceBatch
	poll := func(ctx context.Context) error { return p.poll(ctx, nil, &b) }
	for remaining := trial.Remaining(); remaining > 0; {
		if err := s.call(thread, "reading the source", poll, check); err != nil {
			return err
		}
		if b.outage != nil {
			return connectorError{b.outage}
		}
		if err := b.addTo(trial); err != nil {
			return err
		}
		if b.polled == 0 {
			s.throttle()
		} else {
			polled = s.gateway.Now()
		}
		if now := trial.Remaining(); now < remaining {
			remaining = now
			progress = s.gateway.Now()
		}
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func (b *sourceBatch) addTo(trial *ledger.Replay) error {
	for _, o := range b.offsets {
		trial.Offset(o.Key)
	}
	for _, r := range b.records {
		if err := trial.Record(r.to, r.Record); err != nil {
			return err
		}
	}
	return nil
}

// beginLedger commits a new or restored ledger before the source's first batch.
func (s *sourceSession) beginLedger() error {
	if s.ledger == nil || !s.ledger.Begin(s.poller.observer != nil) {
		return nil
	}
	return s.endTransaction()
}

// admit adds topics to the ledger. No transaction is open.
func (s *sourceSession) admit(topics []topicUse) error {
	if s.ledger == nil {
		return nil
	}
	for _, t := range topics {
		err := s.ledger.Admit(s.routes.topics[t.name])
		if errors.Is(err, ledger.ErrChanged) {
			return cmp.Or(s.endTransaction(), err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// dropSurvivors removes the records that the restored topics already have.
func (s *sourceSession) dropSurvivors(b *sourceBatch) error {
	watched := func(t topicUse) bool { return s.ledger.Watches(t.name) }
	if s.ledger == nil || !slices.ContainsFunc(b.topics, watched) {
		return nil
	}
	now := s.gateway.Now()
	kept := b.records[:0]
	for _, r := range b.records {
		survived, err := s.ledger.Survived(r.to, r.Record)
		if err != nil {
			return err
		}
		if survived {
			s.survivorAt = now
		} else {
			kept = append(kept, r)
		}
	}
	b.records = kept
	if s.ledger.Repairing() && now.Sub(s.survivorAt) > s.callTimeout() {
		return errors.New("the source has stopped repeating the restored records, and is verified again")
	}
	return nil
}

// closingWrites returns the records that end the open transaction.
func (s *sourceSession) closingWrites() (writes []offsets.Write, _ error) {
	t := &s.open
	for _, o := range t.offsets {
		writes = append(writes, offsets.Write{Partition: o.to, Record: o.Record})
	}
	if s.ledger == nil {
		return writes, nil
	}
	var ends []gateway.Offset
	if t.records > 0 {
		if ends = s.producer.Flush(); len(ends) == 0 {
			return nil, nil // the commit reports the failure
		}
	}
	producer, err := s.producer.ID()
	if err != nil {
		return nil, err
	}
	return s.ledger.Commit(
		ledger.Transaction{Producer: producer, Ends: ends, Topics: t.written, Offsets: writes})
}

// useRestored updates the IDs of the active topics, once the committed offsets agree with them.
func (s *sourceSession) useRestored() {
	if len(s.restored) == 0 || s.ledger.Repairing() {
		return
	}
	for _, t := range s.restored {
		s.Owner.UseTopic(t)
	}
	s.restored = nil
}

// refresh checks at intervals whether the session's topics have changed.
func (s *sourceSession) refresh() error {
	if s.gateway.Now().Sub(s.routes.refreshed) < routeRefreshInterval {
		return nil
	}
	if s.ledger != nil && errors.Is(s.ledger.Check(), ledger.ErrChanged) {
		return errTopicChanged
	}
	return s.routes.refresh()
}
