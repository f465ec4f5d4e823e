// Package testserver starts throwaway PostgreSQL, S3 (SeaweedFS) and Kerberos servers on loopback.
// kafka.go prepares nodes of Apache Kafka, which the caller starts.
//
// Tests that call Postgres, S3 or KDC are skipped unless ODRADEK_TEST_SERVERS=1. With it, a
// server that is not installed fails the test. On Linux, the servers exit when their parent dies.
package testserver
