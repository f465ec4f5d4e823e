package trace

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"odradek/core/base/readable"
	"odradek/core/kafka"
	"odradek/core/order"
)

// storyMax is the number of recent notes kept. The cause of a failure is usually recent.
const storyMax = 512

// alarmsMax is the number of recent alarms kept. A run has few.
const alarmsMax = 2048

// loggedMax is the number of recent log lines kept.
const loggedMax = 100_000

// Note is an event reported by a node or by the world.
type Note struct {
	At kafka.Instant
	// Order is the note's sequence number in the run.
	Order uint64
	// Who is the node or shard, empty for the world.
	Who     string
	Kind    string
	Subject string
	A, B    int64
}

// String formats the note as a line with its time and node.
func (n Note) String() string {
	who := cmp.Or(n.Who, "world")
	return fmt.Sprintf("%10s  %-17s %s", readable.Seconds(time.Duration(n.At), 4), who, n.Text())
}

// notes is a ring of the latest notes.
type notes struct {
	ring  []Note
	next  int
	limit int
}

func (r *notes) add(n Note) {
	if len(r.ring) < r.limit {
		r.ring = append(r.ring, n)
		return
	}
	r.ring[r.next] = n
	r.next = (r.next + 1) % r.limit
}

// Note adds a note to the story and the hash.
func (t *Trace) Note(n Note) {
	t.Recording.note(n, false)
	t.add(&t.notes, n)
}

// Alarm is like Note for important events, such as faults, restarts and failures. Ordinary notes do
// not displace them from the story.
func (t *Trace) Alarm(n Note) {
	t.Recording.note(n, true)
	t.add(&t.alarms, n)
}

// Log keeps a line of a node's log for the story. It does not enter the hash.
func (t *Trace) Log(n Note) {
	n.Order = t.noted
	t.logged.add(n)
}

func (t *Trace) add(r *notes, n Note) {
	t.Text(n.Who)
	t.Text(n.Kind)
	t.Text(n.Subject)
	t.hash = mix(mix(t.hash, uint64(n.A)), uint64(n.B))
	t.noted++
	n.Order = t.noted
	r.add(n)
	if t.Watching() {
		// These lines are compared to locate a divergence. The hash covers what the text omits.
		t.Printf("%s: %s hash=%016x", cmp.Or(n.Who, "world"), n.Text(), t.hash)
	}
}

// Alarms returns the retained alarms, oldest first.
func (t *Trace) Alarms() []Note { return t.alarms.sorted() }

// Notes returns the retained notes, oldest first.
func (t *Trace) Notes() []Note { return t.notes.sorted() }

func (r *notes) sorted() []Note {
	return slices.Concat(r.ring[r.next:], r.ring[:r.next])
}

// Story formats the alarms, the log and the last notes, one per line, oldest first.
func (t *Trace) Story(lastNotes int) []string {
	recent := t.Notes()
	recent = recent[max(0, len(recent)-lastNotes):]
	all := slices.Concat(t.Alarms(), recent, t.logged.sorted())
	order.SortStable(all, func(a, b Note) int {
		if a.At != b.At {
			return int(min(1, max(-1, a.At-b.At)))
		}
		return int(min(1, max(-1, int64(a.Order)-int64(b.Order))))
	})
	lines := make([]string, len(all))
	for i, n := range all {
		lines[i] = n.String()
	}
	return lines
}

// Watch logs the events numbered [from, to) in full. Call it before the run.
func (t *Trace) Watch(from, to uint64) { t.watchFrom, t.watchTo = from, to }

// Watching reports whether the current event is being logged.
func (t *Trace) Watching() bool {
	current := max(t.events, 1) - 1 // the setup before the first event belongs to it
	return current >= t.watchFrom && current < t.watchTo
}

// Printf logs a line about the current event. Call it only while Watching.
func (t *Trace) Printf(format string, args ...any) {
	t.lines = append(t.lines, "             "+readable.Line(fmt.Sprintf(format, args...)))
}

// Watched returns the lines of the watched window.
func (t *Trace) Watched() []string { return t.lines }

func (t *Trace) watched(at kafka.Instant, kind uint16, lane int32, a, b uint64) {
	t.lines = append(t.lines, fmt.Sprintf("event %d at %s: %s a=%d b=%d hash=%016x", t.events-1,
		readable.Seconds(time.Duration(at), 6), t.namer(kind, lane), int64(a), int64(b), t.hash))
}
