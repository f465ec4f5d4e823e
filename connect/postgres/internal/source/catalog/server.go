package catalog

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"
)

// Server has the server's settings that affect replication.
type Server struct {
	Version         int // such as 150004
	WALLevel        string
	SenderTimeoutMS int64  // 0 if disabled
	Database        uint32 // the OID of the session's database
	Standby         bool
	// AnySynchronous reports that every replication client can become a synchronous standby.
	AnySynchronous bool
}

// ReadServer returns the server's settings.
func ReadServer(ctx context.Context, conn *pgconn.PgConn) (Server, error) {
	return first(Query[Server](ctx, conn, `
		SELECT current_setting('server_version_num')::int AS version,
			current_setting('wal_level') AS walLevel, setting::int AS senderTimeoutMS,
			(SELECT oid::int8 FROM pg_database WHERE datname = current_database()) AS database,
			pg_is_in_recovery() AS standby,
			current_setting('synchronous_standby_names') LIKE '%*%' AS anySynchronous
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
	Failover         bool
}

// ReadSlot returns the named slot.
func ReadSlot(ctx context.Context, conn *pgconn.PgConn, name string) (Slot, error) {
	return first(Query[Slot](ctx, conn, `
		SELECT true AS exists, plugin, database, confirmed_flush_lsn - '0/0' AS confirmed,
			wal_status = 'lost' AS lost, active_pid AS pid, application_name AS application,
			to_jsonb(s) -> 'failover' AS failover
		FROM pg_replication_slots s LEFT JOIN pg_stat_activity ON pid = active_pid
		WHERE slot_name = $1`, name))
}

// Publication is a set of tables whose changes pgoutput sends.
type Publication struct {
	OID                uint32 // 0 if it does not exist
	AllTables, ViaRoot bool
	Generated          bool   // stored generated columns are sent
	Operations         string // the letters of skipped.operations that are sent, such as "cudt"
	Owner              uint32
	Owned              bool   // the session's role may alter it
	XID                uint32 // the last transaction that set its name, owner or options
	Comment            string
	ServerVersion      int
}

// readPublication returns the named publication.
func readPublication(ctx context.Context, conn *pgconn.PgConn, name string) (Publication, error) {
	return first(Query[Publication](ctx, conn, `
		SELECT oid::int8, puballtables AS allTables, pubviaroot AS viaRoot,
			to_jsonb(p) ->> 'pubgencols' = 's' AS generated,
			concat(left('c', pubinsert::int), left('u', pubupdate::int), left('d', pubdelete::int),
				left('t', pubtruncate::int)) AS operations,
			pubowner::int8 AS owner, pg_has_role(pubowner, 'USAGE') AND NOT pg_is_in_recovery() AS owned,
			p.xmin::text::int8 AS xid, obj_description(oid, 'pg_publication') AS comment,
			current_setting('server_version_num')::int AS serverVersion
		FROM (SELECT) one LEFT JOIN pg_publication p ON pubname = $1`, name))
}

// ReadWALEnd returns an LSN after every visible transaction. The WAL may not be flushed that far.
func ReadWALEnd(ctx context.Context, conn *pgconn.PgConn) (uint64, error) {
	row, err := first(Query[struct{ LSN uint64 }](ctx, conn, `
		SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()
			ELSE pg_current_wal_insert_lsn() END - '0/0' AS lsn`))
	return row.LSN, err
}
