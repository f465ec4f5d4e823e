package checks

import (
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
)

// A run may lower both the records per metadata batch and the bytes per metadata fetch. In the
// extreme, a follower then needs a round trip and a sync for each record, and a few new topics
// occupy the quorum for longer than a response may take. In production one fetch has them all.
const (
	// timePerMetadataFetch bounds one such round trip.
	timePerMetadataFetch = 5 * time.Millisecond
	// metadataRecordBytes is about the size of a batch with one partition record.
	metadataRecordBytes = 200
)

// recordsPerMetadataFetch returns how many records fit in a fetch under a run's limits. A fetch
// returns at least one batch.
func recordsPerMetadataFetch(limit func(name string, lowest, usual int) int) int {
	perBatch := limit("metadata records per batch", 1, 10_000)
	fetchBytes := limit("fetched bytes of metadata", 1, 1<<20)
	return max(perBatch, fetchBytes/metadataRecordBytes)
}

// metadataOffsets returns the last offset that each node of a cluster has applied, or NoOffset.
func (c *checker) metadataOffsets() []kafka.Offset {
	nodes := c.run.Cluster.All
	if len(nodes) == 1 {
		return nil
	}
	offsets := make([]kafka.Offset, len(nodes))
	for i, n := range nodes {
		offsets[i] = kafka.NoOffset
		if shards := n.Shards(); len(shards) > 0 {
			offsets[i] = shards[0].Metadata().Provenance().LastOffset
		}
	}
	return offsets
}

// metadataFetching returns the time that a request may have waited for full metadata fetches.
func (one *call) metadataFetching() time.Duration {
	c := one.conn
	if _, controller := one.scope.peers(c.node); !controller {
		return 0
	}
	perFetch := recordsPerMetadataFetch(c.run.Shape.LowerLimit)
	return fetchingTime(one.metadata, c.metadataOffsets(), perFetch) + c.snapshotTime(one.metadata)
}

// snapshotTime returns the time for the additional fetches of a snapshot, if the run has made its
// parts small and a node's log no longer continues from its offset in before.
func (c *checker) snapshotTime(before []kafka.Offset) time.Duration {
	partBytes := c.run.Shape.LowerLimit("bytes of a part of a snapshot", 256, 1<<20)
	size := 0
	for i, from := range before {
		n := c.run.Cluster.All[i]
		if q := n.Quorum(); from < 0 || q == nil || q.Log.LogStartOffset() <= from+1 {
			continue
		}
		for _, name := range n.Disk().Names(harness.MetadataDir) {
			if strings.HasSuffix(name, ".checkpoint") {
				contents, _ := n.Disk().Contents(harness.MetadataDir + "/" + name)
				size = max(size, len(contents))
			}
		}
	}
	return time.Duration(size/partBytes) * timePerMetadataFetch
}

// fetchingTime returns the time for the full fetches of the node that has advanced the most. A node
// that was not running does not count, because it has also replayed its own log.
func fetchingTime(before, after []kafka.Offset, perFetch int) time.Duration {
	records := 0
	for i, from := range before {
		if from >= 0 {
			records = max(records, int(after[i]-from))
		}
	}
	return time.Duration(records/perFetch) * timePerMetadataFetch
}
