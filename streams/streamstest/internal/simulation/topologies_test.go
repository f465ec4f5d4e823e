package simulation_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

type (
	record  = streams.Record[string, int64]
	stream  = *streams.Stream[string, int64]
	table   = *streams.Table[string, int64]
	context = *streams.Context[string, string, int64]
)

const ms = time.Millisecond

// family is a simulation of related operators.
type family struct {
	name string
	streamstest.Simulation
	reaches []string // the events that a long campaign must reach in this family
}

func families() []family {
	all := []family{
		{"wordcount", streamstest.Simulation{Topology: wordCount, Input: lines, Check: checkCounts}, nil},
		newFamily("tables", tables, "a", "b"),
		newFamily("foreign-key", foreignKey, "a", "b"),
		newFamily("lookups", lookups, "a", "b", "c"),
		newFamily("windows", windows(func(w streams.Windows) streams.Windows { return w }), "a"),
		newFamily("closed-windows", windows(streams.Windows.EmitOnClose), "a"),
		newFamily("stream-joins", streamJoins, "a", "b"),
		newFamily("timers", timers, "a"),
	}
	skip, deadLetters := newFamily("skip", failing, "a"), newFamily("dead-letter", failing, "a")
	skip.OnError.Skip, deadLetters.OnError.DeadLetterTopic = true, "dead"
	retries, routes := newFamily("retries", flaky, "a"), newFamily("routes", routing, "a")
	retries.OnError = streams.ErrorPolicy{DeadLetterTopic: "dead", RetryFor: 100 * ms}
	routes.Check = checkRoutes
	starts := newFamily("start-positions", startPositions, "a", "b")
	rejected := newFamily("rejected-output", padding, "a")
	rejected.OnError = streams.ErrorPolicy{DeadLetterTopic: "dead", RejectedOutput: true}
	return slices.Concat(all, []family{skip, deadLetters, retries, routes, starts, rejected},
		upgrades(), incidents())
}

func newFamily(name string, build func(*streams.Topology), topics ...string) family {
	return family{name, streamstest.Simulation{
		Topology: func() *streams.Topology {
			t := streams.NewTopology(name)
			t.PreferOrder() // loops are part of the campaign
			build(t)
			return t
		},
		Input:     func(run *streamstest.Run) { numbers(run, topics) },
		AllowLate: true, // a single seed may have mostly late records
		Idle:      500 * ms,
	}, nil}
}

func numbers(run *streamstest.Run, topics []string) {
	for i := range int64(200) {
		number(run, i, topics[run.Rand.IntN(len(topics))])
	}
}

// number generates input with null keys, tombstones, headers, and out-of-order and late records.
func number(run *streamstest.Run, i int64, topic string) {
	random := run.Rand
	r := record{Key: bucket(random.Int64N(8), 8), Value: random.Int64N(100),
		NullKey: random.IntN(30) == 0, NullValue: random.IntN(8) == 0,
		Time: time.UnixMilli(2000 + 20*i - random.Int64N(30<<random.IntN(6)))}
	if i%10 == 0 {
		r.Headers = []streams.Header{{Key: "index", Value: fmt.Append(nil, i)}}
	}
	streamstest.Produce(run, topic, streams.String, streams.Decimal, r)
}

func bucket(n, buckets int64) string { return fmt.Sprint("k", n%buckets) }
func sum(a, b int64) int64           { return a + b }
func pair(a, b int64) int64          { return 1000*a + b }
func left(a int64, b *int64) int64   { return outer(&a, b) }
func to(s stream, topic string)      { s.To(topic, streams.String, streams.Decimal) }

func outer(a, b *int64) int64 {
	missing := new(int64(999))
	return pair(*cmp.Or(a, missing), *cmp.Or(b, missing))
}

func from(t *streams.Topology, topic string) stream {
	return streams.From(t, topic, streams.String, streams.Decimal)
}

func fromTable(t *streams.Topology, topic string, options ...streams.StoreOption) table {
	return streams.FromTable(t, topic, topic, streams.String, streams.Decimal, options...)
}

func wordCount() *streams.Topology {
	t := streams.NewTopology("wordcount")
	counting(fromLines, "counts")(t)
	return t
}

func fromLines(t *streams.Topology) lineStream {
	return streams.From(t, "lines", streams.String, streams.String)
}

func groupWords(lines lineStream) *streams.Grouped[string, string] {
	return streams.GroupBy(streams.FlatMapValues(lines, strings.Fields), "words",
		func(_, word string) string { return word }, streams.String, streams.String)
}

func counting(source func(*streams.Topology) lineStream, store string) part {
	return func(t *streams.Topology) { to(groupWords(source(t)).Count(store).ToStream(), "counts") }
}

func lines(run *streamstest.Run) {
	for range 200 {
		line(run)
	}
}

func line(run *streamstest.Run) {
	text := bucket(run.Rand.Int64(), 5) + " " + bucket(run.Rand.Int64(), 50)
	streamstest.Produce(run, "lines", streams.String, streams.String,
		streams.Record[string, string]{NullKey: true, Value: text})
}

func checkCounts(run *streamstest.Run) error {
	got, want := map[string]int64{}, map[string]int64{}
	for _, r := range streamstest.Consume(run, "lines", streams.String, streams.String) {
		for word := range strings.FieldsSeq(r.Value) {
			want[word]++
		}
	}
	for _, r := range streamstest.Consume(run, "counts", streams.String, streams.Decimal) {
		if got[r.Key]++; r.Value != got[r.Key] {
			return fmt.Errorf("update %d of %q is %d", got[r.Key], r.Key, r.Value)
		}
	}
	if len(got) == 0 || !maps.Equal(got, want) {
		return fmt.Errorf("the counts are %v, want %v", got, want)
	}
	return nil
}

func tables(t *streams.Topology) {
	a := fromTable(t, "a").Filter(func(_ string, v int64) bool { return v%9 != 0 })
	joined := streams.OuterJoinTables(a, fromTable(t, "b"), outer).WithCodec(streams.Decimal)
	groups := streams.GroupTableBy(joined.Coalesce(), "groups",
		func(_ string, v int64) (string, int64) { return bucket(v, 3), v },
		streams.String, streams.Decimal)
	sums := groups.Reduce("sums", sum, func(a, b int64) int64 { return a - b })
	to(sums.Coalesce().ToStream(), "out")
}

func foreignKey(t *streams.Topology) {
	reference := func(_ string, v int64) (string, bool) { return bucket(v, 8), v%11 != 0 }
	to(streams.LeftJoinForeignKey(fromTable(t, "a"), fromTable(t, "b"), "join", reference, left,
		streams.Decimal).ToStream(), "out")
}

func lookups(t *streams.Topology) {
	even, odd := from(t, "a").Branch(func(_ string, v int64) bool { return v%2 == 0 })
	global := streams.FromGlobalTable(t, "c", "c", streams.String, streams.Decimal)
	even = streams.LeftJoinTable(even, fromTable(t, "b", streams.TTL(400*ms)), "join", left)
	odd = streams.LeftJoinGlobal(odd, global, func(_ string, v int64) string { return bucket(v, 7) },
		left)
	merged := even.Merge(odd).WithCodecs(streams.String, streams.Decimal).Repartition("merged", 2)
	to(merged.GroupByKey().Reduce("sums", sum, streams.TTL(300*ms)).ToStream(), "out")
}

func windows(emit func(streams.Windows) streams.Windows) func(*streams.Topology) {
	return func(t *streams.Topology) {
		t.AdvanceWhenIdle(150 * ms)
		grouped := from(t, "a").GroupByKey()
		for i, w := range []streams.Windows{streams.TumblingWindows(300 * ms),
			streams.HoppingWindows(300*ms, 100*ms), streams.SlidingWindows(200 * ms),
			streams.SessionWindows(150 * ms)} {
			sums := streams.WindowedBy(grouped, emit(w.Grace(100*ms))).Reduce(fmt.Sprint("w", i), sum)
			sums.ToStream().To("out", streams.SessionWindowed(streams.String), streams.Decimal)
		}
	}
}

func streamJoins(t *streams.Topology) {
	t.AdvanceWhenIdle(150 * ms)
	b := streams.SelectKey(from(t, "b"), func(_ string, v int64) string { return bucket(v, 8) })
	within := streams.JoinWindows{Before: 200 * ms, After: 100 * ms, Grace: 300 * ms}
	to(streams.OuterJoin(from(t, "a"), b, "join", within, outer), "out")
}

func timers(t *streams.Topology) { to(batches(t, from(t, "a")), "out") }

// batches sums each key's values until an event-time or wall-clock timer fires.
func batches(t *streams.Topology, in stream) stream {
	sums := streams.NewStore(t, "pending", streams.String, streams.Decimal)
	return streams.Process(in, "batches", streams.Processor[string, int64, string, int64]{
		Stores: []streams.AnyStore{sums}, KeepsKey: true,
		OnRecord: func(c context, r record) error {
			total, _ := sums.Get(c, r.Key)
			sums.Put(c, r.Key, total+r.Value)
			switch r.Value % 4 {
			case 0:
				c.SetTimer(streams.Timer[string]{Key: r.Key, Name: "event", Time: r.Time.Add(200 * ms)})
			case 1:
				c.SetTimer(streams.Timer[string]{Key: r.Key, Name: "wall", WallClock: true,
					Time: c.Now().Add(300 * ms)})
			case 2:
				c.CancelTimer(r.Key, "event")
			}
			c.Emit(r.Key, c.StreamTime().UnixMilli())
			return nil
		},
		OnTimer: func(c context, timer streams.Timer[string]) error {
			total, _ := sums.Get(c, timer.Key)
			sums.Delete(c, timer.Key)
			c.Emit(timer.Key, total)
			return nil
		},
	})
}

// faultyCodec fails to decode values that contain the digit 7.
type faultyCodec struct{ streams.Codec[int64] }

func (p faultyCodec) Decode(data []byte) (int64, error) {
	return p.Codec.Decode(bytes.ReplaceAll(data, []byte("7"), []byte("?")))
}

// failing builds a topology that fails in a codec, and downstream of records, timers, closed
// windows and flushes.
func failing(t *streams.Topology) {
	fail := func(v int64) (int64, error) {
		if v%7 == 3 {
			return 0, errors.New("unlucky")
		}
		return v / (v % 13), nil // panics for a multiple of 13
	}
	in := batches(t, streams.From(t, "a", streams.String, faultyCodec{streams.Decimal}))
	grouped := in.WithCodecs(streams.String, streams.Decimal).GroupByKey()
	closed := streams.WindowedBy(grouped, streams.TumblingWindows(200*ms).Grace(0).EmitOnClose())
	streams.TryMapValues(closed.Reduce("windows", sum).ToStream(), fail).
		To("out", streams.SessionWindowed(streams.String), streams.Decimal)
	to(streams.TryMapValues(grouped.Reduce("sums", sum).Coalesce().ToStream(), fail), "out")
	to(streams.TryMapValues(in, fail), "out")
}

// flaky has transient errors downstream of records, timers and flushes. Most pass with the second
// attempt, and the others are abandoned.
func flaky(t *streams.Topology) {
	attempts := map[int64]int{}
	call := func(v int64) (int64, error) {
		if attempts[v]++; v%41 == 7 || v%19 == 3 && attempts[v]%2 == 1 {
			return 0, streams.Transient(errors.New("unavailable"))
		}
		return v, nil
	}
	in := batches(t, streams.TryMapValues(from(t, "a"), call))
	grouped := streams.TryMapValues(in, call).WithCodecs(streams.String, streams.Decimal).GroupByKey()
	to(streams.TryMapValues(grouped.Reduce("sums", sum).Coalesce().ToStream(), call), "out")
}

func routeOf(v int64) string { return fmt.Sprint("route-", v%3) }

// routing writes to topics that the instances create, and chooses the partitions itself.
func routing(t *streams.Topology) {
	nullable := streams.Nullable(streams.Decimal)
	orZero := func(v *int64) int64 { return *cmp.Or(v, new(int64)) }
	streams.From(t, "a", streams.String, nullable).ToWith(streams.Destination[string, *int64]{
		TopicFor:  func(r streams.Record[string, *int64]) string { return routeOf(orZero(r.Value)) },
		Partition: func(_ string, v *int64, count int32) int32 { return int32(orZero(v)) % count },
	}, streams.String, nullable)
}

func checkRoutes(run *streamstest.Run) error {
	missing := len(streamstest.Consume(run, "a", streams.String, streams.Decimal))
	for v := range int64(4) {
		topic := fmt.Sprint("route-", v) // the last one is never chosen
		for _, r := range streamstest.Consume(run, topic, streams.String, streams.Decimal) {
			if missing--; routeOf(r.Value) != topic {
				return fmt.Errorf("%d is in topic %s", r.Value, topic)
			}
		}
	}
	if missing != 0 {
		return fmt.Errorf("%d records are missing", missing)
	}
	return nil
}

func startPositions(t *streams.Topology) {
	t.StartAtLatest("a")
	t.StartAtTime(time.UnixMilli(2100), "b")
	to(from(t, "a").Merge(from(t, "b")), "out")
}

// padding updates a store, and then makes about one output in a hundred too large for the brokers.
func padding(t *streams.Topology) {
	in := from(t, "a")
	to(in.GroupByKey().Reduce("sums", sum).ToStream(), "out")
	streams.MapValues(in, func(v int64) []byte { return make([]byte, v/99*1_100_000) }).
		To("padded", streams.String, streams.Bytes)
}
