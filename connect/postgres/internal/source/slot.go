package source

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/replication"
	"odradek/internal/base/wait"
)

const (
	// releaseTimeout limits the wait for a terminated backend to release the slot.
	releaseTimeout  = 10 * time.Second
	releaseInterval = 10 * time.Millisecond

	resetRemedy = "reset the connector's offsets to take a new snapshot"
)

// freeSlot terminates the sessions of earlier instances of this connector, which the worker has
// fenced, and returns the slot once it is inactive. It never terminates another client.
func (s *source) freeSlot(ctx context.Context) (catalog.Slot, error) {
	zombies, err := catalog.Query[struct{}](ctx, s.conn, `
		SELECT pg_terminate_backend(pid) FROM pg_stat_activity
		WHERE application_name = $1 AND usename = session_user AND pid <> pg_backend_pid()`,
		s.application)
	if err != nil {
		return catalog.Slot{}, fmt.Errorf("terminate the previous task's sessions: %w", err)
	}
	if len(zombies) > 0 {
		s.logger.Info("terminated the previous task's database sessions", "count", len(zombies))
	}
	for began := time.Now(); ; {
		slot, err := catalog.ReadSlot(ctx, s.conn, s.slot)
		if err != nil || slot.PID == 0 {
			return slot, err
		}
		foreign := slot.Application != s.application && slot.Application != ""
		if foreign || time.Since(began) > releaseTimeout {
			return slot, fmt.Errorf("replication slot %s is in use by process %d (%q); "+
				"stop that client or set a unique slot.name", s.slot, slot.PID, slot.Application)
		}
		if !wait.Sleep(ctx, releaseInterval) {
			return slot, ctx.Err()
		}
	}
}

// checkSlot fails unless the slot has every change after the stored offset. With
// snapshot.mode=when_needed, a gap is not an error: checkSlot discards the offset, which causes a
// new snapshot.
func (s *source) checkSlot(ctx context.Context, sender *pgconn.PgConn, slot catalog.Slot) error {
	system, err := pglogrepl.IdentifySystem(ctx, sender)
	var gap string
	switch confirmed := replication.LSN(slot.Confirmed); {
	case err != nil:
		return fmt.Errorf("identify the server: %w", err)
	case slot.Exists && (slot.Plugin != "pgoutput" || slot.Database != system.DBName):
		return fmt.Errorf("replication slot %s is not a pgoutput slot of this database; "+
			"set a unique slot.name", s.slot)
	case slot.Lost:
		return fmt.Errorf("replication slot %s has lost its WAL; raise max_slot_wal_keep_size, "+
			"%s and %s", s.slot, s.dropRemedy(), resetRemedy)
	case s.position.lsn == 0:
		return nil
	case !slot.Exists:
		gap = fmt.Sprintf("replication slot %s does not exist", s.slot)
	case confirmed > s.position.lsn:
		gap = fmt.Sprintf("replication slot %s is ahead, at %s", s.slot, confirmed)
	case s.position.lsn > system.XLogPos:
		gap = fmt.Sprintf("the server's WAL ends at %s, as after a restore", system.XLogPos)
	default:
		return nil
	}
	if s.snapshotMode != "when_needed" {
		return fmt.Errorf("cannot resume from LSN %s without losing changes: %s; %s",
			s.position.lsn, gap, resetRemedy)
	}
	s.logger.Warn("taking a new snapshot; rows deleted since the offset get no event", "reason", gap)
	s.position = position{}
	return nil
}

func (s *source) dropRemedy() string {
	return fmt.Sprintf("run SELECT pg_drop_replication_slot('%s')", s.slot)
}

func (s *source) createSlot(ctx context.Context, sender *pgconn.PgConn, snapshot bool) error {
	lsn, exported, err := s.exportSlot(ctx, sender, s.slot, false)
	if err != nil {
		return err
	}
	if s.position.advance(lsn, 0); !snapshot {
		return nil
	}
	return s.beginSnapshot(ctx, exported, lsn)
}

// snapshotWithTemporarySlot begins a snapshot when the connector's slot already exists. Only
// creating a slot exports a snapshot at an exact LSN, so it creates a temporary one.
func (s *source) snapshotWithTemporarySlot(ctx context.Context, sender *pgconn.PgConn) error {
	name := fmt.Sprintf("odradek_snapshot_%d", sender.PID())
	lsn, exported, err := s.exportSlot(ctx, sender, name, true)
	if err != nil {
		return err
	}
	if err := s.beginSnapshot(ctx, exported, lsn); err != nil {
		return err
	}
	return pglogrepl.DropReplicationSlot(ctx, sender, name, pglogrepl.DropReplicationSlotOptions{})
}

// exportSlot creates a slot and returns its starting LSN and the name of its exported snapshot. The
// snapshot can be imported only until sender runs another command.
func (s *source) exportSlot(
	ctx context.Context, sender *pgconn.PgConn, name string, temporary bool,
) (_ replication.LSN, exported string, _ error) {
	s.logger.Info("creating a replication slot, which waits for open transactions", "slot", name)
	result, err := pglogrepl.CreateReplicationSlot(ctx, sender, connection.Quote(name), "pgoutput",
		pglogrepl.CreateReplicationSlotOptions{Temporary: temporary, SnapshotAction: "EXPORT_SNAPSHOT"})
	if err != nil {
		return 0, "", fmt.Errorf("create replication slot %s: %w", name,
			advise(err, limitExceeded, "drop an unused slot or raise max_replication_slots"))
	}
	lsn, err := pglogrepl.ParseLSN(result.ConsistentPoint)
	return lsn, result.SnapshotName, err
}

// dropSlot drops the slot of snapshot.mode=initial_only if it still exists.
func (s *source) dropSlot(ctx context.Context) error {
	slot, err := s.freeSlot(ctx)
	if err == nil && slot.Exists {
		_, err = catalog.Query[struct{}](ctx, s.conn, "SELECT pg_drop_replication_slot($1)", s.slot)
	}
	return err
}
