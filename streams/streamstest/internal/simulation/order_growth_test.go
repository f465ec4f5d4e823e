package simulation_test

import (
	"slices"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/streams"
	"odradek/streams/streamstest"
	"odradek/streams/streamstest/internal/simulation"
)

// TestOrderGrowthCampaign checks that no record overtakes those in a partition that has just been
// added to an input.
func TestOrderGrowthCampaign(t *testing.T) {
	// The last topic of each case grows, so it must be repartitioned before it meets a store.
	names := []string{"table", "windows", "both", "chain", "aggregate", "relayed-windows"}
	all := slices.DeleteFunc(orderCases(),
		func(c orderCase) bool { return !slices.Contains(names, c.name) })
	all = append(all, orderCase{"pattern", []string{"a", "b"}, func(t *streams.Topology) stream {
		return windowSums(moved(streams.FromPattern(t, "[ab]", streams.String, streams.Decimal), "moved"))
	}, windowModel(movedKey)})
	runOrderCampaign(t, all, orderCase.produceWithGrowth)
}

// produceWithGrowth generates a backlog, then records for a new partition, and then records for an
// old one. The application may have finished the backlog by then, or not.
func (c orderCase) produceWithGrowth(run *streamstest.Run) (events []event) {
	const batch = 15
	add := func(topic, key string) {
		i := int64(len(events))
		e := event{topic, record{Key: key, Value: i, Time: time.UnixMilli(30 * i)}}
		events = append(events, e)
		streamstest.Produce(run, topic, streams.String, streams.Decimal, e.record)
	}
	for i := range 2 << run.Rand.IntN(6) {
		add(c.topics[i%len(c.topics)], bucket(run.Rand.Int64(), 8))
	}
	grown := c.topics[len(c.topics)-1]
	partitions := 2 + int32(run.Seed%3)
	simulation.Schedule(run,
		incident{Topic: grown, Partitions: partitions, Backlog: true, Followers: batch})
	for range batch {
		add(grown, keyIn(partitions-1, partitions))
	}
	key := keyIn(0, partitions)
	if len(c.topics) > 1 {
		key = bucket(run.Rand.Int64(), 5)
	}
	for range batch {
		add("a", key)
	}
	return events
}

// keyIn returns a key of a partition.
func keyIn(partition, partitions int32) string {
	for i := int64(0); ; i++ {
		if key := bucket(i, i+1); gateway.Partition([]byte(key), partitions) == partition {
			return key
		}
	}
}
