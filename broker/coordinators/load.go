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

// Loaded is the kind of the trace's event by which a coordinator says that it has read its
// log: what was in no record is forgotten. The subject is the topic.
const Loaded = "coordinator loaded"

// Loads is the kind of the event by which it says that it begins to, and refuses requests until
// then.
const Loads = "coordinator loads"

// Ends is the kind of the event by which it says that it answers nobody any more.
const Ends = "coordinator ends"

// Writes is the kind of the event by which it says that it has written a decision, from one offset
// on. Nobody else has it yet.
const Writes = "coordinator writes"

// retryPause is how long a coordinator waits before it reads its log again when that has failed,
// or sees again to time-outs whose records could not be written: it may work the next time, and
// nobody shall have to wait for a restart.
const retryPause = time.Second

// errEnded ends the load of a coordinator that has ended.
var errEnded = errors.New("the coordinator has stopped")

// load gives all records of the log to a new machine. Until it is done, requests are told to
// come back.
func (c *Coordinator) load(t *task.Task) {
	machine := c.NewMachine(c)
	records, began := int64(0), t.Now()
	err := c.Log.EachBatch(t, func(b batch.Batch) error {
		if c.ended {
			return errEnded
		}
		count, err := replay(machine, b)
		records += count
		return err
	})
	if c.ended {
		return
	}
	if err != nil {
		c.refusal = kafka.ErrCoordinatorNotAvailable
		c.world.Trace.Event("coordinator can't be loaded", err.Error(), int64(c.Partition), 0)
		c.world.Log.Warn("coordinator failed to load; retrying", "topic", c.Topic,
			"partition", c.Partition, "error", err)
		t.Sleep(retryPause)
		return
	}
	c.machine, c.refusal = machine, kafka.None
	c.world.Trace.Event(Loaded, c.Topic, int64(c.Partition), records)
	if records > 0 {
		c.world.Log.Info("coordinator loaded", "topic", c.Topic, "partition", c.Partition,
			"records", records, "took", t.Now().Since(began))
	}
	c.loaded.Broadcast()
	if c.step(t, machine.Loaded) != kafka.None && c.machine == nil {
		t.Sleep(retryPause)
	}
}

// replay gives a batch's records to a machine that is being loaded.
func replay(machine coordinator.Machine, b batch.Batch) (count int64, err error) {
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
		one, err := machine.Parse(r.Key, r.Value)
		if err != nil {
			return count, fmt.Errorf("offset %d: %w", b.Offset(r), err)
		}
		switch {
		case one == nil:
			continue
		case transactional != nil && b.IsTransactional():
			transactional.ApplyOpen(b.ProducerID(), one)
		default:
			machine.Apply(one)
		}
		count++
	}
	return count, records.Err()
}
