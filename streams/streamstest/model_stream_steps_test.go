package streamstest_test

import (
	"errors"
	"slices"
	"time"

	"odradek/streams"
)

// stream returns a random stream with about the given number of steps.
func (a *application) stream(steps int) modelStream {
	if steps <= 0 {
		return a.source(eventsRole)
	}
	s := a.stream(steps - 1)
	if oneIn(a.random, 6) {
		a.writeStream(s)
	}
	next := pick(a.random, a.transform, a.transform, a.transform, a.mapKeys, a.selectKey, a.flatMap,
		a.branch, a.merge, a.joinTable, a.joinTable, a.joinGlobal, a.joinStream)
	return next(s)
}

// with returns the result of a step that keeps the keys and their order.
func (s modelStream) with(next *streams.Stream[string, int64], records []modelRecord) modelStream {
	s.Stream = next
	s.records = records
	return s
}

func (a *application) transform(s modelStream) modelStream {
	switch a.random.IntN(4) {
	case 0:
		a.step("MapValues")
		scrambled := func(r modelRecord) []int64 { return []int64{scramble(r.value)} }
		return s.with(streams.MapValues(s.Stream, scramble), flatMapValues(s.records, scrambled))
	case 1:
		a.step("FlatMapValues")
		parts := func(r modelRecord) []int64 { return split(r.value) }
		return s.with(streams.FlatMapValues(s.Stream, split), flatMapValues(s.records, parts))
	}
	a.step("Filter")
	return s.with(s.Filter(isCommon), filter(s.records, isCommon))
}

func (a *application) mapKeys(s modelStream) modelStream {
	a.step("MapKeys")
	s.placedBy = repartitioned
	return s.with(streams.MapKeys(s.Stream, a.keys.next), mapKeys(s.records, a.keys.next))
}

// rekeying returns the input of a step that computes keys from values.
func (a *application) rekeying(s modelStream) modelStream {
	s.placedBy = repartitioned
	s.ordered = false
	if a.dropsDeletes {
		return s.events()
	}
	return s
}

func (s modelStream) events() modelStream {
	return s.with(s.DropDeletes(), withoutDeletes(s.records))
}

func (a *application) selectKey(s modelStream) modelStream {
	a.step("SelectKey")
	s = a.rekeying(s)
	return s.with(streams.SelectKey(s.Stream, a.keys.ofValue), rekey(s.records, only(a.keys.ofValue)))
}

func only(key func(string, int64) string) func(string, int64) []string {
	return func(k string, v int64) []string { return []string{key(k, v)} }
}

func (a *application) flatMap(s modelStream) modelStream {
	a.step("FlatMap")
	keys := func(k string, v int64) []string { return []string{k, a.keys.ofValue(k, v)}[:v%3] }
	pairs := func(k string, v int64) (out []streams.KeyValue[string, int64]) {
		for _, key := range keys(k, v) {
			out = append(out, streams.KeyValue[string, int64]{Key: key, Value: v})
		}
		return out
	}
	s = a.rekeying(s)
	return s.with(streams.FlatMap(s.Stream, pairs), rekey(s.records, keys))
}

// branch writes the second branch to a topic, or merges it back after a step.
func (a *application) branch(s modelStream) modelStream {
	a.step("Branch")
	matched, rest := s.Branch(isCommon)
	common := s.with(matched, filter(s.records, isCommon))
	rare := s.with(rest, filter(s.records, isRare))
	if oneIn(a.random, 2) {
		a.writeStream(rare)
		return common
	}
	return merged(common, pick(a.random, a.transform, a.selectKey)(rare))
}

func (a *application) merge(s modelStream) modelStream {
	a.step("Merge")
	other := a.stream(a.random.IntN(2))
	if a.mergesEvents {
		s = s.events()
		other = other.events()
	}
	both := merged(s, other)
	a.mergesDeletes = a.mergesDeletes || len(withoutDeletes(both.records)) < len(both.records)
	return both
}

func merged(l, r modelStream) modelStream {
	return modelStream{Stream: l.Merge(r.Stream), records: slices.Concat(l.records, r.records),
		origins: l.and(r.origins)}
}

func (o origins) and(other origins) origins {
	return origins{slices.Concat(o.sources, other.sources), slices.Concat(o.placedBy, other.placedBy)}
}

// byKey notes a join that needs equal keys in equal partitions, and returns its result's origins.
func (a *application) byKey(l, r origins) origins {
	both := l.and(r)
	a.joined = append(a.joined, both.placedBy)
	return both
}

// joinTable joins each record with the row that its key had at the record's time.
func (a *application) joinTable(s modelStream) modelStream {
	if a.lookedUp == nil || oneIn(a.random, 2) {
		a.lookedUp = new(a.table(a.random.IntN(2), true))
	}
	t := *a.lookedUp
	kind := pick(a.random, inner, left)
	name := a.step(kind, " JoinTable")
	s.placedBy = a.byKey(s.origins, t.origins).placedBy
	records := lookUp(s.records, kind, func(r modelRecord) int64 { return t.at(r.time).get(r.key) })
	if kind == inner {
		return s.with(streams.JoinTable(s.Stream, t.Table, name, combine), records)
	}
	return s.with(streams.LeftJoinTable(s.Stream, t.Table, name, combineLeft), records)
}

func (a *application) joinGlobal(s modelStream) modelStream {
	topic := a.addInput(globalRole).topic
	kind := pick(a.random, inner, left)
	name := a.step(kind, " JoinGlobal")
	g := streams.FromGlobalTable(a.Topology, topic, name, streams.String, streams.Decimal)
	all := latest(a.read(topic))
	key := a.keys.ofValue
	records := lookUp(s.records, kind, func(r modelRecord) int64 {
		return all.get(key(r.key, r.value))
	})
	if kind == inner {
		return s.with(streams.JoinGlobal(s.Stream, g, key, combine), records)
	}
	return s.with(streams.LeftJoinGlobal(s.Stream, g, key, combineLeft), records)
}

func (a *application) joinStream(l modelStream) modelStream {
	const kind = "Join"
	if slices.Contains(a.steps, kind) {
		return l // a second one could have too many results
	}
	name := a.step(kind)
	r := a.stream(a.random.IntN(2))
	reach, windows := a.joinWindows()
	return modelStream{Stream: streams.Join(l.Stream, r.Stream, name, windows, combine),
		records: joinWithin(l.records, r.records, reach), origins: a.byKey(l.origins, r.origins)}
}

// writeOuterJoin ends a topology with a left or outer join of two streams.
func (a *application) writeOuterJoin(l, r modelStream) {
	kind := pick(a.random, left, outer)
	name := a.step(kind, " Join")
	reach, windows := a.joinWindows()
	a.byKey(l.origins, r.origins)
	o := output{topic: a.name("out"), want: joinWithin(l.records, r.records, reach)}
	for _, x := range unmatched(l.records, r.records, reach) {
		o.onClose = append(o.onClose, modelRecord{x.key, combine(x.value, absent), x.time})
	}
	// A record with the same key is in the same task. The wall clock may have limited its time.
	// These results are emitted in batches, which can double the wait; see streams.LeftJoin.
	o.isClosed = func(result modelRecord, now int64) bool {
		end := result.time + 2*(reach+disorder.Milliseconds()) + lead.Milliseconds()
		all := slices.Concat(l.records, r.records)
		// A delete emits no batch, nor does a record that is behind it. With a backlog in the other
		// input, any delete can be processed first.
		for _, x := range all {
			if x.value == deleted && x.time <= now {
				end = max(end, x.time)
			}
		}
		closes := func(x modelRecord) bool { return x.key == result.key && x.time > end && x.time <= now }
		return slices.ContainsFunc(withoutDeletes(all), closes)
	}
	var joined *streams.Stream[string, int64]
	if kind == left {
		joined = streams.LeftJoin(l.Stream, r.Stream, name, windows, combineLeft)
	} else {
		joined = streams.OuterJoin(l.Stream, r.Stream, name, windows, combineOuter)
		for _, x := range unmatched(r.records, l.records, reach) {
			o.onClose = append(o.onClose, modelRecord{x.key, combine(absent, x.value), x.time})
		}
	}
	joined.To(o.topic, streams.String, streams.Decimal)
	a.outputs = append(a.outputs, o)
}

func (a *application) joinWindows() (reach int64, windows streams.JoinWindows) {
	reach = pick[int64](a.random, 10, 60)
	return reach, streams.JoinWindows{Before: millis(reach), After: millis(reach), Grace: disorder}
}

func millis(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// group groups a stream by its key or by a new one, and returns the stream as it is aggregated.
func (a *application) group(s modelStream) (*streams.Grouped[string, int64], modelStream) {
	if oneIn(a.random, 2) {
		return s.GroupByKey(), s
	}
	key := a.keys.ofValue
	s = a.rekeying(s)
	grouped := streams.GroupBy(s.Stream, a.step("GroupBy"), key, streams.String, streams.Decimal)
	return grouped, s.with(nil, rekey(s.records, only(key)))
}

// writeWindows counts or sums a stream in windows.
func (a *application) writeWindows(s modelStream) {
	grouped, s := a.group(s)
	size := pick[int64](a.random, 20, 100, 3000)
	windows := pick(a.random, []struct {
		kind string
		streams.Windows
		batch windowing
	}{
		{"tumbling", streams.TumblingWindows(millis(size)), hopping(size, size)},
		{"hopping", streams.HoppingWindows(millis(size), millis(size/2)), hopping(size, size/2)},
		{"sliding", streams.SlidingWindows(millis(size)), sliding(size)},
		{"session", streams.SessionWindows(millis(size)), sessions(size)},
	}...)
	name := a.step(windows.kind, " windows")
	windowed := streams.WindowedBy(grouped, windows.Grace(disorder))
	records := inWindows(s.records, windows.batch)
	o := output{topic: a.name("out"), isTable: true}
	var results *streams.Table[streams.Windowed[string], int64]
	if oneIn(a.random, 2) {
		results = windowed.Count(name)
		o.want = fold(records, count).records()
	} else {
		results = windowed.Reduce(name, sum)
		o.want = fold(records, sum).records()
	}
	results.ToStream().To(o.topic, windowKeys{}, streams.Decimal)
	a.outputs = append(a.outputs, o)
}

// windowKeys is the codec that writes the keys of windows as the batch computation does.
type windowKeys struct{}

func (windowKeys) Append(dst []byte, w streams.Windowed[string]) ([]byte, error) {
	return append(dst, windowKey(w.Key, w.Start.UnixMilli())...), nil
}

func (windowKeys) Decode([]byte) (streams.Windowed[string], error) {
	return streams.Windowed[string]{}, errors.ErrUnsupported
}
