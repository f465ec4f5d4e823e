package engine

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
)

const (
	// bufferedBytesMax is the size of all uncommitted store writes that forces a commit.
	bufferedBytesMax = 16 << 20
	// transactionTimeoutMax is a broker's default transaction.max.timeout.ms.
	transactionTimeoutMax = 15 * time.Minute
	// raisedTimeoutAgeMax is how long a raised transaction timeout stays in effect after the last slow
	// transaction.
	raisedTimeoutAgeMax = 10 * time.Minute
)

// transaction holds the producer and tracks the work since the last commit.
type transaction struct {
	producer gateway.Producer // nil after an abort
	timeout  time.Duration    // the producer's transaction timeout
	slowAt   time.Time        // when a transaction last took half the initial timeout or more

	began         time.Time // when a task first ran in this transaction; zero if none has
	dueAt         time.Time
	bufferedBytes int
	// listingPause lengthens the commit interval, so that a pattern does not keep the brokers listing
	// topics.
	listingPause time.Duration
}

func (t *transaction) open() bool { return !t.began.IsZero() }

func (t *transaction) full() bool { return t.bufferedBytes >= bufferedBytesMax }

func (t *transaction) begin(now time.Time) {
	if !t.open() {
		t.began = now
	}
}

func (t *transaction) end() { t.began, t.bufferedBytes = time.Time{}, 0 }

func (t *transaction) closeProducer() {
	if t.producer != nil {
		t.producer.Close()
		t.producer = nil
	}
}

// newProducer creates the producer. Doing so ends any transaction that this instance's previous
// producer or process left open.
func (e *Engine) newProducer() error {
	config := gateway.ProducerConfig{Timeout: e.txn.timeout, Batching: e.batching}
	if !e.config.AtLeastOnce {
		config.TransactionalID = e.config.Graph.Application + "-" + e.config.InstanceID
	}
	e.limits.search.producers++
	producer, err := e.gateway.NewProducer(config)
	if err == nil {
		e.txn.producer = producer
	}
	return err
}

func (e *Engine) send(p gateway.TopicPartition, r gateway.Record) { e.txn.producer.Send(p, r) }

func (t *assigned) dirty() bool { return t.runner.Dirty() }

// commitDue reports whether to commit now. The commit interval starts at the previous commit, so
// sparse input is committed immediately.
func (e *Engine) commitDue(now time.Time) bool {
	if e.txn.full() {
		return true
	}
	if now.Before(e.txn.dueAt) && !e.loopAwaitsCommit() {
		return false
	}
	return e.txn.open() || slices.ContainsFunc(e.running, (*assigned).dirty)
}

// commitOrPostpone is the periodic commit. Without a transaction, the coordinator accepts no
// offsets between the start of a generation and its assignment, which takes a session timeout if
// the leader has crashed. The tasks keep running meanwhile, and a later commit includes their work.
func (e *Engine) commitOrPostpone() error {
	j := e.group.join
	if !e.config.AtLeastOnce || j == nil || e.txn.full() {
		return e.commit()
	}
	e.txn.dueAt = e.gateway.Now().Add(e.config.CommitInterval)
	if j.entered && !j.done || j.mayRevoke() {
		return nil
	}
	err := e.tryCommit()
	if gateway.RejectedByRebalance(err) {
		e.txn.closeProducer()
		err = e.newProducer()
	}
	return e.abortIfFailed(err)
}

// commitBefore returns err. If err is a callback failure, it first commits the work that preceded
// the failure. If that commit fails, it returns the commit error instead; the work is then repeated
// and the failure recurs.
func (e *Engine) commitBefore(err error) error {
	if isFailure(err) {
		if commitErr := e.commit(); commitErr != nil {
			return commitErr
		}
	}
	return err
}

// commit commits the work of all running tasks. On failure it aborts the work and returns the
// error.
func (e *Engine) commit() error { return e.abortIfFailed(e.tryCommit()) }

func (e *Engine) abortIfFailed(err error) error {
	if err != nil {
		e.totals.FailedCommits++
		e.abort()
	}
	return err
}

func (e *Engine) tryCommit() error {
	dirty := slices.DeleteFunc(slices.Clone(e.running), func(t *assigned) bool { return !t.dirty() })
	if len(dirty) == 0 {
		e.txn.end()
		return nil
	}
	start := e.gateway.Now()
	e.txn.begin(start)
	err := e.sendPending(dirty)
	worked := e.gateway.Now().Sub(e.txn.began)
	if err == nil {
		err = e.checkGrowth(dirty)
	}
	if err == nil {
		err = e.shareSightings()
	}
	if err == nil {
		err = e.commitOffsets(dirty)
	}
	e.adaptTimeout(worked, err)
	if err != nil {
		return err
	}
	now := e.gateway.Now()
	e.txn.end()
	e.txn.dueAt = now.Add(max(e.config.CommitInterval, e.txn.listingPause))
	e.retry = 0
	e.totals.Commits++
	e.totals.CommitTime += now.Sub(start)
	e.publish()
	return nil
}

// sendPending sends the output that operators have held back, and then the changelog records.
func (e *Engine) sendPending(tasks []*assigned) error {
	for _, t := range tasks {
		step, err := t.runner.Flush(e.gateway.Now().UnixMilli())
		if err := e.observe(t, step, err); err != nil {
			return err
		}
	}
	if e.config.AtLeastOnce {
		// Nothing fences a changelog record, so none may be sent while its task can have another owner.
		if g := &e.group; g.join.mayRevoke() {
			if (renewer{e}).Renew(g.generation.ID); !g.valid {
				return errors.New("commit: a rebalance may have moved the tasks")
			}
		}
		// There is no transaction, so wait until the output is acknowledged before sending the changelog
		// records. A changelog must not record that a timer fired or a window closed while its output can
		// still be lost.
		result := e.txn.producer.Commit(e.group.generation, nil)
		if result.Err != nil {
			return fmt.Errorf("write output: %w", result.Err)
		}
		for _, t := range tasks {
			e.advanceFacts(t, result.Ends)
		}
	}
	for _, t := range tasks {
		if err := e.sendChanges(t); err != nil {
			return err
		}
	}
	return nil
}

// commitOffsets commits the transaction with the tasks' input offsets. It includes unchanged
// offsets, for example when only a timer fired, because the coordinator checks the generation only
// when offsets are committed.
func (e *Engine) commitOffsets(tasks []*assigned) error {
	ends := e.txn.producer.Flush()
	var ids []TaskID
	var offsets []gateway.Offset
	for _, t := range tasks {
		ids = append(ids, t.id)
		offsets = append(offsets, e.offsetsOf(t, ends)...)
	}
	if err := e.recordOmissions(tasks); err != nil {
		return err
	}
	e.config.Observer.Committing(ids)
	generation := e.group.generation
	generation.Renewer = renewer{e}
	result := e.txn.producer.Commit(generation, offsets)
	e.config.Observer.Committed(result.Outcome)
	if result.Outcome != gateway.Committed {
		if result.Outcome == gateway.Fenced && e.group.join == nil {
			e.group.rejoin, e.group.valid = true, false
		}
		return fmt.Errorf("commit (outcome %s): %w", result.Outcome, result.Err)
	}
	return e.applyCommitted(tasks, result.Ends)
}

func (e *Engine) applyCommitted(tasks []*assigned, ends []gateway.Offset) error {
	now := e.gateway.Now()
	e.config.Lock.Lock()
	defer e.config.Lock.Unlock()
	for _, t := range tasks {
		t.runner.Committed()
		t.offsets = t.runner.Offsets()
		e.logLate(t)
		e.totals.count(t)
		for _, s := range t.stores {
			if err := s.Apply(ends, now); err != nil {
				return err
			}
		}
	}
	return nil
}

// abort discards all uncommitted work. Creating the next producer completes or aborts the open
// transaction, and the tasks then restart from the committed offsets and the changelogs.
func (e *Engine) abort() {
	e.txn.closeProducer()
	e.txn.end()
	e.suspendAll()
}

// adaptTimeout doubles the transaction timeout if a transaction failed after processing for at
// least half of that timeout. Without this, a slow callback or a large fan-out would time out on
// every retry. The timeout is reset later, because a long timeout also delays recovery from a
// crash.
func (e *Engine) adaptTimeout(worked time.Duration, err error) {
	t, initial, now := &e.txn, e.config.TransactionTimeout, e.gateway.Now()
	if worked >= initial/2 {
		t.slowAt = now
	}
	switch {
	case gateway.Retriable(err) && !isFailure(err) && worked >= t.timeout/2:
		t.timeout = min(2*t.timeout, transactionTimeoutMax)
		e.logger.Warn("a slow transaction failed, so the transaction timeout is raised; look for a "+
			"slow handler or broker", "elapsed", worked, "timeout", t.timeout)
	case t.timeout > initial && now.Sub(t.slowAt) > raisedTimeoutAgeMax:
		t.timeout = initial
		t.closeProducer()
	}
}
