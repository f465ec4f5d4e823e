package disturbance

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/kafka"
)

func TestLedger(t *testing.T) {
	var now kafka.Instant
	at := func(ms int) kafka.Instant { return kafka.Instant(ms) * kafka.Instant(time.Millisecond) }
	l, node, link := New(func() kafka.Instant { return now }), Node(1), Link(2, 1)
	for _, step := range []struct {
		ms int
		do func()
	}{
		{10, func() { l.Set(node, DiskFull, "first disk", true) }},
		{20, func() { l.Set(node, DiskFull, "second disk", true) }},
		{30, func() { l.Set(node, DiskFull, "first disk", false) }},
		{40, func() { l.Set(node, DiskFull, "second disk", false) }},
		{50, func() { l.Add(link, Delay, 10*time.Millisecond) }},
		{55, func() { l.Add(link, Delay, 10*time.Millisecond) }},
		{70, func() { l.Add(link, Reset, 0) }},
		{80, func() { l.Until(link, Delay, "stream", at(500)) }},
		{85, func() { l.Add(link, Delay, 10*time.Millisecond) }},
		{90, func() { l.Set(link, Delay, "stream", false) }},
		{100, func() { l.Set(node, Paused, "shard", true) }},
		{110, func() { l.End(node, Paused|Shutdown) }},
		{120, func() { l.Set(node, Down, nil, true) }},
	} {
		now = at(step.ms)
		step.do()
	}
	for _, c := range []struct {
		name        string
		from, to    int
		kinds       Kind
		subject     Subject
		entries, ms int
	}{
		{"overlapping sources count once", 0, 50, All, node, 2, 30},
		{"entries are clipped", 25, 35, All, node, 2, 10},
		{"consecutive delays merge", 0, 69, All, Link(1, 2), 1, 15},
		{"a moment is found", 70, 70, Failures, link, 1, 0},
		{"ending one delay keeps another", 80, 600, Delays, link, 2, 15},
		{"End ends any source", 100, 600, Paused, node, 1, 10},
		{"an open entry lasts", 500, 600, All, node, 1, 100},
		{"another link is undisturbed", 0, 600, All, Link(1, 3), 0, 0},
	} {
		found := l.During(at(c.from), at(c.to), c.kinds, c.subject)
		if len(found) != c.entries || found.Duration() != time.Duration(c.ms)*time.Millisecond {
			t.Errorf("%s: got %v in total from %s", c.name, found.Duration(),
				found.Describe(func(node int) string { return fmt.Sprint(node) }))
		}
	}
}

func TestDropEndedKeepsCurrentDisturbances(t *testing.T) {
	var now kafka.Instant
	l := New(func() kafka.Instant { return now })
	l.Add(Link(1, 2), Jitter, 5)
	l.Until(Node(1), DiskSlow, "disk", 5)
	l.Set(Node(1), Paused, "shard", true)
	now = 10
	l.DropEnded()
	now = 20
	l.Set(Node(1), Paused, "shard", false)
	found := l.During(0, 100, All, Node(1), Link(1, 2))
	if len(found) != 1 || found[0] != (Entry{Node(1), Paused, 0, 20}) || len(l.subjects) != 1 {
		t.Errorf("found %v in %d subjects, want only the pause", found, len(l.subjects))
	}
}
