package catalog

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"
)

// Server has the server's settings that affect replication.
type Server struct {
	Version         int // such as 150004
	WALLevel        string
	SenderTimeoutMS int64 // 0 if disabled
}

// ReadServer returns the server's settings.
func ReadServer(ctx context.Context, conn *pgconn.PgConn) (Server, error) {
	return first(Query[Server](ctx, conn, `
		SELECT current_setting('server_version_num')::int AS version,
			current_setting('wal_level') AS walLevel, setting::int AS senderTimeoutMS
		FROM pg_settings WHERE name = 'wal_sender_timeout'`))
}

// Slot is a replication slot.
type Slot struct {
	Exists           bool
	Plugin, Database string
	Confirmed        uint64
	Lost             bool // the server has removed WAL that the slot needs
	PID              int  // of the backend that holds the slot, or 0
	Application      string
}

// ReadSlot returns the named slot.
func ReadSlot(ctx context.Context, conn *pgconn.PgConn, name string) (Slot, error) {
	return first(Query[Slot](ctx, conn, `
		SELECT true AS exists, plugin, database, confirmed_flush_lsn - '0/0' AS confirmed,
			wal_status = 'lost' AS lost, active_pid AS pid, application_name AS application
		FROM pg_replication_slots LEFT JOIN pg_stat_activity ON pid = active_pid
		WHERE slot_name = $1`, name))
}

// Publication is a set of tables whose changes pgoutput sends.
type Publication struct {
	Exists, AllTables, ViaRoot bool
	Comment                    string
}

// ReadPublication returns the named publication.
func ReadPublication(ctx context.Context, conn *pgconn.PgConn, name string) (Publication, error) {
	return first(Query[Publication](ctx, conn, `
		SELECT true AS exists, puballtables AS allTables, pubviaroot AS viaRoot,
			obj_description(oid, 'pg_publication') AS comment
		FROM pg_publication WHERE pubname = $1`, name))
}
