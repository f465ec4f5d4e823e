package connect

import (
	"bytes"
	"encoding/json"
	"log/slog"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Task holds the identity, settings and callbacks with which a source or sink is opened.
type Task struct {
	Connector string
	// Index is from 0 to Count-1. The tasks of a source use both to divide its partitions.
	Index, Count int
	Config       Config
	Logger       *slog.Logger
	Access       Access
	// ClientOptions connect a client to the worker's cluster.
	ClientOptions []kgo.Opt

	// Offsets are the committed offsets of all tasks of a source connector.
	Offsets []SourceOffset

	// Reject reports a record that a sink can never write. A nil result means that errors.tolerance
	// allows the sink to skip the record, and that its dead letter, if any, is durable. Otherwise the
	// sink must return the error, which names the record's position. Reject uses only the record's
	// Origin.
	//
	// Reject and Commit may be called only while a method of the sink other than Close is running.
	Reject func(record SinkRecord, cause error) error
	// Commit immediately commits offsets and metadata for a Checkpointer, and fails if the partitions
	// have been reassigned. Use it to record an intent before a side effect. If Commit fails, the sink
	// must return the error; the next sink learns from Resume whether the commit took effect.
	Commit func([]SinkOffset) error
}

// Offset returns the committed offset of a source partition, or nil.
func (t *Task) Offset(partition map[string]any) map[string]any {
	want, err := json.Marshal(partition)
	if err != nil {
		return nil
	}
	for _, o := range t.Offsets {
		if got, err := json.Marshal(o.Partition); err == nil && bytes.Equal(got, want) {
			return o.Offset
		}
	}
	return nil
}
