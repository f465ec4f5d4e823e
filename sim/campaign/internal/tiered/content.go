package tiered

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/internal/tiered/remote"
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
func (w *Workload) checkSegment(who string, p *stored, e remote.Entry, follows bool) {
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
		return // replicas compact differently; see compareMirror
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
				len(n.DiskOf(r.Log.Dir()).FlippedBits()) == 0 && !w.run.Corruption.Affects(p.ID()) {
				w.fail(ruleContent, who, "%s differs from %s at offset %d", key, n.Name(), own.BaseOffset())
			}
		}
	}
}

// checkOutcome checks that the trailers agree with each other and with the transaction's marker.
func (w *Workload) checkOutcome(who string, p *stored, s *remote.Segment, b batch.Batch) {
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
	return slices.DeleteFunc(all,
		func(b batch.Batch) bool { return b.NextOffset() <= from || b.NextOffset() > to })
}

// values maps each key that has a committed value to that value's offset.
type values map[string]kafka.Offset

func (v values) apply(b batch.Batch, start kafka.Offset, aborted bool) {
	for records := b.Records(batch.Limits{}); !b.IsControl() && !aborted && records.Next(); {
		one := records.Record()
		if b.Offset(one) < start || one.Key == nil {
			continue
		}
		if v[string(one.Key)] = b.Offset(one); one.Value == nil {
			delete(v, string(one.Key))
		}
	}
}

// compareMirror checks that a restore of a compacted partition would neither lose nor resurrect a
// key. The mirror must have caught up.
func (w *Workload) compareMirror(n *harness.Node, r *replica.Replica, p *stored) {
	if len(n.DiskOf(r.Log.Dir()).FlippedBits()) > 0 || w.run.Corruption.Affects(p.ID()) {
		return
	}
	start, mirrored, local := max(p.Start, r.Log.LogStartOffset()), values{}, values{}
	for _, e := range p.segments {
		s, _ := remote.DecodeSegment(e, w.run.Bucket.Peek(p.Key(e.Name))) // see checkSegment
		for _, b := range batchesOf(s.Batches) {
			mirrored.apply(b, start, b.IsTransactional() && s.IsAborted(b.ProducerID(), b.BaseOffset()))
		}
	}
	all := localBatches(n, r, start, r.Log.LogEndOffset())
	aborted, aborts := make([]bool, len(all)), map[kafka.ProducerID]bool{}
	for i, b := range slices.Backward(all) {
		if _, kind, ok := batch.ReadEnd(b); b.IsControl() && ok {
			aborts[b.ProducerID()] = kind == batch.Abort
		}
		aborted[i] = b.IsTransactional() && aborts[b.ProducerID()]
	}
	for i, b := range all {
		local.apply(b, start, aborted[i] || b.NextOffset() > p.End)
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(local)), maps.Keys(mirrored))
	slices.Sort(keys)
	for _, key := range keys {
		want, exists := local[key]
		if got, found := mirrored[key]; got != want || found != exists {
			w.fail(ruleContent, n.Name(), "%s up to offset %d, key %q: the mirror has offset %d (%v), "+
				"the log %d (%v)", r.Log.Dir(), p.End, key, got, found, want, exists)
			return
		}
	}
}
