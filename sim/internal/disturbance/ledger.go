package disturbance

import (
	"slices"
	"time"

	"odradek/core/kafka"
)

// Subject is a node or the link between two nodes. Nodes are identified by sim.Node.Index.
type Subject struct{ A, B int }

// Node returns the subject for a node, which includes its disks and its loopback connections.
func Node(index int) Subject { return Subject{index, index} }

// Link returns the subject for both directions between two nodes.
func Link(a, b int) Subject { return Subject{min(a, b), max(a, b)} }

// Ledger holds the disturbances of one run.
type Ledger struct {
	now      func() kafka.Instant
	subjects map[Subject]*timeline
}

// timeline holds the entries of one subject, in the order in which they began.
type timeline struct {
	entries Entries
	// active lists the entries whose end a source may still change.
	active []active
}

type active struct {
	source any
	entry  int
}

// New returns an empty ledger that reads the time from now.
func New(now func() kafka.Instant) *Ledger {
	return &Ledger{now: now, subjects: map[Subject]*timeline{}}
}

func (l *Ledger) timeline(s Subject) *timeline {
	t := l.subjects[s]
	if t == nil {
		t = &timeline{}
		l.subjects[s] = t
	}
	return t
}

// Add records a disturbance that begins now and lasts for d, which may be zero.
func (l *Ledger) Add(s Subject, k Kind, d time.Duration) {
	t, now := l.timeline(s), l.now()
	if i := len(t.entries) - 1; i >= 0 && t.entries[i].Kind == k && t.entries[i].To >= now &&
		(len(t.active) == 0 || t.active[len(t.active)-1].entry != i) {
		t.entries[i].To = max(t.entries[i].To, now.Plus(d))
		return
	}
	t.entries = append(t.entries, Entry{s, k, now, now.Plus(d)})
}

// Until records that a source disturbs the subject until an instant. If the source is already doing
// so, Until moves the end. A source is any comparable value that tells concurrent disturbances of
// one kind apart, such as a pointer to a disk.
func (l *Ledger) Until(s Subject, k Kind, source any, until kafka.Instant) {
	now := l.now()
	if until <= now && l.subjects[s] == nil {
		return
	}
	t := l.timeline(s)
	t.active = slices.DeleteFunc(t.active, func(a active) bool { return t.entries[a.entry].To <= now })
	for _, a := range t.active {
		if e := &t.entries[a.entry]; e.Kind == k && a.source == source {
			e.To = max(until, now)
			return
		}
	}
	if until > now {
		t.active = append(t.active, active{source, len(t.entries)})
		t.entries = append(t.entries, Entry{s, k, now, until})
	}
}

// Set begins or ends a disturbance whose duration is not known in advance; see Until.
func (l *Ledger) Set(s Subject, k Kind, source any, on bool) {
	until := l.now()
	if on {
		until = kafka.Never
	}
	l.Until(s, k, source, until)
}

// End ends the disturbances of the given kinds that Until or Set began, whatever their source.
func (l *Ledger) End(s Subject, kinds Kind) {
	t := l.timeline(s)
	for _, a := range t.active {
		if e := &t.entries[a.entry]; e.Kind&kinds != 0 {
			e.To = min(e.To, l.now())
		}
	}
}

// DropEnded discards the disturbances that ended before now.
func (l *Ledger) DropEnded() {
	now := l.now()
	for s, t := range l.subjects {
		var kept timeline
		for i, e := range t.entries {
			if e.To < now {
				continue
			}
			if at := slices.IndexFunc(t.active, func(a active) bool { return a.entry == i }); at >= 0 {
				kept.active = append(kept.active, active{t.active[at].source, len(kept.entries)})
			}
			kept.entries = append(kept.entries, e)
		}
		*t = kept
		if len(t.entries) == 0 {
			delete(l.subjects, s)
		}
	}
}

// During returns the disturbances of the given kinds and subjects that overlap or touch the
// interval, clipped to it.
func (l *Ledger) During(from, to kafka.Instant, kinds Kind, subjects ...Subject) (found Entries) {
	for _, s := range subjects {
		if t := l.subjects[s]; t != nil {
			found = t.entries.appendDuring(found, from, to, kinds)
		}
	}
	return found
}
