package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/streams"
)

func TestOnlyDroppedLateRecordsCauseAWarning(t *testing.T) {
	run := func(kept bool) func(*fixture) {
		return func(f *fixture) {
			for _, age := range []time.Duration{0, time.Hour} {
				r := &kgo.Record{Topic: "lines", Key: []byte("k"), Value: []byte("v")}
				r.Timestamp = time.Now().Add(-age)
				suite.NoError(f, f.client.ProduceSync(f.Context(), r).FirstErr())
			}
			t := streams.NewTopology("app")
			minutes := streams.TumblingWindows(time.Minute).Grace(0)
			w := streams.WindowedBy(from(t, "lines").GroupByKey(), minutes)
			w.Count("n")
			if kept {
				w.Late("n").To("out", streams.String, streams.String)
			}
			in := f.start(t, streams.Config{})
			f.await("the late record", func() bool { return in.Metrics().Late == 1 })
			in.stop()
			if warned := strings.Contains(in.log.String(), "dropped late records"); warned == kept {
				f.Errorf("the log has the warning: %v", warned)
			}
		}
	}
	scenarios(t, map[string]func(*fixture){"dropped": run(false), "kept": run(true)})
}

func TestNewWindowsNeedAGrace(t *testing.T) {
	f := newFixture(t)
	counting := func(w streams.Windows) *streams.Topology {
		t := streams.NewTopology("app")
		streams.WindowedBy(from(t, "lines").GroupByKey(), w).Count("n")
		return t
	}
	minutes := streams.TumblingWindows(time.Minute)
	f.start(counting(minutes), streams.Config{}).expectError("call Windows.Grace")
	for _, w := range []streams.Windows{minutes.Grace(0), minutes} {
		f.produce("lines", "k", "v")
		in := f.start(counting(w), streams.Config{})
		f.await("the record", func() bool { return in.Metrics().Processed > 0 })
		in.stop()
	}
}

func TestEarlyRecordInABacklogMakesNoneLate(t *testing.T) {
	f := newFixture(t)
	const minutes = 30
	now := time.Now()
	client := f.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	send := func(partition int32, value string, at time.Time) {
		r := &kgo.Record{Topic: "lines", Partition: partition, Value: []byte(value), Timestamp: at}
		suite.NoError(t, client.ProduceSync(t.Context(), r).FirstErr())
	}
	send(0, "k", now.Add(10*time.Minute))
	for i := range minutes {
		for partition := range int32(2) {
			send(partition, "k", now.Add(time.Duration(i-minutes)*time.Minute))
		}
	}
	topology := streams.NewTopology("app")
	byValue := func(_, value string) string { return value }
	grouped := streams.GroupBy(from(topology, "lines"), "g", byValue, streams.String, streams.String)
	streams.WindowedBy(grouped, streams.TumblingWindows(time.Minute).Grace(0)).Count("n")
	in := f.start(topology, streams.Config{})
	f.await("the records", func() bool { return in.Metrics().Processed == 2*(1+2*minutes) })
	if late := in.Metrics().Late; late > 0 {
		t.Errorf("%d records were late", late)
	}
}
