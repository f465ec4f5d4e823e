package main

import (
	"fmt"
	"testing"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func TestCounts(t *testing.T) {
	d := streamstest.NewDriver(t, topology(), streamstest.DriverConfig{})
	streamstest.Input(d, "lines", streams.String, streams.String).Pipe("", "to be or not to be")
	counts := streamstest.Output(d, "counts", streams.String, streams.Decimal).ReadValues()
	if got := fmt.Sprint(counts); got != "[1 1 1 1 2 2]" {
		t.Errorf("counts = %s", got)
	}
}

func TestUnderFaults(t *testing.T) {
	streamstest.Simulate(t, streamstest.Simulation{
		Topology: topology,
		Seeds:    3,
		Input: func(run *streamstest.Run) {
			for range 200 {
				line := streams.Record[string, string]{
					NullKey: true, Value: fmt.Sprint("word", run.Rand.IntN(20), " again"),
				}
				streamstest.Produce(run, "lines", streams.String, streams.String, line)
			}
		},
	})
}
