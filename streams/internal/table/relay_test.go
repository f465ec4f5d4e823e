package table_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

// decodeCounter is a codec that only reads, so a merge needs relay topics.
type decodeCounter struct {
	onlyReading
	decoded map[string]int
}

func (c decodeCounter) Decode(data []byte) (string, error) {
	c.decoded[string(data)]++
	return string(data), nil
}

// relayed merges "l" and "r" into a store of all values, with the given steps around the merge.
type relayed struct {
	before, after func(*textRecords) *textRecords
	options       []streams.StoreOption
}

// run pipes the values "keep" and "drop" into each input. It returns the stored row, and whether
// "drop" has passed through a relay topic, whose reader decodes it again.
func (c relayed) run(t *testing.T) (d *streamstest.Driver, row string, copied bool) {
	codec := decodeCounter{onlyReading{streams.String}, map[string]int{}}
	topology := streams.NewTopology("app")
	apply := func(step func(*textRecords) *textRecords, s *textRecords) *textRecords {
		if step == nil {
			return s
		}
		return step(s)
	}
	read := func(topic string) *textRecords {
		return apply(c.before, streams.From[string, string](topology, topic, streams.String, codec))
	}
	merged := apply(c.after, read("l").Merge(read("r")))
	streams.Aggregate(merged.GroupByKey(), "m", nil, concatenate, streams.String, c.options...)
	if !strings.Contains(topology.String(), "app-l-by-key") {
		t.Fatalf("there is no relay topic:\n%v", topology)
	}
	d = streamstest.NewDriver(t, topology, streamstest.DriverConfig{
		OnError: streams.ErrorPolicy{Skip: true}})
	for _, topic := range []string{"l", "r"} {
		in := streamstest.Input(d, topic, streams.String, streams.String)
		in.Pipe("k", "keep")
		in.Pipe("k", "drop")
	}
	return d, streamstest.ReadStore[string, string](d, "m")[0].Value, codec.decoded["drop"] > 2
}

func concatenate(_, value, all string) string { return all + value }

func isKept(_, value string) bool { return strings.EqualFold(value, "keep") }

func keeping(s *textRecords) *textRecords { return s.Filter(isKept) }

func TestRelayTopicsOmitWhatNoStepNeeds(t *testing.T) {
	for name, step := range map[string]func(*textRecords) *textRecords{
		"Filter": keeping,
		"two filters": func(s *textRecords) *textRecords {
			return keeping(s.Filter(func(_, _ string) bool { return true }))
		},
	} {
		for place, c := range map[string]relayed{"before": {before: step}, "after": {after: step}} {
			t.Run(name+" "+place, func(t *testing.T) {
				if _, row, copied := c.run(t); row != "keepkeep" || copied {
					t.Errorf("the row is %q; the dropped value was copied: %v", row, copied)
				}
			})
		}
	}
}

func TestStepsWithEffectsSeeEachRelayedRecordOnce(t *testing.T) {
	var seen []string
	note := func(v string) string {
		seen = append(seen, v)
		return v
	}
	peek := func(s *textRecords) *textRecords { return s.Peek(func(_, v string) { note(v) }) }
	noting := func(s *textRecords) *textRecords {
		return s.Filter(func(k, v string) bool { return isKept(k, note(v)) })
	}
	for name, test := range map[string]struct {
		step func(*textRecords) *textRecords
		want string
	}{
		"before the filter": {func(s *textRecords) *textRecords { return keeping(peek(s)) }, "keep drop"},
		"after the filter":  {func(s *textRecords) *textRecords { return peek(keeping(s)) }, "keep"},
		"on the other branch": {func(s *textRecords) *textRecords {
			matched, rest := s.Branch(isKept)
			peek(rest)
			return matched
		}, "drop"},
		"a mapping without a consumer": {func(s *textRecords) *textRecords {
			streams.MapValues(s, note)
			return keeping(s)
		}, "keep drop"},
		"a mapping": {func(s *textRecords) *textRecords {
			return keeping(streams.MapValues(s, note))
		}, "keep drop"},
		"a filter":        {noting, "keep drop"},
		"a second filter": {func(s *textRecords) *textRecords { return noting(keeping(s)) }, "keep"},
		"a filter on each side of the topic": {func(s *textRecords) *textRecords {
			return noting(peek(noting(s)))
		}, "keep keep keep drop"},
		"a filter with a sibling": {func(s *textRecords) *textRecords {
			keeping(s).To("kept", streams.String, streams.String)
			return noting(s)
		}, "keep drop"},
		"a request": {func(s *textRecords) *textRecords {
			return keeping(streams.TryMapValuesContext(s,
				func(_ context.Context, v string) (string, error) { return note(v), nil }))
		}, "keep drop"},
	} {
		t.Run(name, func(t *testing.T) {
			seen = nil
			_, row, _ := relayed{before: test.step}.run(t)
			if row != "keepkeep" || !slices.Equal(seen, slices.Repeat(strings.Fields(test.want), 2)) {
				t.Errorf("the row is %q, and the step saw %q; want %q twice", row, seen, test.want)
			}
		})
	}
}

func TestFilteredRecordsStillExpireRelayedRows(t *testing.T) {
	expiring := []streams.StoreOption{streams.TTL(time.Minute)}
	d, _, _ := relayed{before: keeping, options: expiring}.run(t)
	in := streamstest.Input(d, "l", streams.String, streams.String)
	in.PipeAt("k", "drop", d.Now().Add(time.Hour))
	if rows := streamstest.ReadStore[string, string](d, "m"); len(rows) > 0 {
		t.Errorf("the store still has %v", rows)
	}
}

func TestRelayedRecordsKeepOnlyTheirOwnHeaders(t *testing.T) {
	check := func(v string) (string, error) {
		if v == "KEEP" {
			return "", errors.New("bad value")
		}
		return v, nil
	}
	topology := streams.NewTopology("app")
	read := func(topic string) *textRecords {
		return streams.From[string, string](topology, topic, streams.String, onlyReading{streams.String})
	}
	checked := streams.TryMapValues(keeping(read("l").Merge(read("r"))), check)
	checked.To("out", streams.String, streams.String)
	streams.Aggregate(checked.GroupByKey(), "m", nil, concatenate, streams.String)
	d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{
		OnError: streams.ErrorPolicy{DeadLetterTopic: "dead"}})
	in := streamstest.Input(d, "l", streams.String, streams.String)
	for value, topic := range map[string]string{"keep": "out", "KEEP": "dead"} {
		in.PipeRecord(streams.Record[string, string]{
			Key: "k", Value: value, Time: d.Now(), Headers: []streams.Header{{Key: "own"}}})
		got := streamstest.Output(d, topic, streams.String, streams.String).Read()[0].Headers
		got = slices.DeleteFunc(got, func(h streams.Header) bool {
			return strings.HasPrefix(h.Key, "__streams.errors.")
		})
		if len(got) != 1 || got[0].Key != "own" {
			t.Errorf("the record in %s has the headers %q", topic, got)
		}
	}
}
