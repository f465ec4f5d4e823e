package source

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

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
}

func (s *source) startStream(ctx context.Context, sender *pgconn.PgConn) (err error) {
	s.stream, err = replication.Start(ctx, sender, replication.Options{Slot: s.slot,
		Publication: s.publication, From: s.position.lsn, StatusInterval: s.statusInterval})
	if err != nil {
		return fmt.Errorf("start replication from slot %s: %w", s.slot, err)
	}
	// Check the slot again. Another client could have advanced it before this stream acquired it, and
	// the server would silently start from the later position.
	slot, err := catalog.ReadSlot(ctx, s.conn, s.slot)
	if err != nil {
		return err
	}
	if replication.LSN(slot.Confirmed) > s.position.lsn {
		return fmt.Errorf("another client advanced replication slot %s; set a unique slot.name", s.slot)
	}
	if s.position == s.returned { // still at the stored offset, which may not have been confirmed yet
		s.stream.Confirm(s.position.lsn)
		s.batch.Commit(s.position.lsn)
	}
	s.logger.Info("replication started", "slot", s.slot, "lsn", s.position.lsn.String())
	return nil
}

func (s *source) readStream(ctx context.Context) error {
	// While an interrupted snapshot waits to be repeated, emit only removals. The new snapshot will
	// send the inserted and updated rows, but cannot remove rows that were already sent.
	s.batch.RemovalsOnly = s.position.snapshot
	s.stream.SetDeadline(time.Now().Add(idleTimeout))
	for lingering := false; !s.batchIsFull() && !s.snapshotIsNext(); {
		m, err := s.stream.Receive()
		if err != nil {
			return fmt.Errorf("read replication slot %s: %w", s.slot,
				advise(err, undefinedObject, s.publicationRemedy()))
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
		}
		if m.ReplyRequested { // return an offset now: a stopping server waits until all WAL is confirmed
			s.nextHeartbeat = time.Time{}
		}
	case replication.Begin:
		s.transaction = transaction{commit: m.LSN, xid: m.XID, time: m.Time}
		s.position.advance(m.LSN, 0)
		s.batch.Begin(m.XID, m.Time)
	case replication.Origin:
		s.batch.Origin(m.Label, m.LSN)
	case replication.Commit:
		s.transaction = transaction{}
		s.position.advance(m.LSN, 0)
		s.batch.Commit(m.LSN)
	case replication.Relation:
		if s.relations[m.Tables[0]], err = s.describeRelation(ctx, m); err != nil {
			return fmt.Errorf("describe table %s: %w", m.Name, err)
		}
	case replication.Logical:
		if s.transaction.commit == 0 {
			s.batch.Begin(0, m.Time)
		}
		if s.countChange(m) && s.messages.allows(m.Label) {
			s.batch.Message(m)
		}
	case replication.Insert, replication.Update, replication.Delete, replication.Truncate:
		if s.countChange(m) {
			return s.addChange(m)
		}
	}
	return nil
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

func (s *source) addChange(m *replication.Message) error {
	for _, oid := range m.Tables {
		table, described := s.relations[oid]
		if !described {
			return fmt.Errorf("the change at LSN %s precedes the definition of table %d", m.LSN, oid)
		}
		if table == nil {
			continue
		}
		if err := s.batch.Change(table, m); err != nil {
			return err
		}
	}
	return nil
}
