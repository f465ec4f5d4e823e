package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
)

// flushTimeout is how long a closing task waits for its last segments to be written.
const flushTimeout = 2 * time.Second

// span is a sequence of records in a batch with consecutive source offsets. A span with a count of
// zero is a position span: it states that source records from offset start onward will be copied to
// target offset targetMin or later.
type span struct {
	partition *partition
	start     int64
	count     int
	targetMin int64
	// millis is the timestamp of the last record, and witness that of a position span.
	millis  int64
	witness sourceWitness
}

// extend adds a record to the span if it is the next one.
func (s *span) extend(p *partition, offset int64) bool {
	if s.partition != p || s.count == 0 || s.start+int64(s.count) != offset {
		return false
	}
	s.count++
	return true
}

// progress maintains the offset maps of a task's partitions.
type progress struct {
	client     *kgo.Client
	repeatsMax int64
	identity   bool
	// stored holds the offset maps read from mapTopic when the task started.
	stored mapReader
	// uncommitted holds the spans of each uncommitted batch. The worker bounds the number of batches.
	uncommitted [][]span
	// overwritten holds the partitions whose target logs have lost copies. Their maps are frozen.
	overwritten map[*partition]bool
	changed     map[*partition]bool
	writeErr    atomic.Pointer[error]
}

func (g *progress) open(ctx context.Context, l *link) error {
	g.client, g.changed = l.target.Client, map[*partition]bool{}
	g.overwritten = map[*partition]bool{}
	g.repeatsMax, g.identity = l.task.Config.Int64("offset.lag.max"), l.names.identity
	// Reading can fail if another task has just created the topic. A task without offsets ignores that
	// error, because it needs no stored maps.
	err := g.stored.catchUp(ctx, l.target)
	if err != nil && (len(l.task.Offsets) > 0 || !kerr.IsRetriable(err)) {
		return err
	}
	return ensureOwnTopic(ctx, l.task, l.target, mapTopic, "offset-syncs")
}

// enqueue queues the spans of a batch that Poll returns. It skips empty batches, whose commits the
// worker does not report.
func (g *progress) enqueue(batch connect.Batch, spans []span) {
	if len(batch.Offsets) > 0 {
		g.uncommitted = append(g.uncommitted, spans)
	}
}

// hasUncommitted reports whether copies of a partition may still be on their way to the target.
func (g *progress) hasUncommitted(p *partition) bool {
	return slices.ContainsFunc(g.uncommitted, func(spans []span) bool {
		return slices.ContainsFunc(spans, func(s span) bool { return s.partition == p && s.count > 0 })
	})
}

// committed adds the oldest uncommitted batch to the offset maps. targets holds the target offsets
// of its records. Even a position span is added only now, because the commit proves that this task
// had not been fenced, so no newer task had copied anything when targetMin was read.
func (g *progress) committed(targets []int64) {
	for _, s := range g.uncommitted[0] {
		switch {
		case g.overwritten[s.partition]:
		case s.count == 0:
			g.addPosition(s)
		default:
			g.addRecords(s, targets)
		}
		targets = targets[s.count:]
	}
	g.uncommitted[0], g.uncommitted = nil, g.uncommitted[1:]
}

func (g *progress) addRecords(s span, targets []int64) {
	offsets := s.partition.offsets
	for first, end := 0, 1; first < s.count; first, end = end, end+1 {
		if targets[first] == connect.NoOffset {
			continue
		} else if offsets.Target.contradicts(targets[first]) {
			g.overwritten[s.partition] = true
			return
		}
		for end < s.count && targets[end] == targets[end-1]+1 {
			end++
		}
		run := runSegment(s.start+int64(first), targets[first], int64(end-first))
		if offsets.append(run, g.repeatsMax); end == s.count {
			offsets.Target = targetWitness{run.TargetEnd, s.millis}
		}
	}
}

// addPosition adds a position span to the offset map. It avoids extending the last segment past
// trailing transaction markers. A caught-up group's offset is just after the last record, and
// translates exactly only if the segment ends there.
func (g *progress) addPosition(s span) {
	offsets := s.partition.offsets
	offsets.Source = s.witness
	last, _ := offsets.last()
	position := runSegment(s.start, max(s.targetMin, last.TargetEnd), 0)
	if s.targetMin != connect.NoOffset {
		offsets.append(position, 0)
	} else if g.identity { // let reverse translation move past records that were skipped as cycles
		offsets.append(position, g.repeatsMax)
	}
	g.changed[s.partition] = true
}

// write starts writing the changed segments, and returns the error of any earlier write.
func (g *progress) write() error {
	for p := range g.changed {
		p.offsets.takeChanges(func(start int64, segment *mapSegment) {
			record := segmentRecord(p.mapID, start, segment, p.offsets.witnesses)
			g.client.TryProduce(context.Background(), record, g.written)
		})
	}
	clear(g.changed)
	if err := g.writeErr.Load(); err != nil {
		return fmt.Errorf("write to topic %s: %w", mapTopic, *err)
	}
	return nil
}

func (g *progress) written(_ *kgo.Record, err error) {
	if err != nil {
		g.writeErr.CompareAndSwap(nil, &err)
	}
}

func (g *progress) flush() error {
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	return errors.Join(g.write(), g.client.Flush(ctx))
}
