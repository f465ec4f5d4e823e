package engine

import (
	"time"

	"odradek/streams/internal/task"
)

// logFailure logs a record that the error policy skipped or dead-lettered.
func (e *Engine) logFailure(f *task.Failure) {
	if topic := e.config.Policy.DeadLetterTopic; topic != "" {
		e.logger.warnLimited("sent a record to the dead-letter topic; the metrics count them all",
			"topic", topic, "error", f)
		return
	}
	e.logger.warnLimited("skipped a record; the metrics count all such records", "error", f)
}

// logLate warns if a commit includes late records or expired writes. It must run before they are
// added to the totals. The warnings include stream time, because a stream time in the future makes
// all records late.
func (e *Engine) logLate(t *assigned) {
	if t.runner.DropsLate() && t.runner.Counters().Late > t.counted.Late {
		e.logger.warnLimited("dropped late records; raise the window's Grace or the versioned "+
			"table's history retention, or if stream time is in the future, fix the input's "+
			"timestamps and reprocess",
			"task", t.id.String(), "stream_time", time.UnixMilli(t.runner.StreamTime()).UTC())
	}
	if t.runner.Counters().Expired > t.counted.Expired {
		e.logger.warnLimited("store writes were older than the TTL, so their TTL counts from stream "+
			"time; raise the TTL, or if stream time is in the future, fix the input's timestamps "+
			"and reprocess",
			"task", t.id.String(), "stream_time", time.UnixMilli(t.runner.StreamTime()).UTC())
	}
}
