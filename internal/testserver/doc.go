// Package testserver starts throwaway PostgreSQL and S3 (SeaweedFS) servers on loopback.
//
// Tests that call Postgres or S3 are skipped unless ODRADEK_TEST_SERVERS=1. With that variable, a
// server that is not installed fails the test. On Linux, the servers exit when their parent dies.
package testserver
