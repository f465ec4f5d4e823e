package tiering

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// Prefix returns the remote records after which a follower can restart its log. They reach at least
// the offset from, and with latest the end of the manifest.
func (m *Manager) Prefix(t *task.Task, h *partitions.Hosted, from kafka.Offset, latest bool) (
	log.RemotePrefix, error) {
	p := m.of(h)
	prefix, err := p.findPrefix(t, from, latest)
	if err != nil {
		m.readFailed(p, err)
	}
	return prefix, err
}

func (p *partition) findPrefix(t *task.Task, from kafka.Offset, latest bool) (
	log.RemotePrefix, error) {
	m, err := p.readManifest(t)
	if err != nil {
		return log.RemotePrefix{}, err
	} else if m.End < from {
		return log.RemotePrefix{}, fmt.Errorf("%w: it ends at offset %d, and the leader's local log "+
			"starts at %d", errUncovered, m.End, from)
	}
	if latest && m.ID() == p.Partition {
		from = m.End
	}
	var last remote.Entry
	err = p.manager.bucket.Walk(t, m, from-1, func(e remote.Entry) remote.Step {
		if last = e; e.HasProducers || e.Level == 0 && e.End == m.RestoredEnd {
			return remote.Stop
		}
		return remote.Enter
	})
	if err != nil {
		return log.RemotePrefix{}, err
	}
	return p.prefixThrough(t, m, last)
}

// prefixThrough describes a manifest up to the end of one of its segments, or all of an empty one.
func (p *partition) prefixThrough(t *task.Task, m *remote.Manifest, last remote.Entry) (
	log.RemotePrefix, error) {
	prefix := log.RemotePrefix{Start: m.Start, End: max(last.End, m.Start)}
	for _, e := range m.Epochs {
		prefix.Epochs = append(prefix.Epochs, log.EpochStart(e))
	}
	if !last.HasProducers || last.End <= m.RestoredEnd && m.ID() == p.Partition {
		return prefix, nil
	}
	s, err := p.trailer(t, m, last)
	prefix.Producers = s.Producers
	return prefix, err
}

// download reads a segment without the cache.
func (p *partition) download(t *task.Task, m *remote.Manifest, e remote.Entry) (
	remote.Segment, error) {
	p.manager.downloads.Acquire(t, "other downloads")
	defer p.manager.downloads.Release()
	return p.manager.bucket.Download(t, m, e, nil)
}

// trailer reads a segment's aborted transactions and producer state, which may take a download.
func (p *partition) trailer(t *task.Task, m *remote.Manifest, e remote.Entry) (
	remote.Segment, error) {
	p.manager.downloads.Acquire(t, "other downloads")
	defer p.manager.downloads.Release()
	return p.manager.bucket.Trailer(t, m, e)
}
