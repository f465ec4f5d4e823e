package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/replication"
)

// linger is how long a batch stays open after its first record.
const linger = 5 * time.Millisecond

// transaction is the transaction being received. Its commit LSN is 0 between transactions.
type transaction struct {
	commit  replication.LSN
	xid     uint32
	time    time.Time
	changes int64

	overlaps     map[uint32]*overlaps // by OID
	overlapBytes int
}

func (s *source) replicate(
	ctx context.Context, sender *pgconn.PgConn, from replication.LSN,
) (*replication.Stream, error) {
	stream, err := replication.Start(ctx, sender, replication.Options{Slot: s.slot, From: from,
		Publication: s.publication, StatusInterval: s.statusInterval, Logger: s.logger})
	if err != nil {
		return nil, fmt.Errorf("start replication from slot %s: %w", s.slot, err)
	}
	return stream, nil
}

func (s *source) startStream(ctx context.Context, sender *pgconn.PgConn) (err error) {
	from := s.earliest(false)
	s.transaction, s.relations = transaction{}, map[uint32]*relation{}
	if s.stream, err = s.replicate(s.lifetime, sender, from); err != nil {
		return err
	}
	// Check the slot again. Another client could have advanced it before this stream acquired it, and
	// the server would silently start from the later position.
	slot, err := catalog.ReadSlot(ctx, s.conn, s.slot)
	if err != nil {
		return err
	}
	if replication.LSN(slot.Confirmed) > from {
		return fmt.Errorf("another client advanced replication slot %s; set a unique slot.name", s.slot)
	}
	s.logger.Info("replication started", "slot", s.slot, "lsn", from.String())
	return nil
}

func (s *source) closeStream() {
	if s.stream != nil {
		s.stream.Close()
		s.stream = nil
	}
}

func (s *source) streamError(err error) error {
	if errors.Is(err, replication.ErrNoPublication) {
		return s.publicationGap(err)
	}
	return fmt.Errorf("read replication slot %s: %w", s.slot, err)
}

func (s *source) readStream(ctx context.Context) error {
	chunk := s.chunk()
	s.stream.SetDeadline(time.Now().Add(idleTimeout))
	for lingering := false; !s.batchIsFull() && !s.snapshotIsNext(); {
		if chunk != nil && s.transaction.commit == 0 && s.position.lsn >= s.watermark.LSN {
			break
		}
		m, err := s.stream.Receive()
		if err != nil {
			return s.streamError(err)
		}
		if m == nil {
			break
		}
		if err := s.handle(ctx, m); err != nil {
			return err
		}
		if !lingering && len(s.batch.Records) > 0 {
			lingering = true
			s.stream.SetDeadline(time.Now().Add(linger))
		}
	}
	return nil
}

func (s *source) handle(ctx context.Context, m *replication.Message) (err error) {
	switch m.Kind {
	case replication.Keepalive:
		if s.transaction.commit == 0 {
			s.position.advance(m.LSN, 0)
			s.releaseCaughtUp(m.LSN)
		}
		if m.ReplyRequested { // return an offset now: a stopping server waits until all WAL is confirmed
			s.nextHeartbeat = time.Time{}
			s.confirmations.hurried = true
		}
	case replication.Begin:
		s.transaction = transaction{commit: m.LSN, xid: m.XID, time: m.Time}
		if s.position.advance(m.LSN, 0); m.LSN == s.position.lsn {
			s.origin.anchor = replication.AnchorOf(m)
		}
		s.batch.Begin(m.XID, m.Time)
	case replication.Origin:
		s.batch.Origin(m.Label, m.LSN)
	case replication.Commit:
		s.transaction = transaction{}
		if !s.position.advance(m.LSN, 0) {
			s.batch.Repeat(func() { s.batch.Commit(m.LSN) })
		}
		s.batch.Commit(m.LSN)
		s.releaseCaughtUp(m.LSN)
	case replication.Relation:
		s.defineRelation(m)
	case replication.Logical:
		s.addMessage(m)
	case replication.Insert, replication.Update, replication.Delete, replication.Truncate:
		unsent := s.countChange(m)
		for i := 0; i < len(m.Tables) && err == nil; i++ {
			err = s.addChange(ctx, m.Tables[i], m, unsent)
		}
	}
	return err
}

// countChange moves the position past a change. It returns false if an earlier task sent it.
func (s *source) countChange(m *replication.Message) bool {
	s.batchBytes += m.Size + rowBytes + cellBytes*(len(m.Old)+len(m.New))
	if s.transaction.commit == 0 {
		return s.position.advance(m.LSN, 0)
	}
	s.transaction.changes++
	return s.position.advance(s.transaction.commit, s.transaction.changes)
}

// addMessage handles a logical message, which may be outside any transaction.
func (s *source) addMessage(m *replication.Message) {
	before := hold{LSN: uint64(s.position.lsn), Changes: s.position.changes}
	unsent := s.countChange(m)
	if !s.messages.allows(m.Label) {
		return
	}
	after := s.transaction.place()
	if s.transaction.commit == 0 {
		s.batch.Begin(0, m.Time)
		after = hold{LSN: uint64(m.LSN)}
	}
	if start := len(s.batch.Records); s.admits(s.logical, unsent, before, after) {
		s.batch.Message(m)
		s.attribute(s.logical, 0, start)
	} else if s.logical.stopped {
		s.warnOnce("the slot retains WAL until logical messages can be sent; exempt their topic from " +
			"transforms with a predicate, or skip them with message.prefix.exclude.list")
	} else {
		s.batch.Repeat(func() { s.batch.Message(m) })
	}
}

// addChange handles a change of one table. unsent is the result of countChange.
func (s *source) addChange(
	ctx context.Context, oid uint32, m *replication.Message, unsent bool,
) error {
	r := s.relations[oid]
	if r == nil {
		return fmt.Errorf("the change at LSN %s precedes the definition of table %d", m.LSN, oid)
	}
	if !r.resolved {
		if err := s.resolveRelation(ctx, r); err != nil {
			return err
		}
	}
	if r.table != nil {
		admitted := s.admits(r.table, unsent, s.transaction.previous(), s.transaction.place())
		if err := s.deliver(ctx, r, m, admitted); err != nil {
			return err
		}
	}
	if r.signals && unsent && m.Kind == replication.Insert {
		return s.obeyRow(ctx, m.New)
	}
	return nil
}

// deliver adds the records of a change if it is admitted. It returns only the errors that are not
// the table's own.
func (s *source) deliver(
	ctx context.Context, r *relation, m *replication.Message, admitted bool,
) error {
	t := r.table
	// Until a table without a key has had its snapshot, a change would duplicate a row of it.
	if t.stopped || t.Unsent && t.OID == r.oid && t.keyless() && t.needsBlocking() {
		return nil
	}
	err := s.describeRelation(ctx, r)
	if err != nil && (catalog.Code(err) != "" || s.conn.IsClosed() || ctx.Err() != nil) {
		return fmt.Errorf("describe table %s: %w", r.name, err)
	}
	if !admitted {
		s.recount(r, m)
		return nil
	}
	if err = cmp.Or(t.conflict, err); err == nil {
		err = s.emit(r, m)
	}
	if err == nil && r.deferrable() {
		err = s.restoreSurvivor(r, m)
	}
	if err != nil {
		s.reject(t, r.oid, err)
	}
	if t.stopped && s.events.TransactionTopic != "" { // END would omit the table's events
		return connect.Halt(fmt.Errorf(
			"%w; to let the other tables continue, set provide.transaction.metadata=false", err))
	}
	return nil
}

// recount follows a change that an earlier task has sent.
// It uses the present settings, so the counts of a transaction follow those if they changed.
func (s *source) recount(r *relation, m *replication.Message) {
	var survivor []replication.Cell
	if r.deferrable() {
		survivor, _ = s.transaction.followOverlaps(r, m)
	}
	s.batch.Repeat(func() { // a change that fails had no events
		if r.events != nil && s.build(r, m) == nil && survivor != nil {
			_ = s.build(r, &replication.Message{Kind: replication.Insert, LSN: m.LSN, New: survivor})
		}
	})
}

func (s *source) emit(r *relation, m *replication.Message) error {
	t, start := r.table, len(s.batch.Records)
	if err := s.build(r, m); err != nil {
		return err
	}
	if s.attribute(t, r.oid, start); len(t.Jobs) > 0 {
		s.observe(r, m, len(s.batch.Records) == start)
	}
	return nil
}

func (s *source) build(r *relation, m *replication.Message) error {
	t := r.table
	// While an interrupted snapshot waits to be repeated, emit only removals. The new snapshot will
	// send the inserted and updated rows, but cannot remove rows that were already sent.
	s.batch.RemovalsOnly = s.position.snapshot && t.blocking != nil && !t.blocking.partial
	return s.batch.Change(r.events, m)
}
