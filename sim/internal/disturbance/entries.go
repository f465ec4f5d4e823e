package disturbance

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
)

// Entry is one disturbance. From equals To if it is momentary.
type Entry struct {
	Subject  Subject
	Kind     Kind
	From, To kafka.Instant
}

// Entries is a list of disturbances in any order. Use append to combine two lists.
type Entries []Entry

// During returns the entries of the given kinds that overlap or touch the interval, clipped to it.
func (list Entries) During(from, to kafka.Instant, kinds Kind) Entries {
	return list.appendDuring(nil, from, to, kinds)
}

func (list Entries) appendDuring(found Entries, from, to kafka.Instant, kinds Kind) Entries {
	for _, e := range list {
		if e.Kind&kinds != 0 && e.To >= from && e.From <= to {
			found = append(found, Entry{e.Subject, e.Kind, max(e.From, from), min(e.To, to)})
		}
	}
	return found
}

// Has reports whether any entry is of one of the kinds.
func (list Entries) Has(kinds Kind) bool {
	return slices.ContainsFunc(list, func(e Entry) bool { return e.Kind&kinds != 0 })
}

// Duration returns the time during which at least one of the entries was in effect.
func (list Entries) Duration() (total time.Duration) {
	covered := kafka.Instant(0)
	for _, e := range list.sorted() {
		if e.To > covered {
			total += e.To.Since(max(e.From, covered))
			covered = e.To
		}
	}
	return total
}

func (list Entries) sorted() Entries {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b Entry) int { return cmp.Compare(a.From, b.From) })
	return list
}

// describedMax is the number of entries that Describe lists.
const describedMax = 6

// Describe lists the latest entries for a failure report. name returns the name of a node.
func (list Entries) Describe(name func(node int) string) string {
	if len(list) == 0 {
		return "none"
	}
	var parts []string
	omitted := max(0, len(list)-describedMax)
	if omitted > 0 {
		parts = append(parts, fmt.Sprint(omitted, " earlier"))
	}
	for _, e := range list.sorted()[omitted:] {
		where := name(e.Subject.A)
		if e.Subject.B != e.Subject.A {
			where += " to " + name(e.Subject.B)
		}
		parts = append(parts, fmt.Sprintf("%s: %v at %v for %v", where, e.Kind,
			time.Duration(e.From).Round(time.Microsecond), e.To.Since(e.From).Round(time.Microsecond)))
	}
	return strings.Join(parts, "; ")
}
