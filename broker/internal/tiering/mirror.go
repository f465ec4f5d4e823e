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

const (
	// mirrorSegmentsExtra is how many more segments than a rewrite would give a mirror may have.
	mirrorSegmentsExtra = 64
	// noLimit lets the cleaner compact the whole log.
	noLimit = kafka.Offset(math.MaxInt64)
)

// errCompacted means that records were compacted away before they were uploaded.
var errCompacted = errors.New("the cleaner has overtaken the uploads")

// mirror is upload for a compacted log.
func (p *partition) mirror(t *task.Task) (more bool, err error) {
	r, m := &p.term, p.term.manifest
	if p.Log.DurableEndOffset() < p.LastStableOffset() {
		p.Log.RequestCheckpoint()
	}
	if r.rewriteTo > 0 || p.isMirrorObsolete() {
		return false, p.rewrite(t)
	}
	p.LimitCleaner(m.End)
	end := p.Log.ClosedEndAfter(m.End)
	if p.Topic == kafka.ConsumerOffsetsTopic { // its segments roll too rarely
		end = p.uploadLimit()
	}
	if end <= m.End || end > p.uploadLimit() || m.End < p.Log.LogStartOffset() {
		return false, nil
	}
	next, err := p.nextManifest(t)
	if err != nil {
		return false, err
	}
	next.Mirror = true
	if err = p.copy(t, &transfer{next: next, end: end, whole: true}); errors.Is(err, errCompacted) {
		p.manager.World.Trace.Sometimes("the cleaner overtakes a mirror", true)
		return false, p.rewrite(t)
	} else if err == nil {
		p.LimitCleaner(next.End)
	}
	return p.Topic != kafka.ConsumerOffsetsTopic, err
}

// isMirrorObsolete reports whether a rewrite would at least halve the mirror.
func (p *partition) isMirrorObsolete() bool {
	limits, total, local := &p.manager.limits, p.term.manifest.Total(), p.Log.SizeBytes()
	size := int64(limits.segmentBytes)
	return total.Bytes > 2*local+size || total.Segments > 2*(local/size)+int64(limits.mirrorSegments)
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
	if err := p.copy(t, &transfer{next: next, end: end}); err != nil {
		return err
	}
	p.term.rewriteTo = 0
	p.LimitCleaner(next.End)
	p.scanForOrphansIn(p.manager.limits.orphanDelay)
	return nil
}
