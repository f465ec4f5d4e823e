// Package batchfile reads record batches from a segment's .log file. It knows the file's format,
// but not which part of the file belongs to a log, and it never writes.
//
// Reader returns complete batches and leaves the CRC check to the caller. WrapError separates
// corrupt data (ErrCorrupt) from a failed read.
package batchfile
