package source

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
	"odradek/connect/postgres/internal/source/replication"
)

const minServerVersion = 14_00_00

// SQLSTATE codes.
const (
	insufficientPrivilege = "42501"
	undefinedObject       = "42704"
	tooManyConnections    = "53300"
	limitExceeded         = "53400"
)

// open connects to the database and resumes from the task's offset.
func open(ctx context.Context, task *connect.Task) (connect.Source, error) {
	c, err := parseConfig(task.Config)
	if err != nil {
		return nil, err
	}
	stored, err := parsePosition(task.Offset(partition(c.events.Prefix)))
	if err != nil {
		return nil, fmt.Errorf("%w; alter or reset the connector's offsets", err)
	}
	id := sha256.Sum256(fmt.Appendf(nil, "%q",
		[]string{task.Connector, c.events.Prefix, c.events.Database, c.slot}))
	if c.snapshotMode == "initial_only" {
		c.slot = fmt.Sprintf("odradek_once_%x", id[:8]) // a private slot, because it will be dropped
	}
	c.events.Logger = task.Logger
	s := &source{config: c, logger: task.Logger, access: task.Access,
		application: fmt.Sprintf("odradek source %x", id[:8]), batch: event.NewBuilder(c.events),
		relations: map[uint32]*event.Table{}, position: stored, returned: stored}
	if s.conn, err = s.connect(ctx, false); err != nil {
		return nil, err
	}
	if s.finishedAt(stored) {
		err = s.dropSlot(ctx)
	} else {
		err = s.start(ctx)
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *source) connect(ctx context.Context, replicate bool) (*pgconn.PgConn, error) {
	o := s.connection
	o.Parameters = map[string]string{
		"application_name": s.application, "search_path": "pg_catalog", "jit": "off",
		"IntervalStyle": "iso_8601", "lc_monetary": "C",
		"row_security": "off", // fail rather than take a partial snapshot
		// Disable timeouts: backpressure can suspend a snapshot indefinitely.
		"statement_timeout": "0", "idle_in_transaction_session_timeout": "0",
	}
	if !replicate {
		return connection.Open(ctx, o, s.access)
	}
	o.Parameters["replication"] = "database"
	conn, err := connection.Open(ctx, o, s.access)
	err = advise(err, tooManyConnections, "raise max_wal_senders")
	return conn, advise(err, insufficientPrivilege,
		"run ALTER ROLE "+connection.Quote(o.User)+" REPLICATION")
}

// start prepares the slot and starts streaming. It runs all possible checks before creating the
// slot, because an unused slot retains WAL.
func (s *source) start(ctx context.Context) error {
	if err := s.checkServer(ctx); err != nil {
		return err
	}
	slot, err := s.freeSlot(ctx)
	if err != nil {
		return err
	}
	sender, err := s.connect(ctx, true)
	if err != nil {
		return err
	}
	defer connection.Close(sender) // no effect once the stream has hijacked the connection
	if err := s.checkSlot(ctx, sender, slot); err != nil {
		return err
	}
	s.position.snapshot = (s.position.snapshot || s.position.lsn == 0) &&
		s.snapshotMode != "no_data" && s.snapshotMode != "never"
	needsSnapshot := s.position.snapshot || s.snapshotMode == "always"
	if err := s.publish(ctx, slot.Exists); err != nil {
		return err
	}
	if needsSnapshot || !slot.Exists {
		if _, err := s.planScans(ctx, needsSnapshot); err != nil {
			return err
		}
	}
	if !slot.Exists {
		err = s.createSlot(ctx, sender, needsSnapshot)
	} else if s.position.advance(replication.LSN(slot.Confirmed), 0); needsSnapshot {
		err = s.snapshotWithTemporarySlot(ctx, sender)
	}
	if err != nil {
		return err
	}
	return s.startStream(ctx, sender)
}

func (s *source) checkServer(ctx context.Context) error {
	server, err := catalog.ReadServer(ctx, s.conn)
	switch {
	case err != nil:
		return fmt.Errorf("read the server's settings: %w", err)
	case server.Version < minServerVersion:
		return errors.New("the source requires PostgreSQL 14 or later")
	case server.WALLevel != "logical":
		return fmt.Errorf("wal_level is %s; run ALTER SYSTEM SET wal_level = logical "+
			"and restart PostgreSQL", server.WALLevel)
	case server.SenderTimeoutMS > 0:
		timeout := time.Duration(server.SenderTimeoutMS) * time.Millisecond
		s.statusInterval = min(s.statusInterval, timeout/4)
	}
	// Disable two more timeouts. Not every version has them, so they cannot be startup parameters.
	return s.exec(ctx, `SELECT set_config(name, '0', false) FROM pg_settings
		WHERE name IN ('idle_session_timeout', 'transaction_timeout')`)
}

// advise adds a remedy to a server error with the given SQLSTATE.
func advise(err error, code, remedy string) error {
	if cause, ok := errors.AsType[*pgconn.PgError](err); ok && cause.Code == code {
		return fmt.Errorf("%w; %s", err, remedy)
	}
	return err
}
