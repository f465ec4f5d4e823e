// Package version names a build of Odradek, for --version, the log, the metrics and the release
// artifacts.
//
//	0.5                                     the unmodified commit with the tag v0.5.0
//	0.5+20261229201649.b23a7580c1d2         a later commit: its time in UTC, and its hash
//	0.5+20261229201649.b23a7580c1d2.dirty   the same with uncommitted changes
//	0.5+dev                                 a build without version control information
//
// In Debian's order, all of these sort after the release and before the next one, and commits sort
// by time. The version must not reach deterministic code, where it would change trace hashes.
//
// docs/operate/upgrade.md lists the releases and their formats. Log directory format 1 is a
// standalone node with a journal. Format 2 adds transactions, clusters and odradek.log-states.
// Format 3 adds several directories, deferred logs, share state, and stored broker epochs and high
// watermarks. Format 4 is written only while a log has records that are only in tiered storage.
// Format 5 adds the replica catalogue, which Apache Kafka ignores. State format 2 adds the
// manifest topic and entries in offset metadata, which 0.3 ignores.
package version
