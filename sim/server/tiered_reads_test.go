package server_test

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/sim/simobjects"
)

func TestRemoteReadsOfOneRecordAreSmall(t *testing.T) {
	suite.LongOnly(t)
	a := newArchive(t, archiveShape{scale: 1, partitions: 1, partitionBytes: 10 << 20})
	a.expectDownloads("offloading", 64<<10)
	for _, offset := range []int64{0, 5000, 8100} {
		a.restart()
		a.replay(archiveReplay{from: offset, responses: 2})
		a.expectDownloads(fmt.Sprint("offset ", offset), 1<<20)
	}
	a.restart()
	a.expectOffsets(5003, 5003)
	a.expectDownloads("a lookup", 80<<10)
}

func TestRemoteReadsKeepADerivedIndex(t *testing.T) {
	a := newArchive(t, archiveShape{scale: 16, partitions: 1, partitionBytes: 4 << 20,
		unindexed: true})
	a.restart()
	a.expectOffsets(3003, 3003)
	a.world.RunFor(6 * time.Minute) // the block is dropped
	a.resetCounters()
	a.replay(archiveReplay{from: 1000, responses: 2})
	a.expectDownloads("a later read", (1<<20)/a.scale)
}

func TestRemoteReadsWorkWithoutRanges(t *testing.T) {
	suite.LongOnly(t)
	a := newArchive(t, archiveShape{scale: 16, partitions: 3, partitionBytes: 10 << 20,
		cacheBytes: 20 << 20})
	a.withoutRanges = true
	a.restart()
	result := a.replay(archiveReplay{pause: 6 * time.Second})
	a.expectDownloads("a replay", result.bytes*6/5)
	a.expectOffsets(3003, 3003)
}

func TestRemoteReadsOfAWideTopicDownloadOnce(t *testing.T) {
	suite.LongOnly(t)
	for _, unindexed := range []bool{false, true} {
		a := newArchive(t, archiveShape{scale: 16, shards: 2, partitions: 32, partitionBytes: 12 << 20,
			cacheBytes: 70 << 20, unindexed: unindexed})
		a.latency = 50 * time.Millisecond
		limits := []int{128}
		if !unindexed {
			limits = append(limits, 6)
			a.restart()
			a.expectOffsets(5003, 5003)
			a.expectOffsets(kafka.MaxTimestamp, a.records()-1)
			a.expectDownloads("two lookups", 2*a.partitions*(10<<10))
		}
		for _, a.blocksMax = range limits {
			for _, r := range []archiveReplay{
				{},
				{pause: 6 * time.Second},
				{pause: time.Second, responseBytes: 2 << 20},
				{pause: 40 * time.Second, hurried: 30},
				{pause: 6 * time.Second, consumers: 8},
				{pause: time.Minute, consumers: 16},
			} {
				a.restart()
				result := a.replay(r)
				bytesMax := result.bytes * 6 / 5
				if unindexed && r.consumers > 1 {
					// The cache cannot hold a whole segment for each consumer. Instead of letting some
					// starve, it evicts segments, whose rest is then read once more, in chunks.
					bytesMax = result.bytes * 2
				}
				what := fmt.Sprintf("unindexed %v, %d blocks, %+v", unindexed, a.blocksMax, r)
				a.expectDownloads(what, bytesMax)
			}
		}
	}
}

func TestRemoteReadsHideLatencyWithFewRequests(t *testing.T) {
	suite.LongOnly(t)
	const segments = 64
	a := newArchive(t, archiveShape{scale: 16, partitions: 1, partitionBytes: segments * 7 << 20})
	a.latency = 100 * time.Millisecond
	a.restart()
	cold := a.replay(archiveReplay{})
	a.expectDownloads("a replay", cold.bytes*21/20)
	if n := a.bucket.Requests[simobjects.Get]; n > segments+16 {
		t.Errorf("%d requests for %d segments", n, segments)
	}
	cached := a.replay(archiveReplay{})
	t.Logf("cold %v, cached %v", cold.took, cached.took)
	if cold.took > cached.took+(segments/8+10)*a.latency {
		t.Error("the downloads do not overlap")
	}
}

func TestRemoteReadsAreSteadyOnASlowLink(t *testing.T) {
	suite.LongOnly(t)
	a := newArchive(t, archiveShape{scale: 1, partitions: 4, partitionBytes: 8 << 20})
	for _, rate := range []int{200_000, 2_000_000} {
		a.restart()
		end := a.bucket.SlowLink(rate)
		result := a.replay(archiveReplay{})
		end()
		a.expectDownloads(fmt.Sprintf("%d bytes/s, waits of %v", rate, result.longestWait),
			result.bytes*21/20)
		ideal := time.Duration(result.bytes) * time.Second / time.Duration(rate)
		if result.took > ideal*11/10 || result.longestWait > 6*time.Second {
			t.Errorf("the replay should take %v without long waits", ideal)
		}
	}
}

func TestRemoteReadsOutlastTheirDeadlinesWhileTheyProgress(t *testing.T) {
	a := newArchive(t, archiveShape{scale: 16, partitions: 1, partitionBytes: 6 << 20,
		unindexed: true})
	a.restart()
	a.bucket.SlowLink(4000)
	result := a.replay(archiveReplay{})
	a.expectDownloads("a download of two minutes", result.bytes*6/5)
}

func TestRemoteReadsContinueAfterSlowReadersHaveLeft(t *testing.T) {
	suite.LongOnly(t)
	a := newArchive(t, archiveShape{scale: 16, partitions: 4, partitionBytes: 12 << 20})
	a.blocksMax = 2
	a.restart()
	a.replay(archiveReplay{pause: time.Minute, responses: 4})
	if result := a.replay(archiveReplay{from: 10_000}); result.longestWait > 3*time.Second {
		t.Errorf("a new consumer waits for %v", result.longestWait)
	}
}

func TestRemoteReadsOfSmallPartitionsTakeQuickTurns(t *testing.T) {
	suite.LongOnly(t)
	a := newArchive(t, archiveShape{scale: 16, shards: 2, partitions: 40, partitionBytes: 128 << 10})
	a.blocksMax = 2
	a.restart()
	if result := a.replay(archiveReplay{}); result.took > 600*time.Millisecond {
		t.Errorf("the replay takes %v", result.took)
	}
	a.restart()
	result := a.replay(archiveReplay{pause: 2 * time.Second, responseBytes: 170 << 10})
	a.expectDownloads("a replay whose responses omit a shard", result.bytes*6/5)
}
