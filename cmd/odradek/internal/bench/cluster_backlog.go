package bench

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"odradek/core/base/units"
	"odradek/netio/wait"
)

const (
	// javaBatchBytes is the default batch.size of the Java producer.
	javaBatchBytes = 16 << 10
	// segmentBytesMin holds a batch of any size. A backlog's segment.bytes is an eighth of a
	// partition, within these limits.
	segmentBytesMin, segmentBytesMax = 2 << 20, 128 << 20
	// backlogInFlight is high enough that small batches share their flushes.
	backlogInFlight = 64
	// closingTime is the wait after a backlog's last write. For two seconds after an append,
	// Odradek serves the records as it does for a caught-up consumer.
	closingTime = 2 * time.Second
)

// backlog is a topic with old records for a consumer to replay. It has one replica, because
// consumers read only from the leader.
type backlog struct {
	topic topic
	// records and bytes exclude the filler, which follows them and closes their last segment.
	records, bytes int64
	// segments are the paths of the closed segments that hold the records.
	segments []string
}

// writeBacklog creates a topic and writes at least size bytes, in batches of at most batchBytes.
// When it returns, they are in closed segments that have been flushed.
func (c *localCluster) writeBacklog(ctx context.Context, t topic,
	size, batchBytes units.ByteSize) (*backlog, error) {
	c.run.progress("writing %v to %s", size, t.name)
	partitionBytes := int64(size) / int64(t.partitions)
	segmentBytes := min(max(partitionBytes/8, segmentBytesMin), segmentBytesMax)
	configs := map[string]*string{"segment.bytes": new(fmt.Sprint(segmentBytes))}
	if err := c.createWith(ctx, t, 1, configs); err != nil {
		return nil, err
	}
	partitions, err := c.partitions(ctx, t)
	if err != nil {
		return nil, err
	}
	batch, batchRecords := buildBatch(int(batchBytes), recordBytes)
	batches := batchCount(batch, partitionBytes)
	count := batches + batchCount(batch, segmentBytes)
	writing, cancel := context.WithTimeout(ctx, c.run.timeout)
	defer cancel()
	err = inParallel(len(partitions), func(i int) error {
		return sendBatches(writing, partitions[i], batch, count, backlogInFlight)
	})
	if err != nil {
		return nil, c.stepError(writing, "write to "+t.name, err)
	}
	if !wait.Sleep(ctx, closingTime) {
		return nil, ctx.Err()
	}
	syscall.Sync() // so that writeback does not compete with the read
	total := batches * int64(t.partitions)
	b := &backlog{topic: t, records: total * batchRecords, bytes: total * int64(len(batch))}
	for _, p := range partitions {
		segments, err := c.closedSegments(p, batches*batchRecords)
		if err != nil {
			return nil, err
		}
		b.segments = append(b.segments, segments...)
	}
	return b, nil
}

// closedSegments returns the paths of the segments that hold a partition's offsets below end. It
// fails if one of them is the active segment.
func (c *localCluster) closedSegments(p rawPartition, end int64) (paths []string, _ error) {
	name := fmt.Sprint(p.Topic, "-", p.Index)
	leader := slices.Index(c.addresses(), p.Leader)
	if leader < 0 {
		return nil, fmt.Errorf("the leader of %s advertises the unknown address %s", name, p.Leader)
	}
	dir := filepath.Join(c.nodes[leader].DataDir(), name)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries { // in the order of their base offsets
		baseOffset, isSegment := strings.CutSuffix(entry.Name(), ".log")
		if !isSegment {
			continue
		}
		if baseOffset >= fmt.Sprintf("%020d", end) {
			return paths, nil
		}
		paths = append(paths, filepath.Join(dir, entry.Name()))
	}
	return nil, fmt.Errorf("the broker did not close the segment of %s with offset %d", name, end-1)
}
