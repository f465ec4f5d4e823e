package records

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
)

const (
	// commitInterval is the time between automatic commits. It limits how many records are printed
	// again after a kill.
	commitInterval = time.Second
	// rebalanceTimeout is how long a rebalance waits for this member, which may be blocked on stdout.
	// It equals Kafka's default max.poll.interval.ms.
	rebalanceTimeout = 5 * time.Minute
	// groupPollMax limits the records printed while rebalances are blocked, so that slow output does
	// not exceed rebalanceTimeout.
	groupPollMax = 1000
)

// Values of --protocol.
const (
	protocolClassic  = "classic"
	protocolConsumer = "consumer"
)

// membership tracks this member's assignment. The client invokes the rebalance callbacks on its own
// goroutine, but never between a poll and AllowRebalance.
type membership struct {
	topic string
	// resolveRanges converts committed offsets to the ranges to read.
	resolveRanges func(ctx context.Context, committed map[int32]kgo.Offset) ([]*partitionRange, error)
	// drain waits until the printed records have been delivered.
	drain func()

	// active is true from an assignment, even an empty one, until the member loses its session.
	active atomic.Bool

	mutex sync.Mutex
	// owned holds the assigned partitions. A value is nil until its start offset is known. A partition
	// that is revoked and reassigned gets a new range.
	owned map[int32]*partitionRange
	// failed is the error of the last commit, or nil. reported is the value of failed that was last
	// shown to the user.
	failed   error
	reported error
}

// options returns the client options for commits and rebalance callbacks.
func (m *membership) options() []kgo.Opt {
	return []kgo.Opt{
		kgo.AutoCommitMarks(), // only delivered records are marked
		kgo.AutoCommitInterval(commitInterval),
		kgo.AutoCommitCallback(m.onCommit),
		kgo.BlockRebalanceOnPoll(),
		kgo.RebalanceTimeout(rebalanceTimeout),
		kgo.OnPartitionsAssigned(m.assign),
		kgo.AdjustFetchOffsetsFn(m.adjust),
		kgo.OnPartitionsRevoked(m.revoke),
		kgo.OnPartitionsLost(m.lose),
	}
}

func (m *membership) assign(_ context.Context, _ *kgo.Client, topics map[string][]int32) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for _, partition := range topics[m.topic] {
		m.owned[partition] = nil
	}
	m.active.Store(true)
}

// adjust sets the start offsets of newly assigned partitions. It also stores their ranges in owned,
// so that applyAssignment can commit the start offset of a partition that has no committed offset.
func (m *membership) adjust(
	ctx context.Context, offsets map[string]map[int32]kgo.Offset,
) (map[string]map[int32]kgo.Offset, error) {
	committed := offsets[m.topic]
	if len(committed) == 0 {
		return offsets, nil
	}
	ranges, err := m.resolveRanges(ctx, committed)
	if err != nil {
		return nil, err
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for _, p := range ranges {
		committed[p.partition] = p.start()
		m.owned[p.partition] = p
	}
	return offsets, nil
}

// revoke commits before releasing partitions, so that the next owner resumes without duplicates.
func (m *membership) revoke(ctx context.Context, client *kgo.Client, topics map[string][]int32) {
	if len(topics[m.topic]) > 0 {
		m.drain()
	}
	m.commit(ctx, client)
	m.release(topics)
}

// lose drops partitions that another member may already own.
func (m *membership) lose(_ context.Context, _ *kgo.Client, topics map[string][]int32) {
	m.active.Store(false)
	m.release(topics)
}

func (m *membership) release(topics map[string][]int32) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for _, partition := range topics[m.topic] {
		delete(m.owned, partition)
	}
}

// stillOwned returns the offsets of the ranges that have not been revoked or lost.
func (m *membership) stillOwned(
	offsets map[*partitionRange]kgo.EpochOffset,
) map[string]map[int32]kgo.EpochOffset {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	owned := map[int32]kgo.EpochOffset{}
	for p, offset := range offsets {
		if m.owned[p.partition] == p {
			owned[p.partition] = offset
		}
	}
	return map[string]map[int32]kgo.EpochOffset{m.topic: owned}
}

// commit synchronously commits the marked offsets.
func (m *membership) commit(ctx context.Context, client *kgo.Client) {
	m.setCommitResult(client.CommitMarkedOffsets(ctx))
}

// onCommit records the result of a commit.
func (m *membership) onCommit(
	_ *kgo.Client, _ *kmsg.OffsetCommitRequest, response *kmsg.OffsetCommitResponse, err error,
) {
	if errors.Is(err, context.Canceled) {
		return // superseded by a newer commit
	}
	if response != nil {
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				if err == nil {
					err = kerr.ErrorForCode(p.ErrorCode)
				}
			}
		}
	}
	m.setCommitResult(err)
}

func (m *membership) setCommitResult(err error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.failed = err
}

// failure returns the error of the last commit, or nil.
func (m *membership) failure() error {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.failed
}

// commitNotice returns a message if the commit status has changed, or "". A commit interrupted by a
// rebalance is retried silently.
func (m *membership) commitNotice() string {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	failed := m.failed
	if errors.Is(failed, kerr.RebalanceInProgress) || errors.Is(failed, m.reported) {
		return ""
	}
	m.reported = failed
	if failed == nil {
		return "offset commits have resumed"
	}
	return fmt.Sprintf("offset commit failed: %s; retrying", clierr.Message(failed))
}

// assigned returns the owned partitions whose start offsets are known, and reports whether that is
// all of them.
func (m *membership) assigned() (ranges map[int32]*partitionRange, resolved bool) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	ranges, resolved = map[int32]*partitionRange{}, true
	for partition, p := range m.owned {
		if p == nil {
			resolved = false
			continue
		}
		ranges[partition] = p
	}
	return ranges, resolved
}
