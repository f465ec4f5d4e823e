package log

import (
	"odradek/core/batch"
	"odradek/core/kafka"
)

// observer is an optional interface of env.Trace. The simulator implements it to learn what each
// log must contain after a crash; see sim/internal/crashimage.
type observer interface {
	// LogAppending precedes the first write of a batch. The append may still fail.
	LogAppending(l *Log, b batch.Batch)
	// LogTruncating precedes the removal of the records from end on.
	LogTruncating(l *Log, end kafka.Offset)
	// LogResetting precedes a change of an empty log's offsets.
	LogResetting(l *Log)
	// LogSettled follows a truncation or a reset, once it is durable.
	LogSettled(l *Log)
	// LogRemoving precedes deleting a log or setting it aside. LogRemoved follows once that is
	// durable.
	LogRemoving(l *Log)
	LogRemoved(l *Log)
}

// observe calls a method of the observer, if there is one.
func (l *Log) observe(event func(observer, *Log)) {
	if o := l.home.observer; o != nil {
		event(o, l)
	}
}
