package records

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
)

// Records that are still in the pipe after these waits are not committed, so the group delivers
// them again even if the program reads them later.
const (
	// revokeDrainTimeout limits how long a stalled program delays the group's rebalance.
	revokeDrainTimeout = 30 * time.Second
	// interruptDrainTimeout limits the wait for a program that outlives an interrupt.
	interruptDrainTimeout = 3 * time.Second
)

// checkpoint is an offset that may be committed once the output before it has been read.
type checkpoint struct {
	partition *partitionRange
	next      kgo.EpochOffset
	records   int64 // printed so far, from all partitions
}

type receipt = pipeReceipt[checkpoint]

// delivery decides when printed records may be committed: when the program has read them if stdout
// is a pipe that can tell, and otherwise when they have been written.
type delivery struct {
	sink  *sink
	queue *pipeQueue[checkpoint] // nil without such a pipe
	// mark marks offsets for the next commit.
	mark    func(map[*partitionRange]kgo.EpochOffset)
	printed []receipt    // since the last flush
	records atomic.Int64 // delivered
}

func newDelivery(s *sink, mark func(map[*partitionRange]kgo.EpochOffset)) *delivery {
	d := &delivery{sink: s, mark: mark}
	if d.queue = newPipeQueue(s.flushed.out, d.delivered); d.queue != nil {
		s.flushed.out = d.queue
	}
	return d
}

// add sets a checkpoint for the position of p at the current end of the output.
func (d *delivery) add(p *partitionRange, records int64) {
	p.marked = p.next
	d.printed = append(d.printed, receipt{End: d.sink.position(),
		ID: checkpoint{p, kgo.EpochOffset{Epoch: p.epoch, Offset: p.next}, records}})
}

// flush writes the printed records, or queues them for the pipe.
func (d *delivery) flush() error {
	if err := d.sink.out.Flush(); err != nil || len(d.printed) == 0 {
		return err
	}
	if d.queue != nil {
		d.queue.track(d.printed)
	} else {
		d.delivered(d.printed)
	}
	d.printed = d.printed[:0]
	return nil
}

// delivered marks the last checkpoint of each partition.
func (d *delivery) delivered(receipts []receipt) {
	offsets := map[*partitionRange]kgo.EpochOffset{}
	last := len(receipts) - 1
	for i, r := range receipts {
		if i == last || receipts[i+1].ID.partition != r.ID.partition {
			offsets[r.ID.partition] = r.ID.next
		}
	}
	d.records.Store(receipts[last].ID.records)
	d.mark(offsets)
}

// reserve returns how many records to poll, or 0 if the program is still busy after idleWait.
func (d *delivery) reserve(ctx context.Context) (int, error) {
	if d.queue == nil {
		return groupPollMax, nil
	}
	wait, cancel := context.WithTimeout(ctx, idleWait)
	defer cancel()
	records, err := d.queue.reserve(wait)
	if ctx.Err() != nil {
		return 0, cli.ErrInterrupted
	}
	return min(records, groupPollMax), err
}

// drain gives the program a limited time to read the queued records.
func (d *delivery) drain(ctx context.Context, timeout time.Duration) {
	if d.queue != nil {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		_ = d.queue.drain(ctx) // after a failure, the unread records stay uncommitted
	}
}

// finish waits until the program has read all records or closed the pipe, or briefly after an
// interrupt.
func (d *delivery) finish(ctx context.Context) (err error) {
	if d.queue == nil {
		return nil
	}
	if ctx.Err() == nil {
		err = d.queue.drain(ctx)
	}
	var interrupted error
	if ctx.Err() != nil {
		err, interrupted = d.queue.stop(), cli.ErrInterrupted
		d.drain(context.Background(), interruptDrainTimeout)
	}
	if errors.Is(err, syscall.EPIPE) {
		err = nil
	}
	return cmp.Or(err, interrupted)
}
