package storage

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
)

// outcome is a trailer's claim about the transaction with a batch at an offset.
type outcome struct {
	offset  kafka.Offset
	aborted bool
}

// checkSegment checks a segment that has just been committed. follows is set if no records between
// it and the previous one are missing.
func (w *Tiered) checkSegment(who string, p *stored, e remote.Entry, follows bool) {
	key := p.Key(e.Name)
	s, err := remote.DecodeSegment(e, w.run.Bucket.Peek(key))
	if err != nil {
		w.fail(ruleContent, who, "it commits %s: %v", key, err)
		return
	}
	w.run.Sometimes(siteUploaded, true)
	if !follows || p.Mirror {
		clear(p.outcomes)
	}
	if p.Mirror {
		return // replicas compact differently; see mirrorDifference
	}
	all := batchesOf(s.Batches)
	for i, b := range all {
		if i > 0 && b.BaseOffset() != all[i-1].NextOffset() || i == 0 && b.BaseOffset() > e.Base {
			w.fail(ruleContent, who, "%s lacks the records before offset %d", key, b.BaseOffset())
		}
		w.checkOutcome(who, p, &s, b)
	}
	for n, r := range w.replicasOf(p.ID()) {
		if r.Topic == uncleanTopic {
			continue
		}
		for _, own := range localBatches(n, r, e.Base, min(e.End, r.HighWatermark())) {
			if !slices.ContainsFunc(all, func(b batch.Batch) bool { return bytes.Equal(b, own) }) &&
				!w.run.MayBeCorrupt(p.ID()) {
				w.fail(ruleContent, who, "%s differs from %s at offset %d", key, n.Name(), own.BaseOffset())
			}
		}
	}
}

// checkOutcome checks that the trailers agree with each other and with the transaction's marker.
func (w *Tiered) checkOutcome(who string, p *stored, s *remote.Segment, b batch.Batch) {
	if !b.IsTransactional() {
		return
	}
	id := b.ProducerID()
	now := outcome{b.BaseOffset(), s.IsAborted(id, b.BaseOffset())}
	was, open := p.outcomes[id]
	if p.outcomes[id] = now; b.IsControl() {
		_, kind, _ := batch.ReadEnd(b)
		now.aborted = kind == batch.Abort
		delete(p.outcomes, id)
	}
	if open && was.aborted != now.aborted {
		w.fail(ruleContent, who, "%s: the transaction of producer %d has aborted=%v at offset %d, and "+
			"%v at %d", remote.PartitionPrefix(p.ID()), id, was.aborted, was.offset, now.aborted,
			now.offset)
	}
}

// batchesOf splits data into batches, up to the first corrupt one.
func batchesOf(data []byte) (all []batch.Batch) {
	for {
		b, rest, err := batch.Next(data)
		if err != nil || b.Check() != nil {
			return all
		}
		all, data = append(all, b), rest
	}
}

// localSegment is a .log file.
type localSegment struct {
	name      string
	base, end kafka.Offset
}

// localSegments returns a replica's segments from its local start offset.
func localSegments(n *harness.Node, r *replica.Replica) (all []localSegment) {
	for _, name := range n.DiskOf(r.Log.Dir()).Names(r.Log.Dir()) {
		base, err := strconv.ParseInt(strings.TrimSuffix(name, ".log"), 10, 64)
		if err != nil {
			continue
		}
		if len(all) > 0 {
			all[len(all)-1].end = kafka.Offset(base)
		}
		all = append(all,
			localSegment{r.Log.Dir() + "/" + name, kafka.Offset(base), r.Log.LogEndOffset()})
	}
	return slices.DeleteFunc(all,
		func(s localSegment) bool { return s.end <= r.Log.LocalStartOffset() })
}

// localBatches returns a replica's intact batches that end in (from, to].
func localBatches(n *harness.Node, r *replica.Replica, from, to kafka.Offset) (all []batch.Batch) {
	from = max(from, r.Log.LocalStartOffset())
	for _, s := range localSegments(n, r) {
		if s.end > from && s.base < to {
			data, _ := n.DiskOf(r.Log.Dir()).Contents(s.name)
			all = append(all, batchesOf(data)...)
		}
	}
	all = append(all, batchesOf(r.Log.Unwritten())...)
	return slices.DeleteFunc(all,
		func(b batch.Batch) bool { return b.NextOffset() <= from || b.NextOffset() > to })
}
