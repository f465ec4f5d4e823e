package herder

import (
	"fmt"
	"hash/crc32"
	"time"

	"odradek/internal/base/wait"
	"odradek/internal/gateway"
)

const (
	writeTimeout  = 10 * time.Second
	retryDelayMin = 10 * time.Millisecond
	retryDelayMax = time.Second
)

// transaction is an exclusive write to the config topic. Beginning a transaction fences the
// previous one, on any worker. A successful commit therefore proves that no other writer changed
// the topic after the transaction read it.
type transaction struct {
	view     *view
	producer gateway.Producer
	epoch    int64 // the offset after its first record
}

// transact brings the view up to date, calls write, and commits. If generation is set, the commit
// fails unless it is still the group's current generation. The view must have caught up once
// (view.complete), which verifies that the topic does not belong to another group or program.
func (v *view) transact(generation gateway.Generation, write func(*transaction) error) error {
	producer, err := v.gateway.NewProducer(
		gateway.ProducerConfig{TransactionalID: v.Group + ":configs", Timeout: writeTimeout})
	if err != nil {
		return err
	}
	defer producer.Close()
	// Write a marker to find the log end offset. A deposed leader can return a stale offset from
	// ListOffsets, but cannot acknowledge a write.
	producer.Send(v.configPartition(), v.marker())
	ends := producer.Flush()
	if len(ends) == 0 {
		return fmt.Errorf("write topic %q: %w", v.ConfigTopic, producer.Commit(generation, nil).Err)
	}
	t := &transaction{view: v, producer: producer, epoch: ends[0].Offset}
	if err := v.readTo(t.epoch-1, 0); err != nil {
		return err
	}
	if err := write(t); err != nil {
		return err
	}
	if generation.Group == "" {
		ends = nil
	}
	result := producer.Commit(generation, ends)
	if result.Outcome != gateway.Committed {
		return fmt.Errorf("write topic %q: %w", v.ConfigTopic, result.Err)
	}
	// Read the change back. Once this worker can read it, every worker can.
	return v.readTo(v.configEnd(result), 0)
}

func (t *transaction) put(c connector) {
	var value []byte
	if !c.Deleted || c.Unfenced > 0 {
		value = encode(c)
	}
	t.producer.Send(t.view.configPartition(), t.view.record(connectorPrefix+c.Name, value))
}

func (v *view) configEnd(result gateway.CommitResult) int64 {
	for _, end := range result.Ends {
		if end.Topic == v.ConfigTopic {
			return end.Offset
		}
	}
	return 0
}

func (v *view) marker() gateway.Record { return v.record(markerKey, []byte(v.owner())) }

func (v *view) record(key string, value []byte) gateway.Record {
	return gateway.Record{Key: []byte(key), Value: value, Timestamp: v.gateway.Now().UnixMilli()}
}

// fence aborts the open transactions of a source's earlier tasks and fences their producers. A task
// that then creates another producer learns from Task.Confirm that it was revoked.
func (v *view) fence(c connector) error {
	for i := range c.Unfenced {
		producer, err := v.gateway.NewProducer(gateway.ProducerConfig{
			TransactionalID: v.transactionalID(c.Name, i), Timeout: writeTimeout})
		if err != nil {
			return fmt.Errorf("fence task %d of connector %q: %w", i, c.Name, err)
		}
		producer.Close()
	}
	return nil
}

// retryDelay returns a backoff with jitter from the clock, so that two writers do not keep fencing
// each other.
func retryDelay(failures int, now time.Time) time.Duration {
	d := wait.Backoff(failures, retryDelayMin, retryDelayMax)
	return d + time.Duration(crc32.ChecksumIEEE(encode(now.UnixNano())))%d
}
