package tiered

import (
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

const (
	// downloadsMax limits the segments in memory, and scansMax the partitions that share them.
	downloadsMax = 16
	scansMax     = 4
	// rereadsMax limits how often a partition's manifest is read again without any progress.
	rereadsMax = 10
)

// Reader downloads and checks whole partitions.
type Reader struct {
	Bucket *remote.Bucket
	// Progress, if set, is called with the size of each segment's batches after its download.
	Progress func(bytes int64)

	width int // concurrent downloads per partition
}

// eachPartition calls work concurrently for count partitions.
func (r *Reader) eachPartition(t *task.Task, count int,
	work func(t *task.Task, i int) error) error {
	r.width = downloadsMax / max(1, min(count, scansMax))
	return Each(t, count, scansMax, work)
}

// piece is a verified segment or, if err is set, a segment or page that is damaged or gone.
type piece struct {
	remote.Entry
	segment remote.Segment
	err     error
}

// next reads the next few pieces that end after an offset, which must be below m.End.
func (r *Reader) next(t *task.Task, m *remote.Manifest, from kafka.Offset) ([]piece, error) {
	var pieces []piece
	var last remote.Entry
	err := r.Bucket.Walk(t, m, from, func(e remote.Entry) remote.Step {
		if last = e; e.Level == 0 {
			if pieces = append(pieces, piece{Entry: e}); len(pieces) == r.width {
				return remote.Stop
			}
		}
		return remote.Enter
	})
	if err != nil && !isUnreadable(err) {
		return nil, err
	} else if err != nil {
		pieces = append(pieces, piece{Entry: last, err: err}) // the page that could not be read
	}
	return pieces, Each(t, len(pieces), r.width, func(t *task.Task, i int) error {
		p := &pieces[i]
		if p.err == nil {
			p.segment, p.err = r.Bucket.Download(t, m, p.Entry, nil)
		}
		if p.err == nil {
			r.onWorker(t, func() { p.err = p.check(m) })
		}
		if p.err != nil && !isUnreadable(p.err) {
			return p.err
		}
		if r.Progress != nil {
			r.Progress(p.Bytes)
		}
		return nil
	})
}

// isUnreadable reports whether an error concerns only one object.
func isUnreadable(err error) bool { return IsCorruption(err) || errors.Is(err, env.ErrArchived) }

func (r *Reader) onWorker(t *task.Task, work func()) {
	if r.Bucket.OnWorker == nil {
		work()
	} else {
		r.Bucket.OnWorker(t, work)
	}
}

// check verifies the batches, and that they are what the manifest describes.
func (p *piece) check(m *remote.Manifest) error {
	next, first, newest := p.Base, true, kafka.NoTimestamp
	err := p.segment.Each(func(b batch.Batch) error {
		if err := b.Check(); err != nil {
			return err
		}
		switch epoch := m.EpochAt(b.LastOffset()); {
		case b.NextOffset() <= next || !first && b.BaseOffset() < next:
			return errors.New("offsets out of order")
		case b.NextOffset() > m.Start && b.LeaderEpoch() > epoch,
			// Only a log written by an old Kafka has batches without an epoch.
			b.NextOffset() > m.Start && b.LeaderEpoch() < epoch && b.LeaderEpoch() >= 0:
			return fmt.Errorf("the batch has leader epoch %d, but the manifest has %d", b.LeaderEpoch(),
				epoch)
		}
		next, first, newest = b.NextOffset(), false, max(newest, b.MaxTimestamp())
		return nil
	})
	if err == nil && newest != p.MaxTimestamp {
		err = fmt.Errorf("the newest timestamp is %d, but the manifest has %d", newest, p.MaxTimestamp)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w: at offset %d: %w", m.Key(p.Name), remote.ErrCorrupt, next, err)
	}
	return nil
}

// supersede returns the current manifest if it no longer has a piece that could not be read,
// because that has expired or was rewritten. Otherwise the piece is damaged, and it returns nil.
func (r *Reader) supersede(t *task.Task, m *remote.Manifest, p piece) (*remote.Manifest, error) {
	current, err := r.Bucket.Manifest(t, m.ID())
	if err != nil {
		return nil, fmt.Errorf("the manifest became unreadable; the topic may have been purged: %w", err)
	}
	if current.SameCommit(m) {
		return nil, nil
	}
	// If a page is unreadable, the next attempt reports it.
	if live, err := r.Bucket.Refers(t, current, p.Name); live || err != nil && !isUnreadable(err) {
		return nil, err
	}
	return current, nil
}

func errChanging(id kafka.TopicPartition) error {
	return fmt.Errorf("read partition %d: its segments expire or are rewritten faster than they can"+
		" be read; retry, or raise the topic's retention", id.Partition)
}
