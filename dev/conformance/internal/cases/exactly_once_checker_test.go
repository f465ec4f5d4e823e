package cases

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// wantError checks that err contains want, or is nil if want is empty.
func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

// checkOutput checks lines separated by "|", and counts in the form word=count.
func checkOutput(input *wordInput, lines, counts string) error {
	c := newWordChecker(input)
	for line := range strings.SplitSeq(lines, "|") {
		if err := c.line(line); err != nil {
			return err
		}
	}
	for pair := range strings.FieldsSeq(counts) {
		word, count, _ := strings.Cut(pair, "=")
		if err := c.count(word, count); err != nil {
			return err
		}
	}
	return c.missing()
}

func TestWordChecker(t *testing.T) {
	var input wordInput
	input.add("b", "a")
	input.add("a")
	input.addLast()
	const lines, counts = "1 b a|2 a|3 a b", "b=1 a=1 a=2 a=3 b=2"
	for _, c := range []struct{ name, lines, counts, want string }{
		{"correct", lines, counts, ""},
		{"words in another order", lines, "a=1 a=2 a=3 b=1 b=2", ""},
		{"a line twice", "1 b a|2 a|2 a|3 a b", counts, "doubled: line 2 comes again after line 2"},
		{"the last line twice", lines + "|3 a b", counts, "doubled: line 3"},
		{"a line left out", "1 b a|3 a b", counts, "skipped: line 3 comes after line 1"},
		{"lines exchanged", "2 a|1 b a|3 a b", counts, "skipped: line 2 comes after line 0"},
		{"the last line lost", "1 b a|2 a", counts, "lost: the lines end at 2 of 3"},
		{"half a line", "1 b|2 a|3 a b", counts, "not in the input"},
		{"a count twice", lines, "a=1 a=1", `went back: "a" has the count 1 after 1`},
		{"a stale state store", lines, "a=1 a=2 a=3 a=2", `went back: "a" has the count 2 after 3`},
		{"a count left out", lines, "a=1 a=3", `skipped: "a" has the count 3 after 1`},
		{"a word counted twice", lines, counts + " b=3", `doubled: "b" has the count 3`},
		{"an unknown word", lines, counts + " c=1", `doubled: "c"`},
		{"the last count lost", lines, "a=1 a=2 a=3 b=1", `lost: the counts of "b" end at 1 of 2`},
		{"no counts", lines, "", `lost: the counts of "a" end at 0 of 3`},
		{"no number", lines, "a=one", "no number"},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantError(t, checkOutput(&input, c.lines, c.counts), c.want)
		})
	}
}

func TestOutcomes(t *testing.T) {
	first, second, other := partitionProducer{0, 7}, partitionProducer{1, 7}, partitionProducer{0, 8}
	o := newOutcomes()
	o.record(first)
	o.record(second)
	o.marker(first, 1, true)
	wantError(t, o.check(2), "no marker")
	o.marker(second, 1, true)
	o.marker(other, 1, false) // its transaction has no records in this topic
	wantError(t, o.check(2), "nothing was aborted")

	o.record(first)
	o.record(other)
	o.record(first)
	o.marker(other, 2, true)
	o.marker(first, 2, false)
	wantError(t, o.check(3), "")
	wantError(t, o.check(5), "markers commit 3 records, and read_committed gives 5")
	if want := "2 transactions with 3 records committed, 1 with 2 aborted"; o.String() != want {
		t.Errorf("got %q, want %q", o, want)
	}
}

func TestKillsContinueUntilTheRunIsConclusive(t *testing.T) {
	r := &exactlyOnceRun{nodeKills: 2,
		connect: &application{topic: "lines", kills: 2},
		streams: &application{topic: "counts", kills: 2}}
	for _, record := range []*kgo.Record{
		{Topic: "lines", Offset: 3},
		{Topic: "counts", Offset: 0},
		{Topic: "counts", Offset: 1},
		{Topic: "counts", Partition: 1, Offset: 0},
		{Topic: "counts", Offset: 2},
	} {
		r.noticeAborts(record)
	}
	if r.killedEnough() {
		t.Error("the kills end without an abort in counts")
	}
	r.noticeAborts(&kgo.Record{Topic: "counts", Partition: 1, Offset: 2})
	if !r.killedEnough() {
		t.Error("the kills continue after an abort in each topic")
	}
	for _, kills := range []*int{&r.nodeKills, &r.connect.kills, &r.streams.kills} {
		*kills = 1
		if r.killedEnough() {
			t.Error("the kills end before a second one")
		}
		*kills = 2
	}
}
