package streams_test

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func ExampleWindowedStream_Late() {
	t := streams.NewTopology("traffic")
	views := streams.From(t, "views", streams.String, streams.String).GroupByKey()
	windowed := streams.WindowedBy(views, streams.TumblingWindows(10*time.Minute).Grace(0))
	windowed.Count("counts")
	windowed.Late("counts").To("late-views", streams.String, streams.String)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	in := streamstest.Input(d, "views", streams.String, streams.String)
	in.PipeAt("/home", "ada", afterNoon(1))
	in.PipeAt("/home", "bob", afterNoon(11))
	in.PipeAt("/home", "eve", afterNoon(9))
	for _, r := range streamstest.Output(d, "late-views", streams.String, streams.String).Read() {
		fmt.Println(r.Key, r.Value, r.Time.Format("15:04"))
	}
	// Output: /home eve 12:09
}

func TestLateRecordsOfEachKindOfWindow(t *testing.T) {
	for name, test := range map[string]struct {
		windows streams.Windows
		minutes []int // after a record at minute 60
		late    []int
	}{
		"tumbling": {streams.TumblingWindows(20 * time.Minute).Grace(0), []int{59, 60}, []int{59}},
		"final": {streams.TumblingWindows(20 * time.Minute).Grace(time.Minute).EmitOnClose(),
			[]int{39, 40}, []int{39}},
		"hopping": { // 25 misses both of its windows, 45 misses one, and 50 none
			streams.HoppingWindows(20*time.Minute, 10*time.Minute).Grace(10 * time.Minute),
			[]int{25, 45, 50}, []int{25, 45}},
		"sliding": {streams.SlidingWindows(20 * time.Minute).Grace(10 * time.Minute),
			[]int{0, 45, 55}, []int{0, 45}},
		"session": {streams.SessionWindows(20 * time.Minute).Grace(0), []int{25, 40, 25}, []int{25}},
		"calendar": {streams.DailyWindows(time.UTC).Grace(0).DayStart(13 * time.Hour),
			[]int{59, 60}, []int{59}},
	} {
		topology := streams.NewTopology(name)
		source := streams.From(topology, "in", streams.String, streams.Decimal)
		rekeyed := streams.SelectKey(source, func(k string, _ int64) string { return k + "!" })
		windowed := streams.WindowedBy(rekeyed.GroupByKey(), test.windows)
		windowed.Count("n")
		windowed.Late("n").To("late", streams.String, streams.Decimal)
		d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{})
		record := func(key string, minute int) streams.Record[string, int64] {
			return streams.Record[string, int64]{Key: key, Value: int64(minute), Time: afterNoon(minute),
				Headers: []streams.Header{{Key: "trace", Value: []byte("1")}}}
		}
		for _, minute := range append([]int{60}, test.minutes...) {
			streamstest.Input(d, "in", streams.String, streams.Decimal).PipeRecord(record("k", minute))
			d.Restart()
		}
		var want []streams.Record[string, int64]
		for _, minute := range test.late {
			want = append(want, record("k!", minute))
		}
		got := streamstest.Output(d, "late", streams.String, streams.Decimal).Read()
		if !reflect.DeepEqual(got, want) || d.Counters().Late != int64(len(want)) {
			t.Errorf("%s: got %v and %+v, want %v", name, got, d.Counters(), want)
		}
	}
}

func TestLateRecordIsRolledBackWithItsStep(t *testing.T) {
	topology := streams.NewTopology("app")
	in := streams.From(topology, "in", streams.String, streams.String).GroupByKey()
	windowed := streams.WindowedBy(in, streams.HoppingWindows(20*time.Minute, 10*time.Minute).Grace(0))
	key := streams.TimeWindowed(streams.String, 20*time.Minute)
	windowed.Reduce("texts", func(a, b string) string { return a + b }).
		ToStream().To("texts", key, streams.String)
	windowed.Count("n")
	late := windowed.Late("texts")
	late.To("late", streams.String, streams.String)
	streams.TryMapValues(late, func(v string) (string, error) {
		if v == "b" {
			return "", errors.New("rejected")
		}
		return v, nil
	})
	config := streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}}
	d := streamstest.NewDriver(t, topology, config)
	for i, minute := range []int{20, 15, 15} {
		streamstest.Input(d, "in", streams.String, streams.String).
			PipeAt("k", "abc"[i:i+1], afterNoon(minute))
	}
	got := fmt.Sprint(streamstest.Output(d, "texts", key, streams.String).ReadValues(),
		streamstest.Output(d, "late", streams.String, streams.String).ReadValues())
	if want := "[a a ac] [c]"; got != want {
		t.Errorf("results and late records are %s, want %s", got, want)
	}
}

type windowedTexts = *streams.WindowedStream[string, string]

// hourly returns a topology that passes the windows of the merged topics to aggregate.
func hourly(
	codec streams.Codec[string], topics []string, aggregate func(windowedTexts),
) *streams.Topology {
	t := streams.NewTopology("app")
	in := streams.From(t, topics[0], streams.String, codec)
	for _, topic := range topics[1:] {
		in = in.Merge(streams.From(t, topic, streams.String, codec))
	}
	aggregate(streams.WindowedBy(in.GroupByKey(), streams.TumblingWindows(time.Hour).Grace(0)))
	return t
}

func TestAddingLateContinuesTheStore(t *testing.T) {
	key := streams.TimeWindowed(streams.String, time.Hour)
	count := func(w windowedTexts) { w.Count("n").ToStream().To("counts", key, streams.Int64) }
	aggregate := func(w windowedTexts) {
		increment := func(_, _ string, n int64) int64 { return n + 1 }
		streams.AggregateWindows(w, "n", nil, increment, streams.Int64).
			ToStream().To("counts", key, streams.Int64)
	}
	for name, test := range map[string]struct {
		codec  streams.Codec[string]
		topics []string
		next   func(windowedTexts)
	}{
		"one topic":   {streams.JSON[string](), []string{"a"}, count},
		"merged text": {streams.String, []string{"a", "b"}, count},
		"merged JSON": {streams.JSON[string](), []string{"a", "b"}, aggregate},
	} {
		t.Run(name, func(t *testing.T) {
			d := streamstest.NewDriver(t, hourly(test.codec, test.topics, count), streamstest.DriverConfig{})
			in := streamstest.Input(d, "a", streams.String, test.codec)
			in.PipeAt("k", "first", afterNoon(60))
			in.PipeAt("k", "dropped", afterNoon(0))
			d.Upgrade(hourly(test.codec, test.topics, func(w windowedTexts) {
				test.next(w)
				w.Late("n").To("late", streams.String, streams.String)
			}))
			in.PipeAt("k", "kept", afterNoon(0))
			in.PipeAt("k", "second", afterNoon(61))
			got := fmt.Sprint(streamstest.Output(d, "counts", key, streams.Int64).ReadValues(),
				streamstest.Output(d, "late", streams.String, streams.String).ReadValues())
			if want := "[1 2] [kept]"; got != want {
				t.Errorf("counts and late records are %s, want %s", got, want)
			}
		})
	}
}

func TestLateMistakes(t *testing.T) {
	for want, store := range map[string]string{
		`no aggregation "m"`: "m", "count with AggregateWindows": "n",
	} {
		topology := hourly(streams.JSON[string](), []string{"a", "b"}, func(w windowedTexts) {
			w.Count("n")
			w.Late(store).To("late", streams.String, streams.String)
		})
		if got := fmt.Sprint(topology.Err()); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}
