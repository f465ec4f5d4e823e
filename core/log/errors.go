package log

import (
	"errors"

	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/textfile"
)

// Errors of a log.
var (
	// ErrOutOfRange means that an offset is below the log start offset or above the log end offset.
	ErrOutOfRange = errors.New("offset out of range")
	// ErrOffloaded means that an offset is only in remote storage.
	ErrOffloaded = errors.New("the offset is in remote storage")
	// ErrClosed means that the log was closed or removed.
	ErrClosed = errors.New("the log is closed")
	// ErrBadFollow means that a batch from the leader starts below the log end offset.
	ErrBadFollow = errors.New("the batch starts before the log end offset")
)

// Errors of stored data.
var (
	// ErrCorrupt means that the bytes of a log are not what was written. A log that recovery finds
	// corrupt is offline. Corruption that is found later affects only its own range: see Corruption.
	ErrCorrupt = batchfile.ErrCorrupt
	// ErrSnapshot means that a producer snapshot is corrupt.
	ErrSnapshot = producer.ErrSnapshot
	// ErrTextFile means that a checkpoint file or partition.metadata is malformed.
	ErrTextFile = textfile.ErrTextFile
)

// ErrInterrupted means that the log was closed, removed or truncated, or lost segments to
// retention, during a compaction or another long operation. The log is intact, and the caller may
// retry.
var ErrInterrupted = index.ErrInterrupted
