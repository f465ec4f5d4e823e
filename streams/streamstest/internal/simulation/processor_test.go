package simulation_test

import (
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

type (
	processor  = streams.Processor[string, int64, string, int64]
	punctuator = streams.Punctuator[string, string, int64]
)

// TestProcessorOrderCampaign is TestOrderCampaign for processors that read tables.
func TestProcessorOrderCampaign(t *testing.T) {
	ab := []string{"a", "b"}
	movedRows := func(t *streams.Topology) table { return moved(from(t, "b"), "rows").ToTable("rows") }
	runOrderCampaign(t, []orderCase{
		{"stream", ab, func(t *streams.Topology) stream {
			return read(streams.SelectKey(from(t, "a"), movedKey), "read", pair, fromTable(t, "b"))
		}, lookupModel(movedKey, ownKey, replaceRow)},
		{"table", ab, func(t *streams.Topology) stream {
			return read(from(t, "a"), "read", pair, movedRows(t))
		}, lookupModel(ownKey, movedKey, replaceRow)},
		{"aggregate", ab, func(t *streams.Topology) stream {
			sums := moved(from(t, "b"), "rows").GroupByKey().Reduce("sums", sum)
			return read(from(t, "a"), "read", pair, sums.Coalesce().Materialize("copy"))
		}, lookupModel(ownKey, movedKey, sum)},
		{"two-tables", []string{"a", "b", "c"}, func(t *streams.Topology) stream {
			return read(from(t, "a"), "read", pair, fromTable(t, "c"), movedRows(t))
		}, twoTablesModel},
		{"payer-and-payee", ab, func(t *streams.Topology) stream {
			rows := fromTable(t, "b")
			first := read(from(t, "a"), "first", sum, rows)
			return read(streams.SelectKey(first, movedKey), "second", pair, rows)
		}, twoLookupsModel(ownKey, replaceRow)},
	}, orderCase.produce)
}

// read folds the rows of a record's key into its value. It finds them with both Get and Range.
func read(s stream, name string, fold func(v, row int64) int64, tables ...table) stream {
	p := processor{KeepsKey: true}
	for _, rows := range tables {
		p.Stores = append(p.Stores, rows)
	}
	p.OnRecord = func(c context, r record) error {
		for _, rows := range tables {
			row, _ := rows.Get(c, r.Key)
			var scanned int64
			for _, v := range rows.Range(c, r.Key, r.Key+"\x00") {
				scanned += v
			}
			if scanned != row {
				return fmt.Errorf("Get finds %d, but Range finds %d", row, scanned)
			}
			r.Value = fold(r.Value, row)
		}
		c.Emit(r.Key, r.Value)
		return nil
	}
	return streams.Process(s, name, p)
}

func twoTablesModel(events []event) (out []int64) {
	b, c := map[string]int64{}, map[string]int64{}
	for _, e := range events {
		switch e.topic {
		case "a":
			out = append(out, pair(pair(e.Value, c[e.Key]), b[e.Key]))
		case "b":
			b[movedKey(e.Key, e.Value)] = e.Value
		case "c":
			c[e.Key] = e.Value
		}
	}
	return out
}

// TestPunctuatorCampaign checks that timers of all kinds flush each value exactly once. Odd seeds
// add punctuators in an upgrade.
func TestPunctuatorCampaign(t *testing.T) {
	suite.LongOnly(t)
	first, last := 1, 6
	if n, _ := fmt.Sscanf(os.Getenv("ODRADEK_SEED"), "%d-%d", &first, &last); n == 1 {
		last = first
	}
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Setenv("ODRADEK_SEED", fmt.Sprint(seed))
			s := newFamily("punctuators", flushing(4), "a", "c").Simulation
			if seed%2 == 1 {
				s.Upgrade = s.Topology
				s.Topology = newFamily("punctuators", flushing(1)).Topology
			}
			s.OnError = streams.ErrorPolicy{DeadLetterTopic: "dead", RetryFor: 100 * ms}
			s.Idle = 2 * time.Second
			s.Check = checkFlushed
			streamstest.Simulate(t, s)
		})
	}
}

// flushing sums each key's values until a timer, OnInit or one of the first punctuators emits them.
func flushing(punctuators int) func(*streams.Topology) {
	return func(t *streams.Topology) {
		sums := streams.NewStore(t, "pending", streams.String, streams.Decimal)
		global := streams.FromGlobalTable(t, "c", "c", streams.String, streams.Decimal)
		flush := func(c context, _ time.Time) error {
			for key, total := range sums.All(c) {
				sums.Delete(c, key)
				c.Emit(key, total)
			}
			return nil
		}
		fail := func(c context, now time.Time) error {
			return errors.Join(flush(c, now), streams.Transient(errors.New("unavailable")))
		}
		all := []punctuator{
			{Interval: 700 * ms, WallClock: true, DuringBacklog: true, Punctuate: flush},
			{Interval: 900 * ms, WallClock: true, Punctuate: flush},
			{Interval: 400 * ms, Punctuate: flush},
			{Interval: 3 * time.Second, WallClock: true, DuringBacklog: true, Punctuate: fail},
		}
		flushed := streams.Process(from(t, "a"), "batches", processor{
			Stores: []streams.AnyStore{sums, global}, Punctuators: all[:punctuators],
			OnInit: func(c context) error { return flush(c, c.Now()) },
			OnRecord: func(c context, r record) error {
				total, _ := sums.Get(c, r.Key)
				sums.Put(c, r.Key, total+r.Value)
				if row, _ := global.Get(c, r.Key); row%2 == 0 {
					c.SetTimer(streams.Timer[string]{
						Key: r.Key, Time: c.Now().Add(100 * ms), WallClock: true,
						DuringBacklog: r.Value%2 == 0,
					})
				}
				return nil
			},
			OnTimer: func(c context, timer streams.Timer[string]) error {
				total, _ := sums.Get(c, timer.Key)
				sums.Delete(c, timer.Key)
				c.Emit(timer.Key, total)
				return nil
			},
		})
		to(flushed.Repartition("flushed", 0), "out")
	}
}

func checkFlushed(run *streamstest.Run) error {
	total := func(topic string) (n int64) {
		for _, r := range streamstest.Consume(run, topic, streams.String, streams.Decimal) {
			n += r.Value
		}
		return n
	}
	if in, out := total("a"), total("out"); in != out {
		return fmt.Errorf("the input sums to %d, and the output to %d", in, out)
	}
	return nil
}
