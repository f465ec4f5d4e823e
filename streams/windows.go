package streams

import (
	"time"

	"odradek/streams/internal/window"
)

// windowsPerRecordMax bounds the work and the output of one record in hopping windows.
const windowsPerRecordMax = 100_000

// NoGrace is a grace of 0. [JoinWindows] needs it, because a field that is 0 has not been set.
const NoGrace time.Duration = -1

// Windows defines how [WindowedBy] groups records by event time. Durations are whole milliseconds.
//
// A window closes when the highest time that the aggregation has seen in the partition, for any
// key, passes the window's end plus its grace; see also [Windows.EmitOnClose] and
// [Topology.AdvanceWhenIdle]. A closed window ignores records. A record is counted as late if any
// of its windows has closed; see [WindowedStream.Late].
type Windows struct {
	kind                            window.Kind
	size, advance, grace, retention time.Duration
	hasGrace, emitOnClose           bool
	calendar                        window.Calendar
}

// TumblingWindows returns adjacent windows [start, start+size), aligned to the Unix epoch. For days
// in a time zone, see [DailyWindows].
func TumblingWindows(size time.Duration) Windows { return HoppingWindows(size, size) }

// HoppingWindows returns overlapping windows [start, start+size) that start at each multiple of
// advance since the Unix epoch. A record updates size/advance windows, at most 100,000.
func HoppingWindows(size, advance time.Duration) Windows {
	return Windows{kind: window.Hopping, size: size, advance: advance}
}

// SlidingWindows returns windows [start, start+size] that are aligned to a key's records: one
// ends at each record, and one starts 1 ms after each record unless it would be empty. A record
// updates every window that contains it, so prefer hopping windows for frequent keys.
func SlidingWindows(size time.Duration) Windows { return Windows{kind: window.Sliding, size: size} }

// SessionWindows returns windows [first record, last record] in which a key's records are at most
// gap apart. When a session grows or two sessions merge, the table deletes the old windows and
// adds the new one. A session closes gap plus grace after its end.
func SessionWindows(gap time.Duration) Windows { return Windows{kind: window.Session, size: gap} }

// Grace returns windows that stay open for so long after their end, for records that are out of
// order. [Run] refuses new windows without it, and continues deployed ones with 0. Pass 0 only if
// the times in each input partition never decrease, which is rare with several producers.
//
// Repartitioning keeps the time order, and so needs no grace period unless Config.ArrivalOrder is
// set. A window that has closed stays closed if a later deployment raises the grace.
func (w Windows) Grace(grace time.Duration) Windows {
	w.grace = grace
	w.hasGrace = true
	return w
}

// EmitOnClose returns windows that emit one final result when they close, instead of every update.
// The result keeps the time of the window's records, so a later windowed step needs a grace that
// covers this delay.
//
// Records that an earlier step filters out close these windows too, even across repartition topics,
// so the grace must cover the disorder of the unfiltered input. The same applies to [LeftJoin],
// [OuterJoin] and event-time timers. The time that counts is that of the latest record in the input
// partition that is furthest behind. A partition without lag stops counting after 5 seconds without
// records, which in the test driver takes AdvanceWallClock. Each repartition topic can add a delay
// of about a second.
//
// Filtered records close nothing for which an earlier step still holds a result, and nothing after
// a processor that has given a record an earlier time. Records that fail, or that count in
// [Metrics].Dropped, have no such effect unless they have passed a repartition topic. An earlier
// wall-clock timer or punctuator counts as a result with its task's stream time, so a quiet
// partition then needs AdvanceWhenIdle.
func (w Windows) EmitOnClose() Windows {
	w.emitOnClose = true
	return w
}

// Retention returns windows that remain available to queries and table joins for the given event
// time after their end, even if they have closed. By default a window expires when it closes.
// Expiry emits nothing.
func (w Windows) Retention(retention time.Duration) Windows {
	w.retention = retention
	return w
}

// spec converts w to a window.Spec, and records any errors in t.
func (w Windows) spec(t *Topology) window.Spec {
	const step = "WindowedBy"
	if w.kind == 0 {
		t.builder.Errorf("%s: the windows are undefined; use a function such as TumblingWindows", step)
		return window.Spec{}
	}
	if err := checkCalendar(w.calendar); err != nil {
		t.builder.Errorf("%s: %w", step, err)
		return window.Spec{Kind: w.kind}
	}
	spec := window.Spec{
		Kind: w.kind, EmitOnClose: w.emitOnClose,
		Grace:     t.graceMillis(step, "the grace", w.grace),
		Retention: t.windowMillis(step, "the retention", w.retention, 0),
	}
	if w.calendar.IsSet() {
		spec.Calendar = w.calendar
		return spec
	}
	spec.Size = t.windowMillis(step, "the size or gap", w.size, time.Millisecond)
	if spec.Advance = spec.Size; w.kind != window.Hopping || w.advance == w.size {
		return spec
	}
	least := max(w.size/windowsPerRecordMax, time.Millisecond)
	spec.Advance = t.windowMillis(step, "the advance", w.advance, least)
	if w.advance > w.size {
		t.builder.Errorf("%s: the advance is %v; pass at most the size, %v", step, w.advance, w.size)
	}
	return spec
}

// graceMillis is windowMillis for a grace.
func (t *Topology) graceMillis(step, what string, grace time.Duration) int64 {
	if grace == NoGrace {
		return 0
	}
	return t.windowMillis(step, what, grace, 0)
}

// windowMillis converts d to milliseconds. It records an error if d is less than least or is not a
// whole number of milliseconds.
func (t *Topology) windowMillis(step, what string, d, least time.Duration) int64 {
	if d < least {
		t.builder.Errorf("%s: %s is %v; pass at least %v", step, what, d, least)
	} else if d%time.Millisecond != 0 {
		t.builder.Errorf("%s: %s is %v; pass whole milliseconds", step, what, d)
	}
	return d.Milliseconds()
}
