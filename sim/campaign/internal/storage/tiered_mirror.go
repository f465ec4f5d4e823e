package storage

import (
	"fmt"
	"maps"
	"slices"

	"odradek/core/batch"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
)

// replay describes the committed value of each key in the offsets [start, end) of a topic.
type replay struct {
	topic      string
	start, end kafka.Offset
	values     map[string]string
}

func (r replay) apply(b batch.Batch, aborted bool) {
	for records := b.Records(batch.Limits{}); !b.IsControl() && !aborted && records.Next(); {
		one := records.Record()
		offset := b.Offset(one)
		key := string(one.Key)
		if one.Key == nil {
			key = fmt.Sprint("none at ", offset)
		}
		switch {
		case offset < r.start || offset >= r.end:
		case one.Value == nil:
			delete(r.values, key)
		default:
			r.values[key] = r.describe(offset, one.Key, one.Value)
		}
	}
}

// describe identifies a committed offset by what was committed, and another value by its position.
func (r replay) describe(offset kafka.Offset, key, value []byte) string {
	if r.topic == kafka.ConsumerOffsetsTopic {
		parsed, err := record.Parse(key, value)
		if commit, ok := parsed.(*record.OffsetCommit); ok && err == nil {
			v := commit.Value
			return fmt.Sprintf("commit %d %d %v %s", v.Offset, v.LeaderEpoch, v.TopicID, v.Metadata)
		}
	}
	return fmt.Sprint("offset ", offset)
}

// replayLog replays a replica's files. It ends earlier if they lack the last batches or markers.
func replayLog(n *harness.Node, r *replica.Replica, start, end kafka.Offset) replay {
	all := localBatches(n, r, start, r.Log.LogEndOffset())
	local := replay{r.Topic, start, start, map[string]string{}}
	if len(all) > 0 {
		local.end = min(end, all[len(all)-1].NextOffset())
	}
	aborted, aborts := make([]bool, len(all)), map[kafka.ProducerID]bool{}
	for i, b := range slices.Backward(all) {
		if _, kind, ok := batch.ReadEnd(b); b.IsControl() && ok {
			aborts[b.ProducerID()] = kind == batch.Abort
		}
		abort, ended := aborts[b.ProducerID()]
		if b.IsTransactional() && !ended && b.RecordCount() > 0 {
			local.end = min(local.end, b.BaseOffset())
		}
		aborted[i] = b.IsTransactional() && abort
	}
	for i, b := range all {
		local.apply(b, aborted[i])
	}
	return local
}

// mirrorDifference describes a key that a restore would lose, resurrect or give another value than
// it has in the log below an offset. It returns "" if there is none.
func (w *Tiered) mirrorDifference(n *harness.Node, r *replica.Replica, p *stored,
	end kafka.Offset) string {
	if n.DiskOf(r.Log.Dir()).Garbled(r.Log.Dir()) || w.run.Corruption.Affects(p.ID()) {
		return ""
	}
	local := replayLog(n, r, max(p.Start, r.Log.LogStartOffset()), end)
	mirrored := replay{r.Topic, local.start, local.end, map[string]string{}}
	for _, e := range p.segments {
		s, _ := remote.DecodeSegment(e, w.run.Bucket.Peek(p.Key(e.Name))) // see checkSegment
		for _, b := range batchesOf(s.Batches) {
			mirrored.apply(b, b.IsTransactional() && s.IsAborted(b.ProducerID(), b.BaseOffset()))
		}
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(local.values)), maps.Keys(mirrored.values))
	slices.Sort(keys)
	for _, key := range keys {
		if got, want := mirrored.values[key], local.values[key]; got != want {
			return fmt.Sprintf("has %q for key %q below offset %d, but its mirror has %q", want, key,
				local.end, got)
		}
	}
	return ""
}
