package server_test

import (
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
	"odradek/sim/server"
)

var noScrub = config.Entry{Name: config.ScrubBytesPerSecond, Value: "0"}

// consume fetches from the leader once, and returns the records.
func (r *corruptionTest) consume(offset kafka.Offset) (records []byte) {
	r.doWithin(time.Minute, func(on *task.Task, of *client.Client) {
		conn := mustConnect(func() *client.Conn { return of.Leader(on, r.topic) })
		if p := r.fetch(on, conn, offset, ""); p != nil {
			records = p.RecordBatches
		}
	})
	return records
}

// A batch near the end of the active segment has come from the disk: either the fetch reads it, or
// something else has loaded it before.
func TestOldRecordsOfTheActiveSegmentAreVerified(t *testing.T) {
	suite.LongOnly(t)
	for name, evicted := range map[string]bool{"evicted": true, "cached": false} {
		t.Run(name, func(t *testing.T) {
			r := newCorruptionTest(t, noScrub)
			if r.flip(r.leader(), batchCount-2, 200); evicted {
				r.leader().Disk().EvictAll()
			}
			if records := r.consume(batchCount - 2); len(records) > 0 {
				t.Errorf("the consumer received %d bytes that start with a corrupt batch", len(records))
			}
			r.await("the repair", r.converged)
		})
	}
}

// newLargeLogTest appends batches of 600 kB up to offset largeLogEnd, and lets them age.
func newLargeLogTest(t *testing.T) *corruptionTest {
	r := newCorruptionTest(t, noScrub)
	r.appendLargeBatches(largeLogEnd)
	return r
}

func (r *corruptionTest) appendLargeBatches(end kafka.Offset) {
	r.doWithin(time.Minute, func(on *task.Task, of *client.Client) {
		b := batch.NewBuilder()
		b.Append(-1, nil, make([]byte, 600_000))
		for last := kafka.Offset(0); last < end-1; {
			last, _ = r.produce(on, of, b.Build())
		}
	})
	r.world.RunFor(5 * time.Second)
}

const largeLogEnd = batchCount + 16

// isCached reports whether a node has the batch at an offset in its page cache.
func (r *corruptionTest) isCached(n *server.Node, offset kafka.Offset) bool {
	records, err := n.Shards()[0].Replica(r.topic).Log.Read(offset, offset+1, 1, true)
	return err == nil && records.File.Resident(records.Position, records.Length)
}

func TestRecordsAreVerifiedOnlyOnceTheyHaveLeftMemory(t *testing.T) {
	suite.LongOnly(t)
	r := newLargeLogTest(t)
	const offset = batchCount + 5
	l := r.leader().Shards()[0].Replica(r.topic).Log
	if r.consume(offset); l.NoteRead(offset+3, offset+4, r.world.Now()) {
		t.Error("records that have stayed in memory need verification")
	}
	r.leader().Disk().EvictAll()
	r.consume(offset + 1)
	if r.isCached(r.leader(), offset+4) {
		t.Error("a single read caused a read-ahead")
	}
	r.consume(offset + 2)
	if !r.isCached(r.leader(), offset+4) || !l.NoteRead(offset+4, offset+5, r.world.Now()) {
		t.Error("the next records must be read ahead, and need verification")
	}
}

func TestOnlyTheFirstReplayDropsWhatItHasRead(t *testing.T) {
	suite.LongOnly(t)
	r := newLargeLogTest(t)
	const end = largeLogEnd + 16
	r.appendLargeBatches(end)
	r.leader().Disk().EvictAll()
	for _, staysCached := range []bool{false, true} {
		for offset := kafka.Offset(batchCount); offset < end; offset++ {
			r.consume(offset)
		}
		if r.isCached(r.leader(), batchCount+1) != staysCached || !r.isCached(r.leader(), end-10) {
			t.Errorf("the last records must be cached, and the first ones: %v", staysCached)
		}
	}
}

func TestAReplayKeepsWhatAReaderBehindItNeeds(t *testing.T) {
	suite.LongOnly(t)
	r := newLargeLogTest(t)
	const end = largeLogEnd + 16
	r.appendLargeBatches(end)
	r.leader().Disk().EvictAll()
	r.consume(batchCount)
	for offset := kafka.Offset(batchCount + 2); offset < end; offset++ {
		r.consume(offset)
	}
	if !r.isCached(r.leader(), batchCount+3) {
		t.Error("the second reader has dropped records that the first has yet to read")
	}
}

func TestFollowerCachesOnlyRecentRecords(t *testing.T) {
	suite.LongOnly(t)
	r := newLargeLogTest(t)
	const old, recent = batchCount + 1, largeLogEnd - 6
	if !r.isCached(r.leader(), old) || r.isCached(r.follower(), old) {
		t.Error("only the leader must cache old records")
	}
	for offset := kafka.Offset(recent); offset < largeLogEnd; offset++ {
		if !r.isCached(r.follower(), offset) {
			t.Errorf("the follower has evicted the recent offset %d", offset)
		}
	}
}
