package partitions

import (
	"fmt"
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/replica"
	"odradek/replica/shardtest"
)

// An uncleanable log is reported, a disk failure halts the node, and other errors are retried.
func TestCompactionErrors(t *testing.T) {
	for _, c := range []struct {
		err             error
		halts, notifies bool
	}{
		{err: nil},
		{err: fmt.Errorf("compact orders-3: %w", log.ErrInterrupted)},
		{err: fmt.Errorf("compact orders-3: %w", env.ErrNoSpace)},
		{err: fmt.Errorf("%w: orders-3 at 17", log.ErrUncleanable), notifies: true},
		{err: fmt.Errorf("%w: orders-3 at 17: %w", log.ErrPutOff, env.ErrIO), notifies: true},
		{err: fmt.Errorf("compact orders-3: %w", env.ErrIO), halts: true},
	} {
		node := shardtest.New(t)
		tbl := newTable(node)
		hosted := &Hosted{Dir: tbl.store.Metadata, Replica: &replica.Replica{Topic: "orders",
			Partition: kafka.TopicPartition{Partition: 3}}}
		tbl.cleaningFailed(hosted, c.err)
		if halted, notice := node.Halted != nil, node.Notice; halted != c.halts ||
			(notice != nil) != c.notifies {
			t.Errorf("%v: halted %v, notice %v", c.err, halted, notice)
		}
	}
}

// fourShards is a node of four shards.
type fourShards struct{ env.Shards }

func (fourShards) Count() int { return 4 }

// The node's cleaner limits are divided among the shards.
func TestShardsShareTheCleanersLimits(t *testing.T) {
	tbl := newTable(shardtest.New(t))
	tbl.World.Shards = fourShards{}
	tbl.Node.Cleaner = config.Cleaner{DedupeBytes: 4 << 20, LoadFactor: 900_000, ReadBytes: 8192,
		BytesPerSecondMax: 3}
	want := log.CleanerConfig{KeyMapBytes: 1 << 20, LoadFactor: 900_000, ReadBytes: 2048,
		BytesPerSecondMax: 1}
	if got := tbl.cleanerConfig(); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	tbl.Node.Cleaner.BytesPerSecondMax = 0
	if got := tbl.cleanerConfig(); got.BytesPerSecondMax != 0 {
		t.Errorf("the rate limit is %d, want none", got.BytesPerSecondMax)
	}
}

func TestMemoryLimitLowersOnlyTheDefaultKeyMap(t *testing.T) {
	tbl := newTable(shardtest.New(t))
	tbl.World.Shards, tbl.MemoryBytes = fourShards{}, 256<<20
	if got := tbl.keyMapBytes(); got != 8<<20 {
		t.Errorf("%d bytes by default", got)
	}
	var err error
	tbl.Static, _, err = config.Load(config.Sources{
		Flags: []config.Entry{{Name: config.CleanerDedupeBufferSize, Value: "134217728"}}})
	if err != nil {
		t.Fatal(err)
	}
	if got := tbl.keyMapBytes(); got != 32<<20 {
		t.Errorf("%d bytes with an explicit setting", got)
	}
}
