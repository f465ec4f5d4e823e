package history

import (
	"errors"
	"fmt"
	"slices"
)

// violationsMax limits the violations reported per rule. A group that loses its offsets causes
// thousands, and the first few are enough.
const violationsMax = 3

// Rule is a property that a history must satisfy.
type Rule struct {
	Name  string
	Doc   string
	check func(c *checker)
}

// Rules returns the rules that Check checks.
func Rules() []Rule {
	return []Rule{
		{"Value", "a consumed record is the one that the log has at its offset", (*checker).values},
		{"Order", "between assigned and revoked, a member consumes each offset after the last",
			(*checker).order},
		{"NotAgain", "an ownership begins at or beyond every commit that was acknowledged before it",
			(*checker).notAgain},
		{"OwnCommit", "a member commits the end of what it consumed, or where it began",
			(*checker).ownCommits},
		{"NeverBack", "what the coordinator answers is not below any commit acknowledged before, " +
			"nor below an earlier answer", (*checker).neverBack},
		{"NoZombie", "a commit is refused once a later owner has committed more",
			(*checker).noZombies},
		{"Every", "every record of the log is consumed by somebody", (*checker).every},
		{"End", "the last answer of the coordinator has the end of every partition", (*checker).end},
	}
}

// Check checks the history against all rules. It returns the violations, or nil.
func (h *History) Check() error {
	c := newChecker(h)
	var all []error
	for _, rule := range Rules() {
		c.violations = nil
		rule.check(c)
		for i, violation := range c.violations {
			if i == violationsMax {
				all = append(all, fmt.Errorf("%s: and %d more", rule.Name, len(c.violations)-i))
				break
			}
			all = append(all, fmt.Errorf("%s: %s", rule.Name, violation))
		}
	}
	return errors.Join(all...)
}

// ownership is a period during which one member owned one partition.
type ownership struct {
	member    string
	partition int32
	// from is the start of the period. It precedes the member's fetch of its starting offset.
	from Millis
	// guessed is set if the period has no Assigned event, so that from is only an estimate.
	guessed  bool
	consumed []Event
	commits  []Event
}

// firstOffset returns the first offset that the owner consumed, if any.
func (o *ownership) firstOffset() (Offset, bool) {
	if len(o.consumed) == 0 {
		return 0, false
	}
	return o.consumed[0].Offset, true
}

// floor is a lower bound on a partition's committed offset. It records when the bound became known,
// and which member or observer reported it.
type floor struct {
	knownAt Millis
	offset  Offset
	source  string
}

// checker indexes a history for the rules.
type checker struct {
	history    *History
	ownerships []*ownership
	// floors holds each partition's floors in time order. Invariant: their offsets never decrease.
	floors     map[int32][]floor
	violations []string
}

func newChecker(h *History) *checker {
	c := &checker{history: h, floors: map[int32][]floor{}}
	for _, m := range h.Members {
		c.ownerships = append(c.ownerships, ownershipsOf(m)...)
		for _, e := range m.Events {
			if e.Kind == Committed {
				c.floors[e.Partition] = append(c.floors[e.Partition], floor{e.At, e.Offset, m.Name})
			}
		}
	}
	for _, o := range h.Observations {
		for partition, offset := range o.Offsets {
			c.floors[partition] = append(c.floors[partition],
				floor{o.Received, offset, "the observer"})
		}
	}
	for _, floors := range c.floors {
		slices.SortStableFunc(floors, func(a, b floor) int { return int(a.knownAt - b.knownAt) })
		for i := 1; i < len(floors); i++ {
			if floors[i-1].offset > floors[i].offset {
				floors[i].offset, floors[i].source = floors[i-1].offset, floors[i-1].source
			}
		}
	}
	return c
}

// floorBefore returns the highest offset known to be committed before a time. Its offset is -1 if
// there is none.
func (c *checker) floorBefore(partition int32, at Millis) floor {
	floors := c.floors[partition]
	n, _ := slices.BinarySearchFunc(floors, at, func(f floor, at Millis) int {
		return int(f.knownAt - at)
	})
	if n == 0 {
		return floor{offset: -1}
	}
	return floors[n-1]
}

// ownershipsOf splits a member's events into ownerships. A silent member prints no assignments, so
// a new ownership is assumed at each record whose offset does not follow that of the partition's
// previous record. That ownership is assumed to start at the time of the previous record or, if
// there is none, at the start of the process.
func ownershipsOf(m Member) []*ownership {
	var all []*ownership
	open := map[int32]*ownership{}
	start := func(partition int32, at Millis) *ownership {
		o := &ownership{member: m.Name, partition: partition, from: at, guessed: m.Silent}
		open[partition] = o
		all = append(all, o)
		return o
	}
	last := map[int32]Event{}
	for _, e := range m.Events {
		o := open[e.Partition]
		switch e.Kind {
		case Assigned:
			start(e.Partition, e.At)
		case Revoked:
			delete(open, e.Partition)
		case Consumed:
			before, seen := last[e.Partition]
			if m.Silent && (!seen || e.Offset != before.Offset+1) {
				o = start(e.Partition, max(m.Started, before.At))
			}
			if o == nil {
				// The record was in flight when the partition was revoked. The start of its ownership is
				// unknown, so the NotAgain rule uses the start of the process. The Every and Value rules apply
				// as usual.
				o = start(e.Partition, m.Started)
				o.guessed = true
			}
			o.consumed = append(o.consumed, e)
			last[e.Partition] = e
		case Committed:
			if o != nil {
				o.commits = append(o.commits, e)
			}
		}
	}
	return all
}

func (c *checker) report(format string, args ...any) {
	c.violations = append(c.violations, fmt.Sprintf(format, args...))
}

func (c *checker) values() {
	for _, m := range c.history.Members {
		for _, e := range m.Events {
			if e.Kind != Consumed {
				continue
			}
			if e.Partition < 0 || int(e.Partition) >= len(c.history.Log) ||
				e.Offset < 0 || int(e.Offset) >= len(c.history.Log[e.Partition]) {
				c.report("%s consumed offset %d of partition %d, which the log does not have",
					m.Name, e.Offset, e.Partition)
			} else if want := c.history.Log[e.Partition][e.Offset]; e.Value != want {
				c.report("%s consumed %q at offset %d of partition %d, where the log has %q",
					m.Name, e.Value, e.Offset, e.Partition, want)
			}
		}
	}
}

func (c *checker) order() {
	for _, o := range c.ownerships {
		for i := 1; i < len(o.consumed); i++ {
			a, b := o.consumed[i-1], o.consumed[i]
			if b.Offset != a.Offset+1 {
				c.report("%s, assigned partition %d at %d, consumed offset %d after %d",
					o.member, o.partition, o.from, b.Offset, a.Offset)
			}
		}
	}
}

func (c *checker) notAgain() {
	for _, o := range c.ownerships {
		begin, ok := o.firstOffset()
		if !ok {
			continue
		}
		highest := c.floorBefore(o.partition, o.from)
		if begin < highest.offset {
			c.report("%s, assigned partition %d at %d, began at offset %d, and %s knew before, at %d,"+
				" that %d was committed", o.member, o.partition, o.from, begin, highest.source,
				highest.knownAt, highest.offset)
		}
	}
}

func (c *checker) ownCommits() {
	for _, o := range c.ownerships {
		if o.guessed {
			continue
		}
		begin, ok := o.firstOffset()
		for _, commit := range o.commits {
			// Find the offset after the last record consumed before the commit.
			next := begin
			for _, e := range o.consumed {
				if e.At <= commit.At {
					next = e.Offset + 1
				}
			}
			if ok && (commit.Offset < begin || commit.Offset > next) {
				c.report("%s, assigned partition %d at %d, committed %d at %d, having consumed from %d up"+
					" to %d", o.member, o.partition, o.from, commit.Offset, commit.At, begin, next)
			}
		}
	}
}

func (c *checker) neverBack() {
	for _, o := range c.history.Observations {
		for partition := range int32(len(c.history.Log)) {
			offset, ok := o.Offsets[partition]
			if !ok {
				offset = -1
			}
			if f := c.floorBefore(partition, o.Sent); f.offset > offset {
				c.report("the coordinator, asked at %d, said that %d is committed of partition %d,"+
					" and %s knew before, at %d, of %d", o.Sent, offset, partition, f.source, f.knownAt, f.offset)
			}
		}
	}
}

func (c *checker) noZombies() {
	for _, late := range c.ownerships {
		for _, early := range c.ownerships {
			if early.partition != late.partition || early.member == late.member ||
				early.from >= late.from || early.guessed || late.guessed {
				continue
			}
			for _, zombie := range early.commits {
				for _, commit := range late.commits {
					if commit.At < zombie.At && commit.Offset > zombie.Offset {
						c.report("%s, assigned partition %d at %d, had %d committed at %d, when %s, assigned"+
							" it at %d, had committed %d at %d", early.member, early.partition, early.from,
							zombie.Offset, zombie.At, late.member, late.from, commit.Offset, commit.At)
					}
				}
			}
		}
	}
}

func (c *checker) every() {
	seen := make([][]bool, len(c.history.Log))
	for p, log := range c.history.Log {
		seen[p] = make([]bool, len(log))
	}
	for _, m := range c.history.Members {
		for _, e := range m.Events {
			if e.Kind == Consumed && int(e.Partition) < len(seen) &&
				int(e.Offset) < len(seen[e.Partition]) {
				seen[e.Partition][e.Offset] = true
			}
		}
	}
	for p, offsets := range seen {
		for offset, was := range offsets {
			if !was {
				c.report("nobody consumed offset %d of partition %d (%q)%s", offset, p,
					c.history.Log[p][offset], c.describeNeighbours(int32(p), Offset(offset)))
			}
		}
	}
}

// describeNeighbours describes which members consumed the records next to an offset.
func (c *checker) describeNeighbours(partition int32, offset Offset) string {
	text := ""
	for _, o := range c.ownerships {
		for _, e := range o.consumed {
			switch {
			case o.partition != partition:
			case e.Offset == offset-1:
				text += fmt.Sprintf("; %s consumed the one before at %d", o.member, e.At)
			case e.Offset == offset+1:
				text += fmt.Sprintf("; %s consumed the one after at %d", o.member, e.At)
			}
		}
	}
	return text
}

func (c *checker) end() {
	observations := c.history.Observations
	if len(observations) == 0 {
		c.report("the coordinator was never asked")
		return
	}
	last := observations[len(observations)-1]
	for p, log := range c.history.Log {
		if got, ok := last.Offsets[int32(p)]; len(log) > 0 && (!ok || int(got) != len(log)) {
			c.report("at the end %d is committed of partition %d, whose end is %d", got, p, len(log))
		}
	}
}
