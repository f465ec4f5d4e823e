package herder

import (
	"fmt"
	"hash/crc32"
	"time"

	"odradek/client/gateway"
	"odradek/netio/wait"
)

const (
	writeTimeout  = 10 * time.Second
	retryDelayMin = 10 * time.Millisecond
	retryDelayMax = time.Second
)

// transaction is an exclusive write to the config topic. Beginning a transaction fences the
// previous one, on any worker. A successful commit therefore proves that no other writer changed
// the topic after the transaction read it. Foreground runs are independent of each other, so their
// transactions are exclusive only for one connector.
type transaction struct {
	view     *view
	producer gateway.Producer
	epoch    int64 // the offset after its first record
}

// transact brings the view up to date, calls write, and commits. If generation is set, the commit
// fails unless it is still the group's current generation. The view must have caught up once
// (view.complete), which verifies that the topic does not belong to another group or program.
func (v *view) transact(
	connector string, generation gateway.Generation, write func(*transaction) error,
) error {
	producer, err := v.gateway.NewProducer(
		gateway.ProducerConfig{TransactionalID: v.writerID(connector), Timeout: writeTimeout})
	if err != nil {
		return err
	}
	defer producer.Close()
	ends, err := v.begin(producer)
	if err != nil {
		return err
	}
	t := &transaction{view: v, producer: producer, epoch: ends[0].Offset}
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

// begin opens a transaction, reads what earlier writers have committed, and returns the offset
// after the transaction's first record. It writes a marker to find the log end offset: a deposed
// leader can return a stale offset from ListOffsets, but cannot acknowledge a write.
func (v *view) begin(producer gateway.Producer) ([]gateway.Offset, error) {
	if v.Foreground {
		// Read outside the transaction. Otherwise each run would wait for all earlier ones in turn.
		producer.Send(v.configPartition(), v.marker())
		result := producer.Commit(gateway.Generation{}, nil)
		if result.Outcome != gateway.Committed {
			return nil, fmt.Errorf("write topic %q: %w", v.ConfigTopic, result.Err)
		}
		if err := v.readTo(v.configEnd(result), 0); err != nil {
			return nil, err
		}
	}
	producer.Send(v.configPartition(), v.marker())
	ends := producer.Flush()
	if len(ends) == 0 {
		return nil, fmt.Errorf("write topic %q: %w", v.ConfigTopic,
			producer.Commit(gateway.Generation{}, nil).Err)
	}
	// No other cluster accepts the rest of a transaction that has begun in this one.
	if err := v.checkMarker(ends[0].Offset); err != nil {
		return nil, err
	}
	if v.Foreground {
		return ends, nil
	}
	return ends, v.readTo(ends[0].Offset-1, 0)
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
