package observe

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// Written is a data record that a partition has, or had until a cleanup.
type Written struct {
	Headers []batch.Header
	Offset  int64
	Epoch   int32
	// Transaction is as in Record.
	Transaction string
	// Compacted or Deleted is set if the record is gone because of compaction, or because the log
	// start offset has passed it.
	Compacted, Deleted bool
}

// cleanedEntry is an entry that compaction or deletion has removed from some replica.
type cleanedEntry struct {
	entry
	deleted bool
}

// LeaderLog returns the records of a partition's leader as if there had been no cleanup. It fails
// if there is no running leader with an intact log.
func (o *Observer) LeaderLog(topic string, partition kafka.Partition) ([]Written, error) {
	r, err := o.runningLeader(topic, partition)
	if err != nil {
		return nil, fmt.Errorf("%s %w", partitionName(topic, partition), err)
	}
	entries := slices.Clip(r.entries)
	gone := map[kafka.Offset]cleanedEntry{}
	for offset, e := range o.cleaned[r.id] {
		if _, kept := search(r.entries, offset); !kept && int64(offset) < r.state.LogEndOffset {
			gone[offset] = e
			entries = append(entries, e.entry)
		}
	}
	if len(gone) > 0 {
		slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.offset, b.offset) })
	}
	written := make([]Written, 0, len(entries))
	commits := map[kafka.ProducerID]bool{}
	for _, e := range slices.Backward(entries) {
		if e.control {
			commits[e.producer] = e.commits
			continue
		}
		cleaned, isGone := gone[e.offset]
		written = append(written, Written{
			Headers:     e.Headers,
			Offset:      int64(e.offset),
			Epoch:       int32(e.epoch),
			Transaction: e.outcome(commits),
			Compacted:   isGone && !cleaned.deleted,
			Deleted:     cleaned.deleted,
		})
	}
	slices.Reverse(written)
	return written, nil
}

// runningLeader returns an error that continues a sentence about the partition.
func (o *Observer) runningLeader(topic string, partition kafka.Partition) (*replicaView, error) {
	t := o.metadata.Topic(topic)
	if t == nil {
		return nil, errors.New("does not exist")
	}
	n := o.node(t.Partition(partition).Leader)
	if n == nil {
		return nil, errors.New("has no leader")
	}
	r := n.replicas[kafka.TopicPartition{Topic: t.ID, Partition: partition}]
	live := n.Replica(topic, partition)
	if r == nil || live == nil || live.Log != r.log || live.Log.Failed() != nil {
		return nil, fmt.Errorf("is offline on its leader, %s", n.Name())
	}
	if r.isCorrupt() {
		return nil, fmt.Errorf("is corrupt on its leader, %s", n.Name())
	}
	if int64(r.reader.next) < r.state.LogEndOffset {
		return nil, fmt.Errorf("cannot be inspected from offset %d on", r.reader.next)
	}
	return r, nil
}

// keepCleaned saves those of a replica's former entries that are gone although its log still
// extends beyond them. It reports those that had diverged, because no truncation will.
func (o *Observer) keepCleaned(r *replicaView, former []entry) {
	last := len(former) - 1
	if last < 0 || (last < len(r.entries) && r.entries[last].offset == former[last].offset) {
		return
	}
	if o.cleaned[r.id] == nil {
		o.cleaned[r.id] = map[kafka.Offset]cleanedEntry{}
	}
	var diverged []entry
	for _, e := range former {
		_, kept := search(r.entries, e.offset)
		deleted := int64(e.offset) < r.state.LogStartOffset
		if kept || int64(e.offset) >= r.state.LogEndOffset || (e.corrupt && !deleted) {
			continue
		}
		e.corrupt = false
		if o.saveCleaned(r, cleanedEntry{e, deleted}) {
			diverged = append(diverged, e)
		}
	}
	o.narrateRemoval(r, diverged, "has cleaned up %s that the leader of %s lacks")
}

// saveCleaned saves an entry, and reports whether it diverges from the latest leader's log. Only an
// entry of that log replaces another, so a stale replica cannot change what was removed, or how.
func (o *Observer) saveCleaned(r *replicaView, e cleanedEntry) (diverged bool) {
	cleaned := o.cleaned[r.id]
	leader := o.lastLeaderView(r.id)
	if _, saved := cleaned[e.offset]; !saved || r == leader {
		cleaned[e.offset] = e
	}
	if leader == nil {
		return false
	}
	i, found := search(leader.entries, e.offset)
	if !found {
		return int64(e.offset) >= leader.state.LogEndOffset || cleaned[e.offset].epoch != e.epoch
	}
	if leader.entries[i].epoch != e.epoch {
		return true
	}
	cleaned[e.offset] = e
	return false
}

// lastLeaderView returns the replica of a partition's latest leader, or nil.
func (o *Observer) lastLeaderView(id kafka.TopicPartition) *replicaView {
	if n := o.node(o.lastLeaders[id]); n != nil {
		return n.replicas[id]
	}
	return nil
}
