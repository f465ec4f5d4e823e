package tiering

import (
	"cmp"
	"errors"
	"math"

	"odradek/core/kafka"
	"odradek/core/task"
)

// A compacted log stays local, and the bucket mirrors it for restores. Replaying a mirror must give
// each key the value that it had at the mirror's end. That holds if the mirror consists of
//
//	| a copy of the whole log at some time | every later record, none compacted away |
//
// The leader's cleaner therefore stops at the manifest's end. It may still overtake the uploads:
// during an outage, or while this replica is a follower. The records to append then have gaps, and
// the leader rewrites the mirror instead. It also does so when most of the mirror is obsolete.
//
// A state topic that is not tiered has a mirror too, whatever its cleanup policy.
//
// When a topic stops being compacted, the leader uploads its log again, so that no overwritten
// value returns.

// noLimit lets the cleaner compact the whole log.
const noLimit = kafka.Offset(math.MaxInt64)

// errCompacted means that records were compacted away before they were uploaded.
var errCompacted = errors.New("the cleaner has overtaken the uploads")

// mirror is upload for a log that stays local in full.
func (p *partition) mirror(t *task.Task) (more bool, err error) {
	r, m := &p.term, p.term.manifest
	if p.Log.DurableEndOffset() < p.LastStableOffset() {
		p.Log.RequestCheckpoint()
	}
	if r.rewriteTo > 0 || p.isMirrorObsolete() {
		return false, p.rewrite(t)
	}
	idle, err := p.skipRepeats(t)
	if err != nil {
		return false, err
	}
	from := r.repeats.after(m.End)
	p.LimitCleaner(from)
	end := p.Log.ClosedEndAfter(from)
	closed := end > from && end <= p.uploadLimit()
	if !closed {
		end = p.dueEnd(from)
	}
	if idle || end == from || m.End < p.Log.LogStartOffset() {
		return false, nil
	}
	next, err := p.nextManifest(t)
	if err != nil {
		return false, err
	}
	next.Mirror = true
	err = p.copy(t, &transfer{next: next, end: end, whole: true, repeats: r.repeats})
	if errors.Is(err, errCompacted) {
		p.manager.World.Trace.Sometimes("the cleaner overtakes a mirror", true)
		return false, p.rewrite(t)
	} else if err == nil {
		p.LimitCleaner(next.End)
	}
	return closed, err
}

// isMirrorObsolete reports whether a rewrite would at least halve the mirror, replace a damaged
// segment, or drop the records that a coordinator has deleted.
func (p *partition) isMirrorObsolete() bool {
	m := p.term.manifest
	pruned := p.stateKind().IsBrokers() && m.Start < p.Log.LogStartOffset()
	if pruned || p.term.mergeFrom > m.Start {
		return true
	}
	limit := 2*p.Log.SizeBytes() + int64(p.manager.limits.segmentBytes)
	return p.Rules.CompactedTopic && m.Total().Bytes > limit
}

// rewrite replaces the manifest's records by a copy of the log, once that can include every record
// in favour of which the cleaner has removed another. Nothing may be offloaded.
func (p *partition) rewrite(t *task.Task) error {
	p.LimitCleaner(0)
	p.term.rewriteTo = cmp.Or(p.term.rewriteTo, p.Log.LogEndOffset())
	start, end := p.Log.LogStartOffset(), p.uploadLimit()
	if end < min(p.term.rewriteTo, p.Log.LogEndOffset()) || p.LowWatermark() < start {
		if end < p.LastStableOffset() {
			p.Log.RequestCheckpoint()
		}
		return nil
	}
	next, err := p.nextManifest(t)
	if err != nil {
		return err
	}
	next.Restart(start)
	next.Mirror = p.isMirror()
	p.term.repeats = p.newRepeats()
	if err := p.copy(t, &transfer{next: next, end: end, repeats: p.term.repeats}); err != nil {
		return err
	}
	p.term.rewriteTo = 0
	p.term.mergeFrom = 0
	p.LimitCleaner(next.End)
	p.scanForOrphansIn(p.manager.limits.orphanDelay)
	return nil
}
