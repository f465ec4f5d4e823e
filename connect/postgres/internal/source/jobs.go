package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
	"odradek/connect/postgres/internal/source/replication"
)

// The delays before a job continues.
const (
	afterOpenWriter = 50 * time.Millisecond
	afterConflict   = time.Second
	afterFailure    = 5 * time.Second
	// afterPartialRead in effect waits for a restart or a request: each attempt would repeat rows.
	afterPartialRead = 10 * 365 * 24 * time.Hour
)

const progressInterval = 10 * time.Second

func (s *source) enqueue(t *table, job snapshotJob) {
	t.Enqueue(job)
	t.retryAt = time.Time{}
	s.schedule(t)
}

func (s *source) schedule(t *table) {
	if s.touched[t.Name] = true; !slices.Contains(s.queue, t) {
		s.queue = append(s.queue, t)
	}
}

func (s *source) cancelJobs(t *table) {
	t.Jobs, t.run, t.Unsent, s.touched[t.Name] = nil, nil, false, true
	s.report(t.snapshotPart(), nil)
}

func (s *source) finishJob(t *table, job *snapshotJob) {
	t.Jobs = slices.DeleteFunc(t.Jobs, func(other *snapshotJob) bool { return other == job })
	t.run, t.scan, t.blocking, t.lastRows = nil, nil, nil, job.Rows
	t.Unsent, s.touched[t.Name] = false, true
	s.report(t.snapshotPart(), nil)
}

// failJob reports why a table could not be read, and retries after a delay. It returns the error
// with initial_only, which has no later attempt.
func (s *source) failJob(t *table, err error, delay time.Duration) error {
	if s.snapshotMode == "initial_only" {
		return s.scanError(t, err)
	}
	if isConflict(err) {
		s.logProgress(t, "a snapshot waits for another transaction")
		delay = afterConflict
	} else {
		s.report(t.snapshotPart(), s.scanError(t, err))
	}
	t.retryAt, t.scan = time.Now().Add(delay), nil
	return nil
}

func isConflict(err error) bool {
	return catalog.Code(err) == catalog.LockNotAvailable || errors.Is(err, errTableChanged)
}

// runnable reports whether the table's first job can continue.
func (t *table) runnable() bool {
	return len(t.Jobs) > 0 && !t.Jobs[0].Paused && t.current != nil && t.current.Published &&
		t.conflict == nil && !t.stopped && t.Held == nil && !time.Now().Before(t.retryAt)
}

// needsBlocking reports whether the first job cannot be read in chunks.
func (t *table) needsBlocking() bool {
	return len(t.Jobs) > 0 && (t.Jobs[0].Blocking || t.keyless() && t.Jobs[0].Surrogate == "")
}

// chunk returns the chunk that waits for the stream, if any.
func (s *source) chunk() *chunk {
	t := s.reading
	if t == nil || t.run == nil {
		return nil
	}
	if !t.runnable() || t.Jobs[0] != t.run.snapshotJob {
		t.run.Chunk = nil
	}
	return t.run.Chunk
}

// runJobs reads a chunk, sends one that is due, or begins a blocking snapshot.
func (s *source) runJobs(ctx context.Context) (sent bool, _ error) {
	s.queue = slices.DeleteFunc(s.queue, func(t *table) bool { return len(t.Jobs) == 0 })
	for i := 0; i < len(s.queue) && s.chunk() == nil && s.snapshot == nil; i++ {
		var err error
		if t := s.queue[i]; t.awaitsBlocking() {
			err = s.beginLateSnapshot(ctx)
		} else if t.runnable() {
			err = s.readChunk(ctx, t)
		}
		if err != nil {
			return false, err
		}
	}
	if s.chunk() == nil || s.transaction.commit != 0 {
		return false, nil
	}
	due, err := s.watermark.Reached(ctx, s.conn, s.position.lsn)
	if !due {
		return false, err
	}
	return true, s.sendChunk(s.reading)
}

func (t *table) awaitsBlocking() bool {
	return t.runnable() && t.needsBlocking() && !t.Jobs[0].Truncate
}

// beginLateSnapshot begins a blocking snapshot while the stream runs, which must not wait for long
// transactions as the creation of a slot does.
func (s *source) beginLateSnapshot(ctx context.Context) error {
	sender, err := s.connect(ctx, true)
	if err == nil {
		defer connection.Close(sender)
		if err = sender.Exec(ctx, "SET lock_timeout = '500ms'").Close(); err == nil {
			err = s.snapshotWithTemporarySlot(ctx, sender)
		}
	}
	if catalog.Code(err) == "" {
		return err
	}
	s.endSnapshot()
	for _, t := range s.queue {
		if t.awaitsBlocking() {
			if err := s.failJob(t, err, afterFailure); err != nil {
				return err
			}
			t.retryAt = time.Now().Add(afterFailure)
		}
	}
	return nil
}

func (s *source) readChunk(ctx context.Context, t *table) error {
	job := t.Jobs[0]
	if t.run == nil || t.run.snapshotJob != job {
		t.run = &incrementalRun{snapshotJob: job, ChunkRows: s.chunkRows, Watermark: &s.watermark}
		if job.Sample {
			t.run.ChunkRows = 1
		}
		t.loggedAt = time.Now()
		s.logger.Info("incremental snapshot running",
			"table", t.Name.String(), "reason", job.Reason, "rows", job.Rows)
	}
	if ready, err := t.run.Ready(ctx, s.conn, t.current); !ready {
		s.logProgress(t, "a snapshot waits for another transaction")
		t.retryAt = time.Now().Add(afterOpenWriter)
		return err
	}
	err := s.readOnly(ctx, func() (err error) {
		if t.scan, err = s.planScan(ctx, s.conn, t, job); err != nil {
			return err
		} else if t.scan.Order == nil && !job.Truncate {
			return errTableChanged
		}
		if !job.Truncate && s.hidesAny(t.scan.events, t.scan.Order) {
			job.Blocking = true
			job.jobProgress = jobProgress{}
			return nil
		}
		return t.run.Read(ctx, s.conn, t.scan.scanPlan)
	})
	if s.reading, s.touched[t.Name] = t, true; err == nil || s.conn.IsClosed() {
		return err
	}
	if job.Condition != "" { // it may be invalid, and must not block the other jobs
		t.Jobs = append(t.Jobs[1:], job)
		err = fmt.Errorf("%w; a stop-snapshot signal cancels the snapshot with the condition", err)
	}
	return s.failJob(t, err, afterFailure)
}

func (s *source) sendChunk(t *table) (err error) {
	run, start, rows := t.run, len(s.batch.Records), 0
	s.batch.Begin(0, time.Now())
	if run.Truncate {
		err = s.batch.Change(t.scan.events,
			&replication.Message{Kind: replication.Truncate, LSN: s.position.lsn})
		start = len(s.batch.Records)
	}
	// The rows get the position of their query, which precedes any later truncate. The stream may
	// have passed one that has yet to commit, and a sink would then keep the rows.
	for _, row := range run.Chunk.Rows {
		if row != nil && err == nil {
			err = s.batch.Read(t.scan.events, row, s.watermark.LSN, event.Incremental)
			rows++
		}
	}
	if err == nil && run.Rows == 0 {
		s.announce(t, run.snapshotJob, start)
	}
	if s.attribute(t, t.OID, start); err != nil {
		return s.failJob(t, s.partialReadError(t, err), afterPartialRead)
	}
	t.Unsent, s.touched[t.Name] = t.Unsent && run.Truncate, true
	s.report(t.snapshotPart(), nil)
	run.Sent(rows)
	if run.Done() || (run.Sample && rows > 0) {
		s.logger.Info("incremental snapshot finished", "table", t.Name.String(), "rows", run.Rows)
		s.finishJob(t, run.snapshotJob)
		return nil
	}
	s.logProgress(t, "incremental snapshot running")
	// Tables take turns, so that a large one does not delay the repair of another.
	s.queue = append(slices.DeleteFunc(s.queue, func(other *table) bool { return other == t }), t)
	return nil
}

func (s *source) partialReadError(t *table, err error) error {
	return fmt.Errorf("%w; then restart the connector, or run %s", err, s.snapshotCommand(t))
}

func (s *source) logProgress(t *table, message string) {
	if time.Since(t.loggedAt) >= progressInterval && len(t.Jobs) > 0 {
		t.loggedAt = time.Now()
		s.logger.Info(message, "table", t.Name.String(), "rows", t.Jobs[0].Rows)
	}
}

// observe shows a change that has been sent to the table's jobs.
func (s *source) observe(r *relation, m *replication.Message, silent bool) {
	t := r.table
	if t.OID != r.oid { // it may remove a row of the table's successor
		if t.run != nil {
			t.run.Chunk = nil
		}
		return
	}
	m.FillUnchanged()
	change := tableChange{Message: m, XID: s.transaction.xid, Columns: r.columns,
		Skipped: len(m.New) > 0 && (silent || s.events.Skipped.Create)}
	if t.run != nil {
		t.run.Observe(change)
	}
	for _, job := range t.Jobs {
		if job.Follow(change, r.key) {
			s.touched[t.Name] = true
		}
	}
}
