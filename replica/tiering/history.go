package tiering

import (
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// A log and a manifest can have different records at the same offsets: after a node has run on a
// backup of its disk, an unclean election without the store, or a restore by another cluster. If
// they agree at one offset, they agree at all earlier ones.
//
// A log that differs from the manifest is still served, but is neither uploaded nor offloaded. Its
// remote records do not expire, and are served only if the bucket has the first local batch.

// compare returns errDiverged unless the log and a manifest have the same records below an offset,
// which must not be above the end of either.
func (p *partition) compare(t *task.Task, m *remote.Manifest, end kafka.Offset) error {
	last := end - 1
	if last < max(m.Start, p.Log.LogStartOffset()) {
		return nil
	}
	if local, stored := p.Log.EpochAt(last), m.EpochAt(last); local != stored &&
		local != kafka.NoLeaderEpoch && stored != kafka.NoLeaderEpoch {
		return fmt.Errorf("%w: offset %d has leader epoch %d in the log and %d in the bucket",
			errDiverged, last, local, stored)
	}
	if end < m.End || m.LastBatch == 0 || last < p.Log.LocalStartOffset() {
		return nil
	}
	// A node that runs on a backup of its disk reuses leader epochs.
	data, _, err := p.readLocal(t, nil, last, p.Log.LogEndOffset(), 1)
	if err != nil || len(data) == 0 {
		return err
	}
	b, _, err := batch.Next(data)
	if err != nil || b.BaseOffset() > last { // compaction has removed the batch
		return err
	}
	if sum := remote.Fingerprint(b); b.NextOffset() != end || sum != 0 && sum != m.LastBatch {
		return fmt.Errorf("%w: they have different records at offset %d", errDiverged, last)
	}
	return nil
}

// checkHistory returns errDiverged unless a manifest has the records that this log has offloaded.
func (p *partition) checkHistory(t *task.Task, m *remote.Manifest) error {
	if m == p.term.manifest || p.trusted != nil && p.trusted.SameCommit(m) {
		return nil
	}
	var err error
	switch {
	case m.ID() != p.Partition:
		if p.Log.LocalStartOffset() > m.RestoredEnd {
			err = fmt.Errorf("%w: another cluster has restored the topic up to offset %d", errDiverged,
				m.RestoredEnd)
		}
	case p.Leads():
		err = p.compareAll(t, m)
	default:
		err = p.compare(t, m, min(m.End, p.HighWatermark()))
	}
	if errors.Is(err, errDiverged) {
		err = p.compareFirst(t, m, err)
	}
	if err == nil {
		p.trusted = m
	}
	return err
}

// compareAll returns errDiverged unless the log continues a manifest.
func (p *partition) compareAll(t *task.Task, m *remote.Manifest) error {
	if m.End > p.Log.LogEndOffset() {
		return fmt.Errorf("%w: the log ends at offset %d and the bucket at %d", errDiverged,
			p.Log.LogEndOffset(), m.End)
	}
	return p.compare(t, m, m.End)
}

// compareFirst returns diverged unless the first local batch is also in the bucket.
func (p *partition) compareFirst(t *task.Task, m *remote.Manifest, diverged error) error {
	offset := p.Log.LocalStartOffset()
	data, _, err := p.readLocal(t, nil, offset, p.Log.LogEndOffset(), 1)
	if err != nil {
		return err
	}
	local, _, err := batch.Next(data)
	if err != nil || offset >= m.End {
		return diverged
	}
	entries, err := p.manager.bucket.Segments(t, m, offset, 1)
	if err != nil {
		return err
	}
	s, err := p.download(t, m, entries[0])
	if err != nil {
		return err
	}
	_ = s.Each(func(b batch.Batch) error { // the download has verified the batches
		if b.BaseOffset() == local.BaseOffset() && b.CRC() == local.CRC() {
			diverged = nil
		}
		return nil
	})
	return diverged
}

// descendsFrom reports whether the log may have some of a manifest's history. One that has replaced
// a lost log has none, so it must never replace the manifest.
func (p *partition) descendsFrom(m *remote.Manifest) bool {
	if m.Start == m.End || p.Log.LogStartOffset() > 0 {
		return true
	}
	return p.Log.LogEndOffset() > 0 && p.Log.EpochAt(0) <= m.EpochAt(m.End-1)
}
