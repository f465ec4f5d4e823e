package persister

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/sharestate"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Key identifies a share partition.
type Key = record.Key

// Range is the delivery state of consecutive offsets.
type Range = record.Range

type (
	operation = sharestate.Operation
	outcome   = sharestate.Outcome
)

// Initialization creates or resets a share partition. A reset needs a higher StateEpoch.
type Initialization struct {
	Key        Key
	StateEpoch int32
	// StartOffset is NoOffset if the leader should apply share.auto.offset.reset.
	StartOffset kafka.Offset
}

// State is the stored state of a share partition.
type State struct {
	StateEpoch  int32
	StartOffset kafka.Offset
	// Ranges are sorted, disjoint and not below StartOffset.
	Ranges []Range
}

// Update is a leader's change to a share partition.
type Update struct {
	StateEpoch  int32
	LeaderEpoch kafka.LeaderEpoch
	// StartOffset is the leader's current start offset, or NoOffset to keep the stored one.
	StartOffset kafka.Offset
	// DeliveryCompleteCount is the number of acknowledged or archived offsets after StartOffset.
	DeliveryCompleteCount int32
	// Ranges are the changed offsets. Write does not retain them.
	Ranges []Range
}

// Result is the error of an operation on one share partition.
type Result struct {
	Code    kafka.ErrorCode
	Message *string
}

// Summary is the state of a share partition without its ranges. StartOffset and
// DeliveryCompleteCount are -1 if they are unknown.
type Summary struct {
	Result
	StateEpoch            int32
	LeaderEpoch           kafka.LeaderEpoch
	StartOffset           kafka.Offset
	DeliveryCompleteCount int32
}

// Initialize creates or resets share partitions, and returns a result for each.
func (c *Client) Initialize(t *task.Task, all []Initialization) []Result {
	ops := make([]operation, len(all))
	for i, one := range all {
		ops[i] = operation{API: kmsg.InitializeShareGroupState, Key: one.Key,
			StateEpoch: one.StateEpoch, StartOffset: one.StartOffset}
	}
	results := make([]Result, len(all))
	for i, o := range c.executeAll(t, ops) {
		results[i] = Result{o.Code, o.Message}
	}
	return results
}

// Delete removes the state of share partitions, and returns a result for each. It succeeds if there
// is no state, or if the topic has been deleted.
func (c *Client) Delete(t *task.Task, keys []Key) []Result {
	results := make([]Result, len(keys))
	for i, o := range c.executeAll(t, forKeys(kmsg.DeleteShareGroupState, keys)) {
		if o.Code != kafka.ErrUnknownTopicOrPartition {
			results[i] = Result{o.Code, o.Message}
		}
	}
	return results
}

// Summary returns a summary for each key.
func (c *Client) Summary(t *task.Task, keys []Key) []Summary {
	summaries := make([]Summary, len(keys))
	for i, o := range c.executeAll(t, forKeys(kmsg.ReadShareGroupStateSummary, keys)) {
		if o.Code != kafka.None {
			o.StartOffset, o.DeliveryCompleteCount = kafka.NoOffset, record.UnknownCount
		}
		summaries[i] = Summary{Result{o.Code, o.Message}, o.StateEpoch, o.LeaderEpoch, o.StartOffset,
			o.DeliveryCompleteCount}
	}
	return summaries
}

// Read returns the state for a partition leader, and durably fences leaders with lower epochs. It
// fails with INVALID_REQUEST if the share partition is not initialized, or FENCED_LEADER_EPOCH.
func (c *Client) Read(t *task.Task, key Key, epoch kafka.LeaderEpoch) (State, kafka.ErrorCode) {
	op := operation{API: kmsg.ReadShareGroupState, Key: key, LeaderEpoch: epoch}
	o := c.execute(t, &op, t.Now().Plus(c.timeout()))
	return State{o.StateEpoch, o.StartOffset, o.Ranges}, o.Code
}

// Write stores an update and waits until it is committed. Besides the errors of Read, it can fail
// with FENCED_STATE_EPOCH after a reset, or with MESSAGE_TOO_LARGE if there are too many ranges.
func (c *Client) Write(t *task.Task, key Key, u Update) kafka.ErrorCode {
	op := operation{API: kmsg.WriteShareGroupState, Key: key, StateEpoch: u.StateEpoch,
		LeaderEpoch: u.LeaderEpoch, StartOffset: u.StartOffset,
		DeliveryCompleteCount: u.DeliveryCompleteCount, Ranges: u.Ranges}
	began := t.Now()
	code := c.execute(t, &op, began.Plus(c.timeout())).Code
	c.metrics.recordWrite(code, t.Now().Since(began))
	return code
}

func forKeys(api kmsg.Key, keys []Key) []operation {
	ops := make([]operation, len(keys))
	for i, key := range keys {
		ops[i] = operation{API: api, Key: key}
	}
	return ops
}
