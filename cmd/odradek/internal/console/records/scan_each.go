package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

// errDeleted means that a range starts below the log start offset.
var errDeleted = errors.New("the records have been deleted")

// Each visits every record in [from, to), one partition after another. Unlike readScanPage, it
// fails if any record is unreadable. The Record is reused after visit returns; its key and value
// remain valid.
func (t *scanTopic) Each(ctx context.Context, from, to cursor,
	visit func(*kgo.Record) error) error {
	if err := t.Err(); err != nil {
		return err
	}
	var d batchDecoder
	for i, p := range t.Partitions {
		for next, end := from[i], min(to[i], p.End); next < end; {
			f := &fetch{partition: p, offset: next, bytesMax: fetchBytesMax}
			if end-next == 1 {
				f.bytesMax = 1 // the leader still returns one whole batch
			}
			var err error
			if next, err = t.visitFetch(ctx, &d, f, end, visit); err != nil {
				return fmt.Errorf("read %s partition %d from offset %d: %w", t.Name, p.ID, f.offset, err)
			}
		}
	}
	return nil
}

func (t *scanTopic) visitFetch(
	ctx context.Context, d *batchDecoder, f *fetch, end int64, visit func(*kgo.Record) error,
) (next int64, err error) {
	if f.offset < f.partition.Start {
		return 0, errDeleted
	}
	t.fetchAll(ctx, []*fetch{f})
	next = f.offset
	for b := range d.batches(t, f) {
		if err := cmp.Or(ctx.Err(), b.err); err != nil {
			return 0, err
		}
		for _, r := range b.records {
			if r.Offset < next || r.Offset >= end {
				continue
			}
			if err := visit(r); err != nil {
				return 0, err
			}
		}
		if next = max(next, b.end); next >= end {
			break
		}
	}
	return next, f.partition.Err
}
