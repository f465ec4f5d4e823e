// Package publication creates a connector's publication and keeps it in step with the tables.
//
// It must never harm the application. PostgreSQL rejects updates and deletes of a published table
// whose replica identity is missing or not published, so such a table is never added, and a table
// that becomes so is removed: at once by the event trigger in guard.sql, or else by the next
// survey. FOR ALL TABLES is never used, because it cannot omit a table. Every statement has a lock
// timeout. Connectors can share a publication, so no safe table is removed.
//
// Read manager.go first.
package publication
