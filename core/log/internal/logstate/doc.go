// Package logstate defines and encodes the State entry that a log writes to the journal. It holds
// the segments, leader epochs and producers, so that the log can be opened without a scan.
//
// The encoding is an on-disk format: Decode must accept every earlier version. The package does no
// I/O. Read state.go first; package log describes how recovery uses a State.
package logstate
