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

// transaction is an exclusive write to the config topic. Beginning one fences the previous one, on
// any worker. So if it commits, nothing has changed since it read the view.
type transaction struct {
	view     *view
	producer gateway.Producer
	epoch    int64 // the offset after its first record
}

// transact runs write on a current view, and commits. A generation, if given, fences the commit.
// The view must be complete, so that nothing is written to a foreign topic.
func (v *view) transact(generation gateway.Generation, write func(*transaction) error) error {
	producer, err := v.gateway.NewProducer(
		gateway.ProducerConfig{TransactionalID: v.Group + ":configs", Timeout: writeTimeout})
	if err != nil {
		return err
	}
	defer producer.Close()
	// Unlike ListOffsets, an acknowledged write cannot come from a deposed leader.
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
	// Once this worker can read the change, all can.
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

// fence ends the transactions of a source's earlier tasks. One that creates another producer
// afterwards learns from Task.Confirm that it was revoked.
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

// retryDelay takes its jitter from the clock, so that two writers stop fencing each other.
func retryDelay(failures int, now time.Time) time.Duration {
	d := wait.Backoff(failures, retryDelayMin, retryDelayMax)
	return d + time.Duration(crc32.ChecksumIEEE(encode(now.UnixNano())))%d
}
