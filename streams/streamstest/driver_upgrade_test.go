package streamstest_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

// shop returns a version of one application.
func shop(parts ...func(*streams.Topology)) *streams.Topology {
	t := streams.NewTopology("shop")
	for _, add := range parts {
		add(t)
	}
	return t
}

func clicksOf(t *streams.Topology) clickStream {
	return streams.From(t, "clicks", streams.String, streams.String)
}

func counting(store string) func(*streams.Topology) {
	return func(t *streams.Topology) {
		clicksOf(t).GroupByKey().Count(store).ToStream().To("counts", streams.String, streams.Decimal)
	}
}

func countingPer(size time.Duration) func(*streams.Topology) {
	return func(t *streams.Topology) {
		counts := streams.WindowedBy(clicksOf(t).GroupByKey(), streams.TumblingWindows(size).Grace(0)).
			Count("n")
		streams.SelectKey(counts.ToStream(), func(w streams.Windowed[string], _ int64) string {
			return w.Key
		}).To("counts", streams.String, streams.Decimal)
	}
}

func copying(t *streams.Topology) {
	streams.From(t, "views", streams.String, streams.String).To("copy", streams.String, streams.String)
}

func expectValues[V comparable](t *testing.T, out *streamstest.OutputTopic[string, V], want ...V) {
	t.Helper()
	if got := out.ReadValues(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestUpgradeDecidesAsProductionDoes(t *testing.T) {
	rename := func(t *streams.Topology) { t.RenameStore("n", "m") }
	discard := func(t *streams.Topology) { t.DiscardStore("n", "test") }
	minutes, hours := countingPer(time.Minute), countingPer(time.Hour)
	for _, test := range []struct {
		name     string
		from, to *streams.Topology
		conflict string
		count    int64 // after one record under each version
	}{
		{"a pipeline in front", shop(counting("n")), shop(copying, counting("n")), "", 2},
		{"another name", shop(counting("n")), shop(counting("m")), `RenameStore("n", "m")`, 2},
		{"rename", shop(counting("n")), shop(counting("m"), rename), "", 2},
		{"replacement", shop(counting("n")), shop(counting("m"), discard), "", 1},
		{"another window size", shop(minutes), shop(hours), "window size 1m0s -> 1h0m0s", 2},
		{"discard", shop(minutes), shop(hours, discard), "", 1},
		{"a discard that was used", shop(minutes, discard), shop(hours, discard), "window size", 2},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := streamstest.NewDriver(t, test.from, streamstest.DriverConfig{
				Partitions: map[string]int32{"clicks": 3}, ManualCommit: true})
			in := streamstest.Input(d, "clicks", streams.String, streams.String)
			out := streamstest.Output(d, "counts", streams.String, streams.Decimal)
			in.Pipe("ann", "/")
			err := d.TryUpgrade(test.to)
			if errors.Is(err, streams.ErrIncompatible) != (test.conflict != "") ||
				err != nil && (test.conflict == "" || !strings.Contains(err.Error(), test.conflict)) {
				t.Fatalf("got %v, want the conflict %q", err, test.conflict)
			}
			d.Restart()
			in.Pipe("ann", "/")
			expectValues(t, out, 1, test.count)
		})
	}
}

func TestUpgradeReplacesADiscardedChangelog(t *testing.T) {
	d := streamstest.NewDriver(t, shop(countingPer(time.Minute)), streamstest.DriverConfig{})
	in := streamstest.Input(d, "clicks", streams.String, streams.String)
	changelog := streamstest.Output(d, "shop-n-changelog", streams.Bytes, streams.Bytes)
	in.Pipe("ann", "/")
	in.Pipe("bob", "/")
	changelog.Read()
	d.Upgrade(shop(counting("n"), func(t *streams.Topology) { t.DiscardStore("n", "no windows") }))
	in.Pipe("eve", "/")
	if got := changelog.Read(); len(got) != 1 || string(got[0].Key) != "eve" {
		t.Errorf("the changelog has %v, want eve alone", got)
	}
	if got := streamstest.ReadStore[string, int64](d, "n"); len(got) != 1 {
		t.Errorf("the store has %v, want eve alone", got)
	}
}

func TestUpgradeKeepsStreamTimeAndTimers(t *testing.T) {
	type context = *streams.Context[string, string, int64]
	reminding := func(t *streams.Topology) {
		streams.Process(clicksOf(t), "remind", streams.Processor[string, string, string, int64]{
			OnRecord: func(c context, r streams.Record[string, string]) error {
				c.SetTimer(streams.Timer[string]{Key: r.Key, Time: c.Now().Add(time.Hour), WallClock: true})
				return nil
			},
			OnTimer: func(c context, timer streams.Timer[string]) error {
				c.Emit(timer.Key, c.StreamTime().UnixMilli())
				return nil
			},
		}).To("counts", streams.String, streams.Decimal)
	}
	d := streamstest.NewDriver(t, shop(reminding), streamstest.DriverConfig{})
	in := streamstest.Input(d, "clicks", streams.String, streams.String)
	in.PipeAt("ann", "/", time.UnixMilli(7))
	d.Upgrade(shop(copying, reminding))
	d.AdvanceWallClock(time.Hour)
	expectValues(t, streamstest.Output(d, "counts", streams.String, streams.Decimal), 7)
	if got := d.Counters().Processed; got != 1 {
		t.Errorf("%d records were processed, want 1", got)
	}
}

func TestUpgradeReadsANewInputFromItsStartPosition(t *testing.T) {
	for want, start := range map[string]func(*streams.Topology){
		"1 2 3 4 5": func(*streams.Topology) {},
		"2 3 4 5":   func(t *streams.Topology) { t.StartAtTime(time.UnixMilli(2)) },
		"4 5":       func(t *streams.Topology) { t.StartAtLatest() },
	} {
		d := streamstest.NewDriver(t, shop(counting("n")), streamstest.DriverConfig{})
		d.CreateTopic("views", 2)
		views := streamstest.Input(d, "views", streams.String, streams.String)
		view := func(i int64) { views.PipeAt(fmt.Sprint("k", i), fmt.Sprint(i), time.UnixMilli(i)) }
		view(1)
		view(2)
		view(3)
		d.Upgrade(shop(counting("n"), copying, start))
		view(4)
		d.Upgrade(shop(counting("n"))) // a start position does not apply when the input returns
		view(5)
		d.Upgrade(shop(counting("n"), copying, start))
		expectValues(t, streamstest.Output(d, "copy", streams.String, streams.String),
			strings.Fields(want)...)
	}
}

func TestDriverFollowsPatternsAndRoutes(t *testing.T) {
	topology := shop(func(t *streams.Topology) {
		clicksOf(t).ToWith(streams.Destination[string, string]{
			TopicFor: func(r streams.Record[string, string]) string { return r.Value },
		}, streams.String, streams.String)
		streams.FromPattern(t, "site-.*", streams.String, streams.String).GroupByKey().Count("n").
			ToStream().To("counts", streams.String, streams.Decimal)
	})
	for _, partitions := range []map[string]int32{nil, {"site-a": 3, "other": 2}} {
		d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{Partitions: partitions})
		other := streamstest.Output(d, "other", streams.String, streams.String)
		expectValues(t, other)
		streamstest.Input(d, "site-a", streams.String, streams.String).Pipe("ann", "/")
		streamstest.Input(d, "site-b", streams.String, streams.String).Pipe("ann", "/")
		streamstest.Input(d, "clicks", streams.String, streams.String).Pipe("ann", "other")
		expectValues(t, streamstest.Output(d, "counts", streams.String, streams.Decimal), 1, 2)
		expectValues(t, other, "other")
	}
}

func TestARemovalCanBeDeployedAgainAfterARollback(t *testing.T) {
	first := shop(counting("n"), copying)
	second := shop(copying, func(t *streams.Topology) { t.DiscardStore("n", "unused") })
	d := streamstest.NewDriver(t, first, streamstest.DriverConfig{})
	in := streamstest.Input(d, "clicks", streams.String, streams.String)
	for range 2 {
		in.Pipe("ann", "/")
		d.Upgrade(second)
		d.Upgrade(first)
	}
	expectValues(t, streamstest.Output(d, "counts", streams.String, streams.Decimal), 1, 1)
}
