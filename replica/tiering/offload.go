package tiering

import (
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica"
)

// skippedRoundsMax bounds the backoff of a follower that waits for the leader's uploads.
const skippedRoundsMax = 16

// backoff spaces a follower's reads of a manifest that does not cover its oldest segment. Replicas
// roll at different offsets, so on an idle partition that can last for ever.
type backoff struct {
	// end is the log end offset at the last read. A change ends the backoff.
	end           kafka.Offset
	rounds, skips int
}

func (b *backoff) waits(end kafka.Offset) bool {
	if b.end != end {
		*b = backoff{end: end}
	}
	b.skips = max(b.skips-1, -1)
	return b.skips >= 0
}

func (b *backoff) extend() {
	b.skips, b.rounds = b.rounds, min(2*b.rounds+1, skippedRoundsMax)
}

// mayOffload reports whether local retention applies now.
func (p *partition) mayOffload() bool {
	return p.Remote.Enabled && !p.isMirror() && !p.Remote.CopyDisabled && !p.Rules.CompactedTopic &&
		p.Role() != replica.Offline && !p.Truncating && p.Log.Failed() == nil && !p.manager.Stopping
}

// expiredLocally returns the end of the segments that exceed the local retention.
func (p *partition) expiredLocally() kafka.Offset {
	end, err := p.Log.ExpiredLocally(p.manager.Clock.Expiry(),
		log.Retention{Ms: p.Remote.LocalRetentionMs, Bytes: p.Remote.LocalRetentionBytes})
	if err != nil {
		p.Dir.Fail(err)
	}
	return min(end, p.LastStableOffset())
}

// offload deletes the local segments that exceed the local retention and are in the bucket.
func (p *partition) offload(t *task.Task) error {
	if p.Rules.CompactedTopic && p.Log.HasOffloaded() {
		return errNotCompacted
	} else if !p.mayOffload() || p.term.rewriteTo > 0 {
		return nil
	}
	end := p.expiredLocally()
	if m := p.term.manifest; m != nil {
		end = min(end, m.End)
	}
	if !p.Log.CanOffload(end) || !p.Leads() && p.problem == nil &&
		p.offloads.waits(p.Log.LogEndOffset()) {
		return nil
	}
	// Use nothing cached: the directory may have been purged or claimed since.
	rewrites := p.Log.Rewrites()
	if _, err := p.checkOwner(t, true); err != nil {
		return err
	}
	m, err := p.readManifest(t)
	switch {
	case err != nil:
		return err
	case m.ID() != p.Partition:
		return errRestoredElsewhere(m.Topic)
	case !p.mayOffload():
		return errChanged
	case p.Log.HasOffloaded() && m.End < p.Log.LocalStartOffset():
		return p.uncovered(m)
	}
	// Only the manifest's last batch proves that it has this log's records. A follower could not start
	// after a mirror's last segment, which has no producer state.
	covers := m.Start <= p.Log.LocalStartOffset() && m.End <= p.LastStableOffset() && !m.Mirror
	if end = min(m.End, p.expiredLocally()); !covers || !p.Log.CanOffload(end) {
		p.offloads.extend()
		return nil
	}
	if err = p.compare(t, m, m.End); err == nil {
		end, err = p.checkSegments(t, m, end)
	}
	if err == nil {
		if end, err = p.Log.PrepareOffload(t, end); err != nil {
			p.ReportReadError(err)
		}
	}
	if err != nil {
		return err
	} else if !p.mayOffload() || p.Log.Rewrites() != rewrites ||
		!p.Log.Offload(min(end, p.expiredLocally())) {
		return errChanged
	}
	p.offloads = backoff{}
	p.manager.World.Trace.Event(OffloadEvent, p.Topic, int64(p.Partition.Partition),
		int64(p.Log.LocalStartOffset()))
	return nil
}
