package clients

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// fullWait is the max_wait of a fetch that must not wait. It is longer than any other delay once
// faults have ended, so a response this late proves that the broker waited.
const fullWait = 20 * time.Second

// fetchBytesSmall is the broker's fetch size limit in some runs. fetchFull never requests more.
const fetchBytesSmall = 4096

// fetchFull sends a Fetch whose max_bytes is at most the available data and whose min_bytes is at
// least max_bytes. The broker must respond without waiting, with as many whole batches as fit.
func (c *Consumer) fetchFull(t *task.Task, op *chance.Stream) (requested bool) {
	var cursors []*Cursor
	for _, k := range c.pickCursors(op) {
		if !k.Topic.Temporary && !k.Topic.Retention && !k.Topic.Compacted &&
			!(c.Run.Bucket != nil && k.Topic.Overrides(config.RemoteStorageEnable)) {
			cursors = append(cursors, k)
		}
	}
	if len(cursors) == 0 {
		return true
	}
	conn := LeaderConn(c.Actor, t, cursors[0])
	if conn == nil || !conn.Sound() {
		return false
	}
	cursors, _ = SplitByLeader(c.Actor, conn, cursors)
	found, total := c.available(t, conn, cursors)
	if total == 0 {
		return true
	}
	request := c.DrawFetch(op, cursors)
	request.IsolationLevel, request.Rack = 0, "" // avoid a redirect to a preferred read replica
	request.MaxWaitMillis = int32(fullWait.Milliseconds())
	request.MaxBytes = 1 + int32(op.Below(uint64(min(total, fetchBytesSmall))))
	request.MinBytes = request.MaxBytes
	if op.OneIn(2) {
		request.MinBytes = 1 << 30
	}
	counted := 0
	for i, k := range cursors {
		found[i].bytesMax = 1 << 20
		if op.OneIn(2) {
			found[i].bytesMax = 1 + int(op.Below(2*uint64(len(found[i].batches))))
		}
		AddFetch(request, k, int32(found[i].bytesMax))
		counted += min(len(found[i].batches), found[i].bytesMax)
	}
	begun := t.Now()
	call, response := harness.Call(t, conn, request)
	reply, ok := response.(*kmsg.FetchResponse)
	if !ok {
		return true
	}
	waited := t.Now().Since(begun) >= fullWait && counted >= int(request.MaxBytes)
	c.World.Trace.Sometimes(harness.FetchFilled, counted >= int(request.MaxBytes))
	untouched := true
	for i, k := range cursors {
		part := FetchResult(reply, k)
		if part == nil {
			c.Fail("the Fetch response omits %s-%d", k.Topic.Name, k.Partition)
			return true
		}
		found[i].returned = part
		// If records were deleted since they were counted, the fetch was allowed to wait.
		untouched = untouched && part.ErrorCode == 0 && kafka.Offset(part.LogStartOffset) <= k.Offset
	}
	if untouched && waited {
		c.Fail("Fetch v%d with min_bytes=%d and max_bytes=%d waited although %d bytes were available "+
			"in %d partitions", request.Version, request.MinBytes, request.MaxBytes, counted, len(cursors))
	}
	if untouched {
		c.checkFill(reply, int(request.MaxBytes), found)
	}
	for i, k := range cursors {
		c.handleFetch(t, call, k, found[i].returned)
	}
	return true
}

// partitionData holds a partition's available and returned data.
type partitionData struct {
	batches  []byte
	bytesMax int
	returned *kmsg.FetchResponseTopicPartition
}

// available returns the data that an unlimited fetch finds at each cursor, and its total size.
func (c *Consumer) available(t *task.Task, conn *client.Conn,
	cursors []*Cursor) (found []partitionData, total int) {
	request := kmsg.NewPtrFetchRequest()
	request.SetVersion(FetchVersionMax)
	request.MaxBytes, request.SessionEpoch = 50<<20, -1
	for _, k := range cursors {
		AddFetch(request, k, 1<<20)
	}
	reply, ok := harness.Request(t, conn, request)
	if !ok {
		return nil, 0
	}
	for _, k := range cursors {
		var one partitionData
		if part := FetchResult(reply, k); part != nil {
			one.batches = part.RecordBatches
		}
		found, total = append(found, one), total+len(one.batches)
	}
	return found, total
}

// checkFill finds the first partition for which the response omits available data, and checks that
// its next batch would have exceeded a size limit.
func (c *Consumer) checkFill(response *kmsg.FetchResponse, bytesMax int, found []partitionData) {
	left := bytesMax
	for i := range response.Topics {
		for j := range response.Topics[i].Partitions {
			part := &response.Topics[i].Partitions[j]
			at := slices.IndexFunc(found, func(p partitionData) bool { return p.returned == part })
			if at < 0 || part.ErrorCode != 0 {
				return
			}
			given, had := len(part.RecordBatches), found[at].batches
			if given < len(had) {
				next, _, err := batch.Next(had[given:])
				if err == nil && given+len(next) <= min(left, found[at].bytesMax) {
					c.Fail("Fetch with max_bytes=%d returned %d bytes of partition %d of %s although the next "+
						"%d would fit", bytesMax, given, part.Partition, response.Topics[i].Topic,
						len(next))
				}
				return
			}
			left -= given
		}
	}
}
