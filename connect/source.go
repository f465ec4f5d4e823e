package connect

import "context"

// Source reads from another system. Its records reach their topics exactly once if it can continue
// from any offset that it has returned: after a failed commit, it is closed and opened again.
type Source interface {
	// Poll waits for the next batch, which may be empty. It should return as soon as it has
	// records, and with at most about 1 MiB of them. The worker has finished with a batch, and all
	// that it refers to, when it calls Poll again. Under backpressure that can take minutes.
	Poll(ctx context.Context) (Batch, error)
	// Close releases the source's resources.
	Close() error
}

// Batch holds records and the source offsets after them. Batches commit atomically and in order,
// possibly several at a time. Records or Offsets may be empty.
type Batch struct {
	Records []Record
	Offsets []SourceOffset
	// Position, if set, describes where Records[i] came from, such as "app.log line 7".
	Position func(i int) string
	// Part, if set, names the part of the source that Records[i] came from, such as "file app.log".
	// If the record cannot be converted or written, the worker closes the source and opens another
	// with that part in Task.Suspended. It retries the part with a backoff, by reopening the source.
	// Without a name, such a record fails the whole task.
	Part func(i int) string
}

// SourceOffset is a position in one part of a source, such as a file. The values of both maps are
// nil, booleans, strings or numbers. The worker returns integers as int64, others as float64.
type SourceOffset struct {
	Partition map[string]any
	// Offset is nil to delete the partition's offset.
	Offset map[string]any
}

// CommitObserver is a Source that needs to know what is durable, for example to acknowledge it.
type CommitObserver interface {
	// Committed reports each batch that has records or offsets, in order. It is called between
	// polls, so an idle Poll should return an empty batch at intervals. The last batches are
	// reported just before Close, when ctx has been cancelled.
	Committed(ctx context.Context, commit Commit) error
}

// Commit describes a committed Batch.
type Commit struct {
	Offsets []SourceOffset
	// Targets[i] is the offset of Records[i] in its partition, or NoOffset if the record was
	// skipped or a transform changed its topic or partition.
	Targets []int64
}
