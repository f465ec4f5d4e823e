package simulation_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/sim/testbed"
	"odradek/streams"
	"odradek/streams/internal/watermark"
)

// A restore keeps the position of each writer's lane, so that no record is processed twice.
func TestRestoreKeepsLanes(t *testing.T) {
	for seed := range suite.Size(1, 6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			d := disaster{gate: &gate{}, mayStop: true, repairable: true, accept: true}
			runRestore(t, d, uint64(seed+1))
		})
	}
}

// gate is a codec that makes a task wait at one entry.
type gate struct{ closedAt string }

func (*gate) Append(dst []byte, entry string) ([]byte, error) { return append(dst, entry...), nil }

func (g *gate) Decode(data []byte) (string, error) {
	if string(data) == g.closedAt {
		return "", streams.Transient(errors.New("the gate is closed"))
	}
	return string(data), nil
}

// reorder stops the application when it has processed a part of each of two writers' entries.
func (r *restoreRun) reorder() {
	r.bed.StopAll()
	var input []testbed.Input
	for i := range int32(24) {
		// With unequal shares, writers that take turns are not in time order either.
		to := gateway.TopicPartition{Topic: entries, Partition: min(i%4, 1)}
		input = append(input, testbed.Input{To: to,
			Record: gateway.Record{Value: fmt.Append(nil, "a-", i), Timestamp: int64(1 + i)}})
	}
	r.bed.Do("produce", func(g gateway.Gateway) error { return write(g, input, nil) })
	r.gate.closedAt = "a-12"
	r.bed.StartAll(0)
	partitions := r.partitionsOf([]string{regrouped})
	r.await("the gate", r.bed.Spawn("watch the lanes", func(g gateway.Gateway) error {
		offsets, err := g.FetchOffsets("ledger", partitions)
		if !slices.ContainsFunc(offsets, hasLanes) {
			return errors.Join(err, errors.New("the group is in offset order"))
		}
		return nil
	}))
	r.bed.StopAll()
	r.gate.closedAt = ""
}

func hasLanes(o gateway.Offset) bool {
	own, _ := manifest.CutStamp(o.Metadata)
	_, progress := watermark.CutProgress(own, o.Topic)
	return progress != nil
}
