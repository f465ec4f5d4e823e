package engine

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/changelog"
	"odradek/streams/internal/task"
)

const (
	// inputBytesMax is the queue size at which a partition is paused. One batch can exceed it.
	inputBytesMax = 128 << 10
	// timeSlice is how long a task runs before the next one does.
	timeSlice = 2 * time.Millisecond
	// timeSlicePerInput lengthens the slice, because each turn visits all input partitions.
	timeSlicePerInput = 2 * time.Microsecond
	// restoreWaitMax limits a blocking poll of one reader while another reader expects data.
	restoreWaitMax = 5 * time.Millisecond
	// Reading the clock costs as much as processing a simple record, so runTask reads it only after
	// each group of records, called a stride. The stride doubles up to strideMax records, and drops to
	// 1 whenever a stride takes strideDurationMax or longer.
	strideMax         = 32
	strideDurationMax = 500 * time.Microsecond
)

// poll reads changelogs and input. It waits only if there is nothing else to do.
func (e *Engine) poll() error {
	wait, changelogWait := e.waitTime(), time.Duration(0)
	behind := func(t *assigned) bool { return t.prepared && t.runner == nil && e.restoreLag(t) > 0 }
	if wait > 0 && slices.ContainsFunc(e.tasks, behind) {
		if wait, changelogWait = 0, wait; len(e.running) > 0 {
			changelogWait = min(changelogWait, restoreWaitMax)
		}
	}
	e.steerInputs()
	batches, err := e.input.Poll(wait)
	if err != nil {
		return err
	}
	for _, batch := range batches {
		if err := e.enqueue(batch); err != nil {
			return err
		}
		changelogWait = 0
	}
	for _, t := range e.running {
		for _, in := range t.runner.Inputs() {
			in.SetLag(e.input.Lag(in.TopicPartition))
		}
	}
	return e.pollChangelogs(changelogWait)
}

// steerInputs pauses the partitions whose queues are full, and moves those that must be read again.
func (e *Engine) steerInputs() {
	reorderBytes := e.reorderBytes()
	for _, t := range e.running {
		for _, in := range t.runner.Inputs() {
			fetch := in.NextFetch(reorderBytes)
			if fetch.Seek {
				e.input.Assign(in.TopicPartition, fetch.Offset)
			}
			if in.BufferedBytes() >= inputBytesMax && !fetch.Needed {
				e.input.Pause(in.TopicPartition)
			} else {
				e.input.Resume(in.TopicPartition)
			}
		}
	}
}

// waitTime returns how long poll may block before other work, such as a timer or a commit, is due.
func (e *Engine) waitTime() time.Duration {
	if e.restoreBusy {
		return 0
	}
	now, wait := e.gateway.Now(), turnMax
	if e.group.rejoin {
		wait = backoffMin // the assignment can arrive at any time
	}
	for _, g := range e.globals {
		if g.restorer.Lag(g.store) > 0 {
			wait = restoreWaitMax
		}
	}
	for _, t := range e.tasks {
		switch {
		case !t.prepared:
			wait = min(wait, backoffMin)
		case t.runner == nil:
			if t.role == active && t.remaining() == 0 {
				return 0
			}
		case t.runner.Runnable():
			return 0
		default:
			millis := min(max(t.runner.Deadline(), now.UnixMilli())-now.UnixMilli(), turnMax.Milliseconds())
			wait = min(wait, time.Duration(millis)*time.Millisecond)
			if t.runner.Dirty() || (t.waiting() && e.txn.open()) {
				wait = min(wait, e.txn.dueAt.Sub(now))
			}
			if t.waiting() && !e.txn.open() {
				wait = min(wait, e.sampleAt(t).Sub(now))
			}
		}
	}
	return max(wait, 0)
}

func (e *Engine) enqueue(batch gateway.Batch) error {
	t := e.inputs[batch.TopicPartition]
	switch {
	case t == nil:
	case errors.Is(batch.Err, gateway.ErrOffsetOutOfRange):
		position := t.runner.Input(batch.Topic).Position()
		t.rejected = &gateway.Offset{TopicPartition: batch.TopicPartition, Offset: position}
		e.abort()
	case errors.Is(batch.Err, gateway.ErrInvalid):
		// A batch cannot be decoded. The records before it are processed and committed first, so that
		// an operator who moves the offset past it skips nothing else.
		if t.runner.Input(batch.Topic).Buffered() == 0 || !t.runner.Runnable() {
			return cmp.Or(e.commit(), batch.Err)
		}
		e.input.Assign(batch.TopicPartition, batch.Next)
	case batch.Err != nil:
		return batch.Err
	default:
		if err := e.checkTombstones(t, batch); err != nil {
			e.abort() // the reader has passed the batch
			return err
		}
		records := t.facts.WithoutVoid(batch.TopicPartition, batch.Records)
		t.runner.Input(batch.Topic).Add(records, batch.Next)
	}
	return nil
}

// process runs each task that has work for one time slice, until the turn ends or the write buffers
// are full. It skips a task that has run at least a slice longer than another. Tasks share time
// rather than batch counts, because a task with large batches or a large fan-out would otherwise
// starve the tasks downstream.
func (e *Engine) process() error {
	now := e.gateway.Now()
	deadline := now.Add(min(turnMax, e.config.CommitInterval))
	slice := min(max(timeSlice, time.Duration(len(e.inputs))*timeSlicePerInput), turnMax)
	e.alignWriters()
	least := time.Duration(math.MaxInt64)
	for _, t := range e.running {
		if t.hasWork(now) {
			least = min(least, t.used)
		}
	}
	for _, t := range e.running {
		t.used = max(t.used-least, 0)
	}
	for range e.running {
		e.nextTurn = (e.nextTurn + 1) % len(e.running)
		t, start := e.running[e.nextTurn], now
		if t.used >= slice || !t.hasWork(now) {
			continue
		}
		if err := e.runTask(t, now, now.Add(slice)); err != nil {
			return err
		}
		now = e.gateway.Now()
		if t.used += min(now.Sub(start), turnMax); !now.Before(deadline) || e.txn.full() {
			break
		}
	}
	return nil
}

func (t *assigned) hasWork(now time.Time) bool {
	mayProcess := t.order.alignment.yields == 0 && t.runner.Runnable()
	return mayProcess || now.UnixMilli() >= t.runner.Deadline()
}

func (e *Engine) runTask(t *assigned, now, deadline time.Time) error {
	e.txn.begin(now)
	t.order.alignment.from, _ = t.runner.WriterTime()
	defer e.countRetries(t)
	othersBytes := e.txn.bufferedBytes - t.bufferedBytes()
	step, err := t.runner.Tick(now.UnixMilli())
	if err := e.observe(t, step, err); err != nil {
		return err
	}
	if step != nil {
		now, deadline = e.sliceAfterTick(t, now, deadline)
	}
	for stride := 1; ; {
		millis := now.UnixMilli()
		for range stride {
			if step, err = t.runner.Process(millis); step == nil {
				break
			}
			e.config.Observer.Step(t.id, step)
		}
		e.txn.bufferedBytes = othersBytes + t.bufferedBytes()
		previous := now
		if now = e.gateway.Now(); step == nil || !now.Before(deadline) || e.txn.full() {
			return stepError(err)
		}
		if stride = min(2*stride, strideMax); now.Sub(previous) >= strideDurationMax {
			stride = 1
		}
	}
}

// observe passes a completed step to the Observer, and classifies the step's error.
func (e *Engine) observe(t *assigned, step *task.Step, err error) error {
	if step != nil {
		e.config.Observer.Step(t.id, step)
	}
	e.countRetries(t)
	if isUnflushed(err) {
		e.routes.unflushed = append(e.routes.unflushed, t.id)
		return err
	}
	return stepError(err)
}

func isUnflushed(err error) bool {
	_, ok := errors.AsType[*task.UnflushedError](err)
	return ok
}

// countRetries adds a task's retries to the totals at once, because a task that keeps retrying
// never commits.
func (e *Engine) countRetries(t *assigned) {
	retries := t.runner.Counters().Retries
	e.totals.Retries += retries - t.counted.Retries
	t.counted.Retries = retries
}

// stepError returns a callback's failure unchanged, and treats any other error as a disk error.
func stepError(err error) error {
	if isFailure(err) {
		return err
	}
	return changelog.DiskError(err)
}

func (t *assigned) bufferedBytes() (n int) {
	for _, s := range t.stores {
		n += s.BufferedBytes()
	}
	return n
}
