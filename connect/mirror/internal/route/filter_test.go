package route

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect/mirror/internal/cluster"
)

func copyOf(r *kgo.Record, s Stream) *kgo.Record {
	return &kgo.Record{Value: r.Value,
		Attrs: kgo.NewRecordAttrs(kgo.RecordAttrsOpts{Transactional: true}),
		Headers: []kgo.RecordHeader{{Key: OriginHeader, Value: []byte("east")},
			{Key: HopHeader, Value: (&Filter{Stream: s}).AppendHop(nil, r)}}}
}

var producers = []string{"workers:to:west:0", "application", "", "an:application:0"}

func evidenceOf(log ...*kgo.Record) Evidence {
	return Evidence{Feeds: func() (bool, error) { return true, nil },
		TransactionalID: func(producer int64) (string, error) { return producers[producer], nil },
		MayHaveWorkers:  func(group string) (bool, error) { return group == "workers", nil },
		Lookup: func(offset int64) (*kgo.Record, error) {
			if offset >= int64(len(log)) {
				return nil, cluster.ErrPastEnd
			}
			return log[offset], nil
		}}
}

func TestClassify(t *testing.T) {
	a, b := &kgo.Record{Value: []byte("a")}, &kgo.Record{Value: []byte("b"), Offset: 1}
	first := Stream{From: 1, To: 2, ID: 1}
	orphan := copyOf(b, first)
	orphan.ProducerID = 1
	for name, c := range map[string]struct {
		second *kgo.Record // it follows a copy of a
		target Evidence
		want   Verdict
	}{
		"next copy":           {copyOf(b, first), evidenceOf(a, b), Echo},
		"expired":             {copyOf(b, first), evidenceOf(nil, nil), Echo},
		"rewound mirror":      {copyOf(a, Stream{1, 2, 2}), evidenceOf(a), Echo},
		"via another tool":    {copyOf(b, Stream{1, 3, 2}), evidenceOf(a, b), Echo},
		"identical retry":     {copyOf(a, first), evidenceOf(a), Derived},
		"not transactional":   {&kgo.Record{Headers: copyOf(b, first).Headers}, evidenceOf(a), Derived},
		"parent not read":     {orphan, evidenceOf(a, b), Derived},
		"other topic":         {copyOf(b, Stream{3, 4, 2}), evidenceOf(a, b), Derived},
		"third cluster":       {copyOf(b, Stream{3, 2, 2}), evidenceOf(a, b), Copy},
		"truncated":           {copyOf(b, first), evidenceOf(a), Copy},
		"overwritten":         {copyOf(b, first), evidenceOf(a, a), Copy},
		"equal failback copy": {copyOf(b, first), evidenceOf(a, copyOf(b, Stream{2, 1, 3})), Copy},
	} {
		f := Filter{Stream: Stream{From: 2, To: 1}, TargetCluster: "east"}
		records := []*kgo.Record{copyOf(a, first), c.second}
		offline := c.target
		offline.Lookup = func(int64) (*kgo.Record, error) { return nil, errors.New("offline") }
		if _, err := f.Classify(records, offline); err == nil {
			t.Errorf("%s: classified without the target", name)
		}
		if got, err := f.Classify(records, c.target); !slices.Equal(got, []Verdict{Echo, c.want}) {
			t.Errorf("%s: got %v %v, want an echo and %v", name, got, err, c.want)
		}
	}
}

func TestAuthorsOfRecordsWhoseParentWasNotRead(t *testing.T) {
	const task, unlisted, lookalike = 0, 2, 3
	const unknown = Verdict(99)
	original := &kgo.Record{Value: []byte("a")}
	stream := Stream{From: 1, To: 2, ID: 1}
	released := &Filter{Stream: stream}
	transforming := &Filter{Stream: stream, Signature: Sign("to:west")}
	verbatim := &Filter{Stream: stream, Signature: Sign("to:west"), Verbatim: true}
	for i, c := range []struct {
		writer   *Filter // nil for only an origin
		producer int64
		value    string
		want     Verdict
	}{
		{verbatim, unlisted, "a", Echo}, {verbatim, unlisted, "b", Derived},
		{verbatim, lookalike, "a", Derived},
		{transforming, task, "b", Echo}, {transforming, unlisted, "b", unknown},
		{transforming, lookalike, "b", Derived},
		{released, task, "b", Echo}, {released, unlisted, "a", Echo},
		{released, unlisted, "b", unknown}, {released, lookalike, "b", unknown},
		{nil, task, "a", Echo}, {nil, unlisted, "a", unknown}, {nil, lookalike, "a", unknown},
	} {
		r := copyOf(original, stream)
		r.ProducerID, r.Value = c.producer, []byte(c.value)
		switch c.writer {
		case nil:
			r.Headers = r.Headers[:1]
		case released:
			r.Headers[1].Value = r.Headers[1].Value[:24] // without the trailer
		default:
			r.Headers[1].Value = c.writer.AppendHop(nil, original)
		}
		for policy, want := range map[Policy]Verdict{Fail: unknown, Skip: Echo, Forward: Derived} {
			if c.want != unknown {
				want = c.want
			}
			f := Filter{Stream: Stream{From: 2, To: 1}, TargetCluster: "east", Unidentified: policy}
			got, err := f.Classify([]*kgo.Record{r}, evidenceOf(original))
			if errors.As(err, new(UnidentifiedError)) && len(f.Seen) == 0 {
				got = []Verdict{unknown}
			}
			if !slices.Equal(got, []Verdict{want}) {
				t.Errorf("case %d with %s: got %v %v, want %v", i, policy, got, err, want)
			}
		}
	}
}

func TestUnlistedMirrorWithLogAppendTime(t *testing.T) {
	original := &kgo.Record{Value: []byte("a")}
	for value, want := range map[string][]Verdict{"a": {Echo}, "b": nil} {
		r := copyOf(original, Stream{From: 1, To: 2, ID: 1})
		r.ProducerID = 2
		r.Value = []byte(value)
		r.Timestamp = time.UnixMilli(7)
		r.Attrs = kgo.NewRecordAttrs(kgo.RecordAttrsOpts{Transactional: true, TimestampType: 1})
		f := Filter{Stream: Stream{From: 2, To: 1}}
		if got, err := f.Classify([]*kgo.Record{r}, evidenceOf(original)); !slices.Equal(got, want) {
			t.Errorf("value %s: got %v %v", value, got, err)
		}
	}
}

func TestFailbackOutlastsCompaction(t *testing.T) {
	f := Filter{Stream: Stream{From: 2, To: 1}}
	// The restored target is empty at first. Then it grows, and is compacted.
	for offset, target := range []Evidence{evidenceOf(), evidenceOf(nil, nil)} {
		r := copyOf(&kgo.Record{Offset: int64(offset)}, Stream{From: 1, To: 2, ID: 1})
		if got, err := f.Classify([]*kgo.Record{r}, target); !slices.Equal(got, []Verdict{Copy}) {
			t.Errorf("offset %d: got %v %v", offset, got, err)
		}
	}
}

func FuzzHeadersAndSeen(f *testing.F) {
	f.Add((&Filter{Stream: Stream{1, 2, 3}}).AppendHop(nil, &kgo.Record{}), "3:7 ff:1")
	f.Fuzz(func(t *testing.T, header []byte, seen string) {
		r := copyOf(&kgo.Record{}, Stream{})
		filter := Filter{Stream: Stream{2, 1, 1}, Seen: ParseSeen(seen)}
		r.Headers[1].Value = header
		_, err := filter.Classify([]*kgo.Record{r}, evidenceOf())
		if err != nil || !slices.Equal(ParseSeen(filter.Seen.String()), filter.Seen) {
			t.Errorf("%v: %v", filter.Seen, err)
		}
	})
}
