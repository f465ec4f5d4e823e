package source

import (
	"context"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
	"odradek/connect/postgres/internal/source/replication"
	"odradek/internal/base/wait"
)

const (
	// maxBatchBytes bounds a batch, apart from its last row.
	maxBatchBytes = 1 << 20
	// rowBytes and cellBytes estimate what the envelope and each column add to a row's text.
	rowBytes, cellBytes = 1024, 64
	// idleTimeout ends a Poll without records, so that the worker can report commits.
	idleTimeout = 100 * time.Millisecond
)

type source struct {
	config
	logger      *slog.Logger
	access      connect.Access
	application string // application_name, the same for every instance of this connector

	conn     *pgconn.PgConn      // for the catalog and the snapshot
	stream   *replication.Stream // nil once initial_only has finished
	snapshot *snapshot           // nil unless one is pending or in progress

	types       catalog.Types
	relations   map[uint32]*event.Table // by OID; the value is nil for a table that is not captured
	transaction transaction

	batch      *event.Builder
	batchBytes int

	position      position  // after the last record in batch
	returned      position  // the last offset that Poll returned
	nextHeartbeat time.Time // earliest time to return an offset without records
}

// Poll implements connect.Source.
func (s *source) Poll(ctx context.Context) (_ connect.Batch, err error) {
	s.batch.Reset()
	s.batchBytes = 0
	switch {
	case s.snapshotIsNext():
		err = s.readSnapshot(ctx)
	case s.finishedAt(s.position):
		wait.Sleep(ctx, idleTimeout)
	default:
		err = s.readStream(ctx)
	}
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	if err != nil {
		return connect.Batch{}, err
	}
	now := time.Now()
	if len(s.batch.Records) == 0 && (s.position == s.returned || now.Before(s.nextHeartbeat)) {
		return connect.Batch{}, nil
	}
	s.returned, s.nextHeartbeat = s.position, now.Add(s.heartbeat)
	offset := connect.SourceOffset{Partition: partition(s.events.Prefix), Offset: s.position.offset()}
	return connect.Batch{
		Records:  s.batch.Records,
		Offsets:  []connect.SourceOffset{offset},
		Position: s.batch.Position,
	}, nil
}

// Committed implements connect.CommitObserver.
func (s *source) Committed(ctx context.Context, commit connect.Commit) error {
	if len(commit.Offsets) == 0 || s.stream == nil {
		return nil
	}
	committed, err := parsePosition(commit.Offsets[0].Offset)
	if err != nil {
		return err
	}
	if s.finishedAt(committed) {
		s.stream.Close()
		s.stream = nil
		// Ignore cancellation: a stopping task may never run again, and the slot would then retain WAL.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
		defer cancel()
		return s.dropSlot(ctx)
	}
	s.stream.Confirm(committed.lsn)
	return nil
}

// Close implements connect.Source.
func (s *source) Close() error {
	if s.stream != nil {
		s.stream.Close()
	}
	return connection.Close(s.conn)
}

func (s *source) snapshotIsNext() bool {
	return s.snapshot != nil && s.position.lsn >= s.snapshot.lsn
}

func (s *source) finishedAt(p position) bool {
	return s.snapshotMode == "initial_only" && p.lsn != 0 && !p.snapshot
}

func (s *source) batchIsFull() bool {
	return len(s.batch.Records) >= s.batchRecords || s.batchBytes >= maxBatchBytes
}

func (s *source) exec(ctx context.Context, sql string) error {
	return s.conn.Exec(ctx, sql).Close()
}
