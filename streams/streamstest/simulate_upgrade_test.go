package streamstest_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

func simulateUpgrade(from, to func(*streams.Topology)) streamstest.Simulation {
	s := simulateClicks(countInStore)
	s.Topology = func() *streams.Topology { return shop(from) }
	s.Upgrade = func() *streams.Topology { return shop(to) }
	s.Seeds = 2
	return s
}

func TestSimulateChoosesHowToDeploy(t *testing.T) {
	suite.LongOnly(t)
	minutes := countingPer(time.Minute)
	for event, upgrade := range map[string]func(*streams.Topology){
		"deploy.rolling": func(t *streams.Topology) {
			copying(t)
			minutes(t)
		},
		"deploy.stop-all": func(t *streams.Topology) {
			countingPer(time.Hour)(t)
			t.DiscardStore("n", "hours")
		},
	} {
		for _, report := range streamstest.Simulate(t, simulateUpgrade(minutes, upgrade)) {
			if report.Events[event] != 1 || report.Processed != 100 {
				t.Errorf("got %+v, want %s and 100 processed records", report, event)
			}
		}
	}
}

func TestSimulateReportsAnIncompatibleUpgrade(t *testing.T) {
	expectPrinted(t, simulateUpgrade(counting("n"), counting("m")),
		"S-Change", `RenameStore("n", "m")`, "Follow one of the choices", "ODRADEK_SEED=1 ")

	s := simulateUpgrade(counting("n"), counting("n"))
	s.Upgrade = countdown
	expectPrinted(t, s, "keep the application ID")
}

func TestSimulateCatchesStateInAClosureOfTheUpgrade(t *testing.T) {
	suite.LongOnly(t)
	numbering := func(step int64) func(*streams.Topology) {
		return func(t *streams.Topology) {
			var n int64
			streams.MapValues(clicksOf(t), func(string) int64 { n += step; return n }).
				To("counts", streams.String, streams.Decimal)
		}
	}
	s := simulateUpgrade(numbering(0), numbering(1))
	s.Seeds = 10
	expectPrinted(t, s, "S-Output", "upgraded", "plain variable")
}

func TestSimulateCountsCommittedRecordsOnce(t *testing.T) {
	s := streamstest.Simulation{
		Seeds: suite.Size(1, 2), Partitions: map[string]int32{"clicks": 1},
		Topology: func() *streams.Topology { return shop(countingPer(time.Second)) },
		Input: func(run *streamstest.Run) {
			for i := range int64(100) {
				r := streams.Record[string, string]{Key: "ann", Time: time.Unix(10+i, 0), NullKey: i%25 == 1}
				if i%10 == 9 {
					r.Time = time.Unix(1, 0)
				}
				streamstest.Produce(run, "clicks", streams.String, streams.String, r)
			}
		},
	}
	for _, r := range streamstest.Simulate(t, s) {
		if r.Processed != 100 || r.Late != 10 || r.Dropped != 4 {
			t.Errorf("got %+v, want 100 processed, 10 late and 4 dropped records", r)
		}
	}
}

func TestSimulateCountsExpiredWritesAndFailures(t *testing.T) {
	suite.LongOnly(t)
	summing := func(t *streams.Topology) {
		streams.TryMapValues(clicksOf(t), strconv.Atoi).WithCodecs(streams.String, streams.JSON[int]()).
			GroupByKey().Count("n", streams.TTL(time.Second))
	}
	input := func(run *streamstest.Run) {
		for i := range int64(100) {
			r := streams.Record[string, string]{Key: fmt.Sprint(i), Value: "1", Time: time.Unix(10+i, 0)}
			if i%10 == 9 {
				r.Time = time.Unix(1, 0)
			} else if i%25 == 1 {
				r.Value = "bad"
			}
			streamstest.Produce(run, "clicks", streams.String, streams.String, r)
		}
	}
	for want, policy := range map[[3]int64]streams.ErrorPolicy{
		{10, 4, 0}: {Skip: true},
		{10, 0, 4}: {DeadLetterTopic: "dead"},
	} {
		for _, r := range streamstest.Simulate(t, streamstest.Simulation{
			Seeds: 1, Partitions: map[string]int32{"clicks": 1}, OnError: policy, Input: input,
			Topology: func() *streams.Topology { return shop(summing) },
		}) {
			if got := [3]int64{r.Expired, r.Skipped, r.DeadLettered}; got != want {
				t.Errorf("%v records were expired, skipped and dead-lettered, want %v", got, want)
			}
		}
	}
}

func TestSimulateReadsTheTopicsOfAPattern(t *testing.T) {
	suite.LongOnly(t)
	s := streamstest.Simulation{
		Seeds: 2, Partitions: map[string]int32{"test-0": 4},
		Topology: func() *streams.Topology {
			return shop(func(t *streams.Topology) {
				// The pattern also matches the name of the testbed's own topic.
				streams.FromPattern(t, "test.*", streams.String, streams.String).GroupByKey().Count("n")
			})
		},
		Input: func(run *streamstest.Run) {
			for i := range 60 {
				streamstest.Produce(run, fmt.Sprint("test-", i%3), streams.String, streams.String,
					streams.Record[string, string]{Key: fmt.Sprint(i % 7), Value: "/"})
			}
		},
	}
	for _, r := range streamstest.Simulate(t, s) {
		if r.Processed != 2*60 { // each record passes through a repartition topic
			t.Errorf("got %+v, want 120 processed records", r)
		}
	}
}
