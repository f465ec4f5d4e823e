package log

import (
	"odradek/core/kafka"
	"odradek/core/task"
)

// DeleteRecordsAndWait is DeleteRecords, and waits until it is durable.
func (l *Log) DeleteRecordsAndWait(t *task.Task, before kafka.Offset) error {
	if err := l.DeleteRecords(before); err != nil {
		return err
	}
	return l.home.Journal.Await(t, l.home.Journal.Appended(), kafka.Never)
}

// BypassFrom has batches bypass the journal from a size on.
func (h *Home) BypassFrom(bytes int) { h.limits.bypassedBytes = bytes }
