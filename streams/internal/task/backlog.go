package task

const (
	// timerSlackMillis is how long a mark remains valid for a task that knows of no further input. It
	// lets the caller sample the end offsets before a timer is due, so that the timer is punctual.
	timerSlackMillis = 150
	// markIntervalMillisMin is the shortest interval between marks.
	markIntervalMillisMin = 20
	// marksPerLag spaces the marks of a task that lags. Its timers are late by the lag, plus at most
	// this fraction of it.
	marksPerLag = 8
)

// backlog holds the timers of WallClock back until the input that precedes them has been read. It
// relies on end offsets alone: a lag may be stale, and a record's timestamp may be wrong. A
// synchronous task has no backlog.
type backlog struct {
	readUntil int64  // all input that existed at this wall-clock time has been processed
	marks     []mark // not reached yet, oldest first
	startedAt int64  // the wall-clock time of the first call of TimerWait
}

// mark has, for each input, an offset that follows all records that existed at a wall-clock time.
type mark struct {
	at   int64
	ends []int64
}

// NeedsMark reports whether a wall-clock timer that is due, or soon will be, awaits a call of Mark.
func (t *Task) NeedsMark(now int64) bool {
	t.passMarks()
	b, due := &t.timing.backlog, t.earliestTimer()
	if due > now+timerSlackMillis {
		return false
	}
	last, interval := b.readUntil, int64(markIntervalMillisMin)
	if n := len(b.marks); n > 0 {
		last, interval = b.marks[n-1].at, max(interval, (now-b.marks[0].at)/marksPerLag)
	}
	covered := due <= b.readUntil || due > now && due <= last+timerSlackMillis
	return !covered && now-last >= interval
}

// TimerWait returns for how many milliseconds this run of the task has held back a wall-clock timer
// that is due. Call it regularly.
func (t *Task) TimerWait(now int64) int64 {
	b, due := &t.timing.backlog, t.earliestTimer()
	if b.startedAt == 0 {
		b.startedAt = now
	}
	if due > now || due <= t.timersUntil() {
		return 0
	}
	return now - max(due, b.startedAt)
}

// Mark records that all input that existed at a wall-clock time, including that of upstream tasks,
// precedes ends, which has an offset for each of Inputs. The task retains ends.
func (t *Task) Mark(at int64, ends []int64) {
	t.timing.backlog.marks = append(t.timing.backlog.marks, mark{at, ends})
}

func (t *Task) passMarks() {
	for b := &t.timing.backlog; len(b.marks) > 0; b.marks = b.marks[1:] {
		for i, in := range t.inputs {
			if in.Position() < b.marks[0].ends[i] {
				return
			}
		}
		b.readUntil = max(b.readUntil, b.marks[0].at)
	}
}

// timersUntil returns the latest due time of the wall-clock timers that may fire.
func (t *Task) timersUntil() int64 {
	t.passMarks()
	b := &t.timing.backlog
	if len(b.marks) == 0 && t.drained() {
		return b.readUntil + timerSlackMillis
	}
	return b.readUntil
}

// timerDeadline returns the wall-clock time before which no timer fires, or Never.
func (t *Task) timerDeadline() int64 {
	due := t.earliestTimer()
	if due != Never && !t.synchronous() && due > t.timersUntil() {
		due = Never
	}
	return min(due, earliestOf(t.hooks.promptDeadline))
}

// Overdue reports whether a timer of PromptClock is due.
func (t *Task) Overdue(now int64) bool { return earliestOf(t.hooks.promptDeadline) <= now }

// earliestTimer returns the earliest due time among the timers of WallClock, or Never.
func (t *Task) earliestTimer() int64 { return earliestOf(t.hooks.deadline) }

func earliestOf(deadlines []func() int64) int64 {
	due := int64(Never)
	for _, next := range deadlines {
		due = min(due, next())
	}
	return due
}
