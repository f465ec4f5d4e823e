package coordinators

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Loaded is the trace event for a coordinator that has replayed its log. State that an earlier
// coordinator kept only in memory is gone at that point. The event's subject is the topic name.
const Loaded = "coordinator loaded"

// Loads is the trace event for a coordinator that starts loading. It rejects requests until Loaded.
const Loads = "coordinator loads"

// Ends is the trace event for a coordinator that has stopped.
const Ends = "coordinator ends"

// Writes is the trace event for an append of a decision's records, with their base offset. They are
// not replicated yet.
const Writes = "coordinator writes"

// retryPause is the delay before retrying a failed load, or an expiration whose records could not
// be written. Such failures may be transient and must not require a restart.
const retryPause = time.Second

// errEnded aborts the load of a stopped coordinator.
var errEnded = errors.New("the coordinator has stopped")

// load replays the log into a new state machine. Meanwhile requests fail with a retriable error.
func (c *Coordinator) load(t *task.Task) {
	machine := c.NewMachine(c)
	account := c.Budget.Open(c.BudgetKind)
	c.account = &account
	if m, ok := machine.(budgeted); ok {
		m.UseBudget(c.account)
	}
	c.reload = c.newReloadCheck(machine)
	records, began := int64(0), t.Now()
	err := c.Log.EachBatch(t, func(b batch.Batch) error {
		if c.ended {
			return errEnded
		}
		c.deciding = t
		count, err := replay(t.Pace, machine, b)
		c.deciding = nil
		records += count
		if err == nil && c.reload != nil {
			c.reload.log.WriteBatch(b)
		}
		return err
	})
	if err != nil {
		account.Close()
	}
	if c.ended {
		return
	}
	if err != nil {
		c.rejectCode = kafka.ErrCoordinatorNotAvailable
		c.world.Trace.Event("coordinator can't be loaded", err.Error(), int64(c.Partition), 0)
		c.world.Log.Warn("coordinator failed to load; retrying", "topic", c.Topic,
			"partition", c.Partition, "error", err)
		t.Sleep(retryPause)
		return
	}
	c.machine, c.rejectCode = machine, kafka.None
	c.world.Trace.Event(Loaded, c.Topic, int64(c.Partition), records)
	if records > 0 {
		c.world.Log.Info("coordinator loaded", "topic", c.Topic, "partition", c.Partition,
			"records", records, "took", t.Now().Since(began))
	}
	c.loaded.Broadcast()
	if c.step(t, fromCoordinator, machine.Loaded) != kafka.None && c.machine == nil {
		t.Sleep(retryPause)
	}
}

// replay applies a batch's records to a state machine that is being loaded.
func replay(pace func(int) bool, machine coordinator.Machine,
	b batch.Batch) (count int64, err error) {
	transactional, _ := machine.(coordinator.Transactional)
	if b.IsControl() {
		if _, kind, ok := batch.ReadEnd(b); ok && transactional != nil {
			transactional.ApplyEnd(b.ProducerID(), kind == batch.Commit)
		}
		return 0, nil
	}
	records := b.Records(batch.Limits{})
	for records.Next() {
		r := records.Record()
		parsed, err := machine.Parse(r.Key, r.Value)
		if err != nil {
			return count, fmt.Errorf("offset %d: %w", b.Offset(r), err)
		}
		switch {
		case parsed == nil:
			continue
		case transactional != nil && b.IsTransactional():
			transactional.ApplyOpen(b.ProducerID(), parsed)
		default:
			machine.Apply(parsed)
		}
		count++
		pace(1 + len(r.Value)/bytesPerUnit)
	}
	return count, records.Err()
}
