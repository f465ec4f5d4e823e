package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/netio/wait"
)

const (
	// allPartitions selects every partition in openScanTopic.
	allPartitions = -1

	// A user is waiting, so the retries are brief. They last long enough for a leader change, but not
	// for an election timeout.
	attemptsMax  = 3
	retryBackoff = 50 * time.Millisecond
	// downloadAttemptsMax gives a leader about 5 s to download records from remote storage.
	downloadAttemptsMax = 8

	// The special timestamps of ListOffsets.
	latest   = -1
	earliest = -2
)

// errNoPartition means that the topic exists but the selected partition does not.
var errNoPartition = errors.New("no such partition")

// scanCluster sends requests. It must be safe for concurrent use.
type scanCluster struct {
	Any    kmsg.Requestor
	Broker func(id int32) kmsg.Requestor
	// Timeout is the time limit for a page. Each request gets a fraction of it, so that a hung leader
	// fails only its own partitions.
	Timeout time.Duration
}

func (c scanCluster) lookupTimeout() time.Duration { return c.Timeout / 4 }
func (c scanCluster) fetchTimeout() time.Duration  { return c.Timeout * 2 / 3 }

// scanTopic is a snapshot of the offset ranges of a topic. It is not safe for concurrent use.
type scanTopic struct {
	Name           string
	PartitionCount int
	// Partitions are the selected partitions in ascending order.
	Partitions []*scanPartition

	cluster   scanCluster
	id        [16]byte
	leaders   map[int32]int32
	isolation int8
}

// scanPartition is the readable range [Start, End) of a partition.
type scanPartition struct {
	ID int32
	// End is below HighWatermark if only committed records are read and a transaction is open.
	Start, End, HighWatermark int64
	// Err is the failure that excludes the partition from further requests.
	Err error
	// Unconfirmed means that the leader cannot confirm its high watermark yet, so the partition may
	// have committed records after End.
	Unconfirmed bool
}

func (p *scanPartition) clamp(offset int64) int64 { return max(p.Start, min(offset, p.End)) }

// openScanTopic looks up the offset range of one partition or of allPartitions. It never creates
// the topic. An unavailable partition is not an error: see scanPartition.Err.
func openScanTopic(
	ctx context.Context, cluster scanCluster, name string, partition int32, committed bool,
) (*scanTopic, error) {
	t := &scanTopic{Name: name, cluster: cluster}
	if err := t.findLeaders(ctx); err != nil {
		return nil, fmt.Errorf("describe topic %s: %w", name, err)
	}
	t.PartitionCount = len(t.leaders)
	for id := range int32(t.PartitionCount) {
		if partition == allPartitions || partition == id {
			t.Partitions = append(t.Partitions, &scanPartition{ID: id})
		}
	}
	if len(t.Partitions) == 0 {
		return nil, fmt.Errorf("read %s partition %d: %w", name, partition, errNoPartition)
	}
	t.listOffsets(ctx, earliest, func(p *scanPartition, offset int64) { p.Start = offset })
	t.listOffsets(ctx, latest, func(p *scanPartition, offset int64) {
		p.End, p.HighWatermark = offset, offset
	})
	if committed {
		t.isolation = 1
		t.listOffsets(ctx, latest, func(p *scanPartition, offset int64) { p.End = max(p.Start, offset) })
	}
	t.findUnconfirmedEnds(ctx)
	return t, ctx.Err()
}

// findUnconfirmedEnds sets the end offset from a Fetch response for each partition whose
// ListOffsets failed with OFFSET_NOT_AVAILABLE.
func (t *scanTopic) findUnconfirmedEnds(ctx context.Context) {
	var fetches []*fetch
	for _, p := range t.Partitions {
		if errors.Is(p.Err, kerr.OffsetNotAvailable) {
			p.Err, p.Unconfirmed, p.End = nil, true, p.Start
			fetches = append(fetches, &fetch{partition: p, offset: p.Start, bytesMax: 1})
		}
	}
	t.fetchAll(ctx, fetches)
	for _, f := range fetches {
		p := f.partition
		p.HighWatermark = max(p.Start, f.result.HighWatermark)
		if p.End = p.HighWatermark; t.isolation == 1 {
			p.End = max(p.Start, f.result.LastStableOffset)
		}
	}
}

// AtTime returns the position before each partition's first record at or after a Unix time.
func (t *scanTopic) AtTime(ctx context.Context, millis int64) cursor {
	found := make([]int64, t.PartitionCount)
	t.listOffsets(ctx, max(0, millis), func(p *scanPartition, offset int64) {
		if found[p.ID] = p.clamp(offset); offset < 0 {
			found[p.ID] = p.End
		}
	})
	return t.cursor(func(p *scanPartition) int64 { return found[p.ID] })
}

// Err returns the error of the first failed partition, if any.
func (t *scanTopic) Err() error {
	for _, p := range t.Partitions {
		if p.Err != nil {
			return fmt.Errorf("read %s partition %d: %w", t.Name, p.ID, p.Err)
		}
	}
	return nil
}

func (t *scanTopic) findLeaders(ctx context.Context) error {
	// Use a short timeout first. The client rotates through the brokers, so the retry avoids a hung
	// broker.
	brief, cancel := context.WithTimeout(ctx, t.cluster.Timeout/10)
	defer cancel()
	metadata, err := admin.ReadMetadata(brief, t.cluster.Any, t.Name)
	if errors.Is(err, context.DeadlineExceeded) {
		metadata, err = admin.ReadMetadata(ctx, t.cluster.Any, t.Name)
	}
	if err != nil {
		return err
	}
	topic, found := metadata.Topics[t.Name]
	if !found || topic.Err != nil {
		return cmp.Or(topic.Err, admin.ErrMissingResult)
	}
	if t.leaders == nil {
		t.id, t.leaders = topic.ID, map[int32]int32{}
	}
	for _, p := range topic.Partitions {
		t.leaders[p.Partition] = p.Leader
	}
	return nil
}

// listOffsets sends ListOffsets for timestamp to the leaders, and calls found with the offset of
// each partition that does not fail. The calls may be concurrent.
func (t *scanTopic) listOffsets(ctx context.Context, timestamp int64,
	found func(*scanPartition, int64)) {
	t.onLeaders(ctx, t.Partitions, func(leader kmsg.Requestor, partitions []*scanPartition) error {
		topic := kmsg.ListOffsetsRequestTopic{Topic: t.Name}
		byID := map[int32]*scanPartition{}
		for _, p := range partitions {
			one := kmsg.NewListOffsetsRequestTopicPartition()
			one.Partition, one.Timestamp = p.ID, timestamp
			topic.Partitions, byID[p.ID] = append(topic.Partitions, one), p
			p.Err = admin.ErrMissingResult
		}
		request := kmsg.NewPtrListOffsetsRequest()
		request.IsolationLevel, request.Topics = t.isolation, append(request.Topics, topic)
		timeout := t.cluster.lookupTimeout()
		if timestamp >= 0 {
			timeout = t.cluster.fetchTimeout() // a lookup by time reads the log
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		response, err := request.RequestWith(ctx, leader)
		if err != nil || len(response.Topics) != 1 {
			return err
		}
		for _, result := range response.Topics[0].Partitions {
			if p := byID[result.Partition]; p != nil {
				if p.Err = kerr.ErrorForCode(result.ErrorCode); p.Err == nil {
					found(p, result.Offset)
				}
			}
		}
		return nil
	})
}

// onLeaders calls send concurrently for each leader of the partitions that have not failed, and
// retries transient failures. send sets scanPartition.Err, or returns an error for all its
// partitions.
func (t *scanTopic) onLeaders(
	ctx context.Context, partitions []*scanPartition,
	send func(kmsg.Requestor, []*scanPartition) error,
) {
	pending := slices.DeleteFunc(slices.Clone(partitions),
		func(p *scanPartition) bool { return p.Err != nil })
	for attempt := 1; ; attempt++ {
		byLeader := map[int32][]*scanPartition{}
		for _, p := range pending {
			if p.Err = kerr.LeaderNotAvailable; t.leaders[p.ID] >= 0 {
				p.Err, byLeader[t.leaders[p.ID]] = nil, append(byLeader[t.leaders[p.ID]], p)
			}
		}
		var requests sync.WaitGroup
		for leader, led := range byLeader {
			requests.Go(func() {
				if err := send(t.cluster.Broker(leader), led); err != nil {
					for _, p := range led {
						p.Err = err
					}
				}
			})
		}
		requests.Wait()
		pending = slices.DeleteFunc(pending, func(p *scanPartition) bool { return !transient(p.Err) })
		limit := attemptsMax
		if slices.ContainsFunc(pending, func(p *scanPartition) bool { return p.Err == errNoData }) {
			limit = downloadAttemptsMax
		}
		if len(pending) == 0 || attempt >= limit || !t.prepareRetry(ctx, attempt) {
			return
		}
	}
}

// prepareRetry backs off and refreshes the leaders. It reports whether that succeeded.
func (t *scanTopic) prepareRetry(ctx context.Context, attempt int) bool {
	ctx, cancel := context.WithTimeout(ctx, t.cluster.lookupTimeout())
	defer cancel()
	return wait.Sleep(ctx, time.Duration(attempt)*retryBackoff) && t.findLeaders(ctx) == nil
}

func transient(err error) bool {
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return code.Retriable
	}
	return err != nil && !errors.Is(err, context.DeadlineExceeded)
}
