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
// docs/operate/upgrade.md lists the releases.
package version
