package source

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/replication"
	"odradek/netio/wait"
)

const (
	// releaseTimeout limits the wait for a terminated backend to release the slot.
	releaseTimeout  = 10 * time.Second
	releaseInterval = 10 * time.Millisecond
	// handoverTimeout is that limit for another client, which may just have disconnected.
	handoverTimeout = time.Second

	failoverVersion = 17_00_00
)

// terminatePredecessors ends the sessions of earlier instances of this connector, which the worker
// has fenced. Only the deployment tells them from another connector with the same settings.
func (s *source) terminatePredecessors(ctx context.Context) error {
	if s.task.Deployment == "" {
		return nil
	}
	zombies, err := catalog.Query[struct{}](ctx, s.conn, `
		SELECT pg_terminate_backend(pid) FROM pg_stat_activity
		WHERE application_name = $1 AND usename = session_user AND pid <> pg_backend_pid()`,
		s.application)
	if err != nil {
		return fmt.Errorf("terminate the previous task's sessions: %w", err)
	}
	if len(zombies) > 0 {
		s.logger.Info("terminated the previous task's database sessions", "count", len(zombies))
	}
	return nil
}

// awaitSlot returns the slot once it is inactive.
func (s *source) awaitSlot(ctx context.Context) (catalog.Slot, error) {
	for began := time.Now(); ; {
		slot, err := catalog.ReadSlot(ctx, s.conn, s.slot)
		if err != nil || slot.PID == 0 {
			return slot, err
		}
		foreign := slot.Application != s.application
		if waited := time.Since(began); foreign && waited > handoverTimeout || waited > releaseTimeout {
			err = fmt.Errorf("replication slot %s is in use by process %d (%q); set a unique slot.name, "+
				"or stop that client and restart this connector", s.slot, slot.PID, slot.Application)
			if foreign && s.position.lsn == 0 {
				err = connect.Halt(err) // a retry would take the slot when that client restarts
			}
			return slot, err
		}
		if !wait.Sleep(ctx, releaseInterval) {
			return slot, ctx.Err()
		}
	}
}

// checkClaim keeps a connector without offsets from the slot of another one that is not running. A
// valid offset proves that the slot is this connector's, even if it has moved.
func (s *source) checkClaim(ctx context.Context, slot catalog.Slot) error {
	if !slot.Exists || s.position.lsn != 0 {
		return nil
	}
	claimed, err := s.publisher.ClaimedByAnother(ctx, s.slot, s.application)
	if !claimed {
		return err
	}
	return connect.Halt(fmt.Errorf("replication slot %s belongs to a connector with another name, "+
		"group or cluster; set a unique slot.name or, if that connector will never run again, %s "+
		"and restart this one", s.slot, s.dropRemedy()))
}

func (s *source) claimSlot(ctx context.Context) {
	if s.task.Deployment == "" || s.snapshotMode == "initial_only" {
		return
	}
	if err := s.publisher.Claim(ctx, s.slot, s.application); err != nil {
		s.logger.Info("the slot's owner is not recorded in the publication's comment", "cause", err)
	}
}

func (s *source) dropRemedy() string {
	return fmt.Sprintf("run SELECT pg_drop_replication_slot('%s')", s.slot)
}

// prepareSlot creates the slot if necessary, and begins the snapshot of snapshot.mode.
func (s *source) prepareSlot(
	ctx context.Context, sender *pgconn.PgConn, server catalog.Server, slot catalog.Slot,
) (err error) {
	snapshot := s.position.snapshot || s.snapshotMode == "always"
	if slot.Exists {
		if s.position.advance(replication.LSN(slot.Confirmed), 0); snapshot {
			err = s.snapshotWithTemporarySlot(ctx, sender)
		}
	} else {
		var exported string
		s.position.lsn, exported, err = s.exportSlot(ctx, sender, s.slot, false)
		if err == nil && snapshot {
			err = s.beginSnapshot(ctx, exported, s.position.lsn)
		}
	}
	if s.origin.anchor.Commit == 0 {
		s.origin.anchor.Commit = s.position.lsn
	}
	switch {
	case err != nil || !s.failover || slot.Failover:
		return err
	case server.Version < failoverVersion || server.Standby:
		s.logger.Warn("standbys will not have the slot: slot.failover needs a primary of version 17")
		return nil
	}
	return sender.Exec(ctx, "ALTER_REPLICATION_SLOT "+connection.Quote(s.slot)+" (FAILOVER)").Close()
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
			catalog.Advise(err, catalog.LimitExceeded, "drop an unused slot or raise max_replication_slots"))
	}
	lsn, err := pglogrepl.ParseLSN(result.ConsistentPoint)
	return lsn, result.SnapshotName, err
}

// dropSlot ends the stream, and drops the slot if it still exists. It ignores cancellation: a
// stopping task may never run again, and the slot would then retain WAL.
func (s *source) dropSlot(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if s.closeStream(); s.conn.IsClosed() || s.conn.TxStatus() != 'I' { // a query was cancelled
		conn, err := s.connect(ctx, false)
		if err != nil {
			return err
		}
		connection.Close(s.conn)
		s.conn = conn
	}
	slot, err := s.awaitSlot(ctx)
	if err == nil && slot.Exists {
		_, err = catalog.Query[struct{}](ctx, s.conn, "SELECT pg_drop_replication_slot($1)", s.slot)
	}
	return err
}
