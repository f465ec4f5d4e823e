// Package connectkill replicates one PostgreSQL server to another through real Connect workers and
// brokers. Meanwhile it kills the workers, the brokers and both servers. It then checks that the
// target tables equal the source tables.
//
// Upserts would hide a repeated change, so there are two more checks: a consumer verifies that no
// streamed change is in a topic twice, and a second sink appends to a table that has no key.
//
// Read run.go first, then database.go. See docs/guides/connect.md.
package connectkill
