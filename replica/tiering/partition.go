package tiering

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/protocol/statetopic"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// partition is a hosted partition with the state that this package keeps for it.
type partition struct {
	*partitions.Hosted
	manager *Manager
	// queued is set from when the partition is queued until a worker has maintained it.
	queued bool
	// seen is the manifest that readers use, which may be outdated, or nil. reading is the read of the
	// manifest in progress on their behalf, or nil.
	seen    *remote.Manifest
	reading *task.Future[*remote.Manifest]
	// trusted is the last manifest that checkHistory has accepted, or nil.
	trusted *remote.Manifest
	// generation is the Owner's generation for which the topic was found to be writable, or 0.
	generation int64
	term       term
	exposure   exposure
	offloads   backoff
	recovery   recovery
	// blocks are the partition's entries in the cache. waiting is set while it is in cache.waiting.
	blocks  []*block
	waiting bool
	// readers are the recent readers of remote records, the latest last.
	readers []*reader
	// tieredAt is when maintenance first found the partition tiered, or 0.
	tieredAt kafka.Instant
	// problem is why the last maintenance failed, or nil.
	problem error
}

func (m *Manager) of(h *partitions.Hosted) *partition {
	m.start()
	p := partitions.StateOf(&m.states, h)
	if p.Hosted == nil {
		*p = partition{Hosted: h, manager: m}
		p.recovery.epoch = kafka.NoLeaderEpoch
	}
	return p
}

// ClearState deletes this package's state for a removed partition.
func (m *Manager) ClearState(h *partitions.Hosted) {
	if p := partitions.PeekState(m.states, h); p != nil {
		p.report(nil)
		m.cache.dropIf(func(b *block) bool { return b.partition == p })
		partitions.ClearState(m.states, h)
	}
}

// maintain does the work that is due, and reports whether more is due at once. It makes no request
// if there is none.
func (p *partition) maintain(t *task.Task) (more bool) {
	if p.recovery.running || p.IsUnresponsive() { // a hung disk would hold a worker
		return false
	}
	stored := p.manager.isStored(p.Hosted) && p.Log.Failed() == nil
	if !stored || !p.term.isCurrent(p) {
		p.endTerm()
	}
	if !stored {
		p.seen, p.trusted, p.generation, p.tieredAt = nil, nil, 0, 0
		p.report(nil)
		return false
	}
	p.tieredAt = cmp.Or(p.tieredAt, t.Now())
	var err error
	if p.Leads() {
		more, err = p.lead(t)
		p.measureSaved(t)
	}
	if !interrupts(err) {
		err = cmp.Or(err, p.offload(t))
	}
	p.report(err)
	return more || !p.manager.isStored(p.Hosted) // there may be no further round to end the term
}

// interrupts reports whether an error ends a partition's maintenance for this round. Other errors,
// such as a lost object, must not keep the remaining steps from freeing the disk.
func interrupts(err error) bool {
	return remote.IsOutage(err) || isChange(err) || errors.Is(err, env.ErrConflict)
}

// isMirror reports whether the partition stays local in full: it is compacted or only backed up.
func (p *partition) isMirror() bool {
	return !p.manager.isTiered(p.Hosted) || (p.Rules.CompactedTopic && !p.Log.HasOffloaded())
}

// stateKind returns the state that the partition's topic holds, if any.
func (p *partition) stateKind() statetopic.Kind {
	return controller.StateKind(p.manager.Image, p.Topic)
}

// readManifest returns the current manifest, which is new if the bucket has none.
func (p *partition) readManifest(t *task.Task) (*remote.Manifest, error) {
	m, err := p.manager.bucket.Manifest(t, p.Partition)
	if errors.Is(err, env.ErrNotExist) {
		m, err = remote.NewManifest(p.Partition), nil
	}
	if err == nil {
		p.seen = m
	}
	return m, err
}

// readLocal appends verified batches in [offset, end) to data: at least one, if there is any. It
// returns the offset of the next read.
func (p *partition) readLocal(t *task.Task, data []byte, offset, end kafka.Offset, bytesMax int) (
	_ []byte, next kafka.Offset, err error) {
	replication := p.manager.Replication
	r, err := replication.ReadVerified(t, p.Hosted, offset, end, bytesMax, true)
	if err == nil && r.Length > 0 {
		data, err = appendRange(t, data, &r)
	}
	switch {
	case p.Truncating || p.Log.Failed() != nil || offset < p.Log.LocalStartOffset(),
		errors.Is(err, log.ErrOutOfRange):
		return data, offset, errChanged
	case err != nil:
		replication.ReportVerified(p.Hosted, offset, offset+1, err)
		return data, offset, fmt.Errorf("read the local log at offset %d: %w", offset, err)
	}
	return data, r.NextOffset, nil
}

// appendRange appends a range of a file to data, blocking on the disk.
func appendRange(t *task.Task, data []byte, r *log.Range) ([]byte, error) {
	r.File.Pin()
	defer r.File.Unpin()
	at := len(data)
	data = slices.Grow(data, int(r.Length))[:at+int(r.Length)]
	n, err := r.File.ReadAt(t, data[at:], r.Position)
	if err == nil && int64(n) < r.Length {
		err = fmt.Errorf("%w: %s is too short", log.ErrCorrupt, r.File.Name())
	}
	return data, err
}

// followStart drops the remote records below a manifest's start, which a leader has deleted while
// this replica was offline. It deletes nothing local, because the manifest may be of another
// history.
func (p *partition) followStart(m *remote.Manifest) {
	start := min(m.Start, p.Log.LocalStartOffset())
	if start > p.Log.LogStartOffset() && m.ID() == p.Partition && !p.Truncating && !p.Retired {
		_ = p.Log.DeleteRecords(start) // fails only if the log has
	}
}
