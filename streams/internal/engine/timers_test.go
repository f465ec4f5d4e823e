package engine_test

import (
	"strconv"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/engine"
)

// watchdog reports the last value of a key that has been silent for an hour. The records first pass
// through the given number of repartition topics.
func watchdog(hops int) *streams.Topology {
	type context = *streams.Context[string, string, string]
	t := streams.NewTopology("app")
	in := from(t, "lines")
	for hop := range hops {
		in = in.Repartition("hop"+strconv.Itoa(hop), 0)
	}
	last := streams.NewStore(t, "last", streams.String, streams.String)
	streams.Process(in, "watchdog", streams.Processor[string, string, string, string]{
		Stores: []streams.AnyStore{last},
		OnRecord: func(c context, r streams.Record[string, string]) error {
			last.Put(c, r.Key, r.Value)
			c.SetTimer(streams.Timer[string]{Key: r.Key, Time: c.Now().Add(time.Hour), WallClock: true})
			return nil
		},
		OnTimer: func(c context, timer streams.Timer[string]) error {
			value, _ := last.Get(c, timer.Key)
			c.Emit(timer.Key, value)
			return nil
		},
	}).To("alarms", streams.String, streams.String)
	return t
}

func timersAfterDowntime(hops int) func(*fixture) {
	return func(f *fixture) {
		f.produce("lines", "silent", "1")
		f.produce("lines", "alive", "1")
		records := int64(hops + 1)
		first := f.start(watchdog(hops), streams.Config{})
		f.await("the input", func() bool { return first.Metrics().Processed == 2*records })
		first.stop()

		f.produce("lines", "alive", "2")
		s := steppedEngine{skew: 2 * time.Hour}
		s.start(f, watchdog(hops))
		expectAlarms := func(n int64) {
			s.until("an alarm", func(v *engine.View) bool {
				return v.Produced >= int64(hops)+n && v.Processed == records
			})
		}
		expectAlarms(1)
		s.skew += 2 * time.Hour
		expectAlarms(2)
		for _, r := range f.read("alarms", 2) {
			if string(r.Key) == "alive" && string(r.Value) != "2" {
				f.Error("a timer fired before the backlog was read")
			}
		}
	}
}

func TestTimersWaitForBacklog(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"input": timersAfterDowntime(0), "upstream": timersAfterDowntime(2),
	})
}
