package source

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
	"odradek/connect/postgres/internal/source/replication"
	"odradek/netio/wait"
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
	task   *connect.Task
	logger *slog.Logger
	access connect.Access
	// application is the application_name of every instance of this connector in this deployment.
	application string
	lifetime    context.Context

	conn          *pgconn.PgConn      // for the catalog and for chunks
	stream        *replication.Stream // nil once initial_only has finished
	snapshot      *snapshot           // nil unless one is pending or in progress
	publisher     catalog.PublicationManager
	signals       signals
	stopHeartbeat func()

	types       catalog.Types
	relations   map[uint32]*relation // by OID
	transaction transaction
	registry

	batch      *event.Builder
	batchBytes int
	spans      []span

	origin        origin
	position      position  // after the last record in batch
	returned      position  // the last offset that Poll returned
	nextHeartbeat time.Time // earliest time to return an offset without records
	urgent        bool      // the offset has changed in more than its position
	// batches and commits count the batches that Poll has returned and the worker has committed.
	batches, commits int64
	confirmations    confirmations
	confirmed        replication.LSN

	healthy  bool              // no call has failed
	faults   map[string]string // the reported cause of each failed part
	warnings map[string]bool
}

// Poll implements connect.Source.
func (s *source) Poll(ctx context.Context) (connect.Batch, error) {
	s.batch.Reset()
	s.batchBytes, s.spans = 0, s.spans[:0]
	s.confirmDue()
	err := s.fill(ctx)
	if ctx.Err() != nil {
		return connect.Batch{}, ctx.Err()
	} else if err != nil {
		s.healthy = false
		return connect.Batch{}, err
	}
	now, tables := time.Now(), s.tableOffsets()
	if len(s.batch.Records)+len(tables) == 0 && !s.urgent &&
		(s.position == s.returned || now.Before(s.nextHeartbeat)) {
		return connect.Batch{}, nil
	}
	s.returned, s.nextHeartbeat, s.urgent = s.position, now.Add(s.heartbeat), false
	s.batches++
	return connect.Batch{
		Records:  s.batch.Records,
		Offsets:  append([]connect.SourceOffset{s.offset()}, tables...),
		Position: s.batch.Position,
		Part:     s.partOf,
	}, nil
}

func (s *source) fill(ctx context.Context) error {
	if s.finishedAt(s.position) {
		wait.Sleep(ctx, idleTimeout)
		return nil
	}
	if s.batches == 0 && s.position.snapshot {
		return nil // store which tables are Fresh before a row can make the first batch fail
	}
	if time.Now().After(s.nextSurvey) {
		if err := s.survey(ctx); err != nil {
			return err
		}
	}
	if err := s.readSignals(ctx); err != nil {
		return err
	}
	if s.snapshotIsNext() {
		return s.readSnapshot(ctx)
	}
	if sent, err := s.runJobs(ctx); sent || err != nil {
		return err
	}
	return s.readStream(ctx)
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
		return s.dropSlot(ctx)
	}
	if held, isHeld := commit.Offsets[0].Offset[heldField].(int64); isHeld {
		committed.lsn = replication.LSN(held)
	}
	// A standby cannot keep its copy of a slot until the slot has advanced.
	mayWait := len(commit.Targets) == 0 && !s.failover
	s.confirmations.add(committed.lsn, mayWait, time.Now())
	s.confirmDue()
	if s.commits++; s.adopting {
		s.adopting, s.nextSurvey = false, time.Time{}
	}
	s.respond()
	return nil
}

// Close implements connect.Source.
func (s *source) Close() (err error) {
	s.endSnapshot()
	s.signals.close()
	if s.stopHeartbeat != nil {
		s.stopHeartbeat()
	}
	if s.dropOnStop && s.healthy && s.stream != nil && len(s.task.Suspended)+len(s.held) == 0 {
		err = s.dropSlot(s.lifetime)
	}
	s.closeStream()
	return errors.Join(err, connection.Close(s.conn))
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

// report fails a part of the task or, with a nil cause, recovers it.
func (s *source) report(part string, cause error) {
	if last, failed := s.faults[part]; cause == nil && failed {
		delete(s.faults, part)
		s.task.RecoverPart(part)
	} else if cause != nil && cause.Error() != last {
		s.faults[part] = cause.Error()
		s.task.FailPart(part, cause)
	}
}

func (s *source) warnOnce(message string, args ...any) {
	if key := fmt.Sprint(message, args); !s.warnings[key] {
		s.warnings[key] = true
		s.logger.Warn(message, args...)
	}
}

func (s *source) reportLossOnce(part string, cause error) {
	if !s.warnings[part] {
		s.warnings[part] = true
		s.task.ReportLoss(part, cause)
	}
}
