package sink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/connect"
)

const (
	// attemptsMax bounds the attempts of a transaction that deadlocks.
	attemptsMax = 5
	// checkpointInterval is how often the stored offsets are advanced past records that the sink never
	// received, such as filtered ones.
	checkpointInterval = time.Minute
)

type sink struct {
	task         *connect.Task
	offsets      offsetStore
	writer       *writer
	checkpointed time.Time
}

func open(ctx context.Context, task *connect.Task) (connect.Sink, error) {
	o, err := parseOptions(task.Config)
	if err != nil {
		return nil, err
	}
	s, err := openSession(ctx, o, task.Access)
	if err != nil {
		return nil, err
	}
	return &sink{task: task, offsets: offsetStore{session: s, connector: task.Connector},
		writer: newWriter(s, o, task)}, nil
}

// Resume implements connect.Resumer.
func (s *sink) Resume(ctx context.Context, offsets []connect.SinkOffset) error {
	return s.offsets.resume(ctx, offsets)
}

// Write commits the records before it returns.
func (s *sink) Write(ctx context.Context, records []connect.SinkRecord) error {
	for batch := range slices.Chunk(records, s.writer.batchSize) {
		if err := s.isolate(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// isolate commits records in order. If bad data fails the transaction, it splits the records in
// half and retries each half, until it can reject the single bad record.
func (s *sink) isolate(ctx context.Context, records []connect.SinkRecord) error {
	next := positions{}
	for i := range records {
		next[records[i].Origin.TopicPartition] = records[i].Origin.Offset + 1
	}
	err := s.commit(ctx, records, next)
	switch {
	case !causedByRecord(err):
		return err
	case len(records) == 1:
		if err := s.task.Reject(records[0], err); err != nil {
			return err
		}
		return s.commit(ctx, nil, next)
	}
	half := len(records) / 2
	if err := s.isolate(ctx, records[:half]); err != nil {
		return err
	}
	return s.isolate(ctx, records[half:])
}

// commit writes records and offsets in one transaction. It retries after a deadlock. It also
// retries once if table definitions were cached, because a table may have been altered since.
func (s *sink) commit(ctx context.Context, records []connect.SinkRecord, next positions) error {
	const rolledBack, noUniqueIndex = "40", "42P10"
	s.writer.locked = false
	for attempt := 1; ; attempt++ {
		cached := len(s.writer.tables) > 0
		err := s.offsets.begin(ctx, next)
		if err == nil && s.writer.locked {
			err = s.writer.exec(ctx, ddlLock)
		}
		if err == nil {
			err = s.writer.commit(ctx, records)
		}
		if err == nil {
			s.offsets.committed(next)
			return nil
		}
		if s.writer.rollBack(ctx) != nil {
			// not %w: err must not count as a bad record
			return fmt.Errorf("lost the database connection: %v", err)
		}
		if hasState(err, noUniqueIndex) {
			return fmt.Errorf("%w; upserts need a primary key or unique index on the key columns", err)
		}
		conflict := errors.Is(err, errNeedsDDLLock) || hasState(err, rolledBack)
		if !cached && (!conflict || attempt == attemptsMax) {
			return err
		}
		s.writer.locked = conflict // retry under ddlLock, so that retries cannot deadlock each other
	}
}

// Flush has nothing to do, because Write commits.
func (s *sink) Flush(context.Context) error { return nil }

// Checkpoint advances the stored offsets past filtered records. Otherwise, if all records were
// filtered, the offsets would fall behind the topic's log start offset.
func (s *sink) Checkpoint(ctx context.Context, consumed []connect.SinkOffset,
	closing bool) ([]connect.SinkOffset, error) {
	if !closing && time.Since(s.checkpointed) < checkpointInterval {
		return consumed, nil
	}
	s.checkpointed = time.Now()
	next := positions{}
	for _, o := range consumed {
		if o.Offset > s.offsets.stored[o.TopicPartition].Offset {
			next[o.TopicPartition] = o.Offset
		}
	}
	if err := s.commit(ctx, nil, next); err != nil {
		return nil, err
	}
	return consumed, s.writer.exec(ctx, expireKeyChanges)
}

// Close implements connect.Sink.
func (s *sink) Close() error { return s.writer.close() }
