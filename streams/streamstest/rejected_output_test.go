package streamstest_test

import (
	"fmt"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

func TestSimulateDeadLettersRejectedOutput(t *testing.T) {
	const records, tooLarge = 60, 1_100_000
	reports := streamstest.Simulate(t, streamstest.Simulation{
		Seeds:   suite.Size(1, 3),
		OnError: streams.ErrorPolicy{DeadLetterTopic: "dead", RejectedOutput: true},
		Topology: func() *streams.Topology {
			topology := streams.NewTopology("pad")
			streams.MapValues(streams.From(topology, "sizes", streams.String, streams.Decimal),
				func(size int64) string { return strings.Repeat("x", int(size)) },
			).To("padded", streams.String, streams.String)
			return topology
		},
		Input: func(run *streamstest.Run) {
			for i := range records {
				r := streams.Record[string, int64]{Key: fmt.Sprint(i), Value: 1}
				if i%20 == 10 {
					r.Value = tooLarge
				}
				streamstest.Produce(run, "sizes", streams.String, streams.Decimal, r)
			}
		},
		Check: func(run *streamstest.Run) error {
			padded := streamstest.Consume(run, "padded", streams.String, streams.String)
			dead := streamstest.Consume(run, "dead", streams.String, streams.Decimal)
			if len(padded) != records-3 || len(dead) != 3 {
				return fmt.Errorf("%d outputs and %d dead letters", len(padded), len(dead))
			}
			return nil
		},
	})
	for _, r := range reports {
		if r.DeadLettered != 3 {
			t.Errorf("seed %d reports %d dead letters, want 3", r.Seed, r.DeadLettered)
		}
	}
}
