package storage

import (
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/internal/testing/suite"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/server"
)

func TestAFlipThatNeedsNoRepairIsStoredUntilItsBytesChange(t *testing.T) {
	world := sim.New(sim.Config{Seed: 1})
	defer world.Close()
	n := &harness.Node{Node: suite.Must(server.Add(world, server.Config{ID: 1, Shards: 1}))}
	world.RunFor(5 * time.Second)
	const file = "__cluster_metadata-0/00000000000000000000.log"
	id := kafka.TopicPartition{Topic: kafka.MetadataTopicID()}
	content, _ := n.Disk().Contents(file)
	first, _, err := batch.Next(content)
	suite.NoError(t, err)

	var rot BitRot
	draw := chance.New(1, "flip")
	if !rot.flipBit(n, id, storedBatch{first, file, 0}, false, &draw) {
		t.Fatal("no bit has flipped")
	}
	flipped := rot.flips[0]
	rot.flips = nil // as awaitRepairs does once the batch is deleted
	if !rot.IsStored(n, id) {
		t.Error("the corrupt batch is forgotten")
	}
	if rot.IsStored(&harness.Node{}, id) {
		t.Error("another replica counts as corrupt")
	}
	flipped.toggle()
	if rot.IsStored(n, id) {
		t.Error("the restored batch counts as corrupt")
	}
}
