package observe

import (
	"cmp"
	"slices"
	"strings"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/replica"
)

// replicaView is a copy of a replica as of its shard's last turn. With it, the observer can show a
// node that is down, and name the records that a truncation or a crash has removed.
type replicaView struct {
	node  *nodeView
	id    kafka.TopicPartition
	topic string
	// state has the role and the offsets.
	state   Replica
	entries []entry

	log    *log.Log
	reader segmentReader
	// rewrites and resets are the log's counters, and files is the list of its directory.
	rewrites int64
	resets   int
	files    []string
	// powerLosses is the counter of the node's disk.
	powerLosses int
}

// entry is a record together with the fields of its batch.
type entry struct {
	batch.Record
	offset        kafka.Offset
	timestamp     kafka.Timestamp
	producer      kafka.ProducerID
	epoch         kafka.LeaderEpoch
	transactional bool
	control       bool
	// commits is set for a commit marker.
	commits bool
	corrupt bool
}

// sampleReplica updates a view from its replica, which may be nil, and reports removed records.
func (o *Observer) sampleReplica(r *replicaView, live *replica.Replica) {
	if live == nil || live.Log.Failed() != nil {
		return
	}
	before := r.state
	reopened := live.Log != r.log
	reset := live.Log.Resets() != r.resets
	rewritten := live.Log.Rewrites() != r.rewrites
	if !reset {
		defer o.keepCleaned(r, r.entries)
	}
	r.copyState(live)
	if !reopened && !reset && r.state.LogStartOffset > before.LogStartOffset {
		o.narrateDeletion(r, r.dropDeleted())
	}
	switch {
	case reopened:
		o.narrateRemoval(r, r.beyondEnd(r.reload()), "reopens %[2]s without %[1]s")
	case reset:
		o.narrateRemoval(r, r.reload(), "discards %s of %s to replicate it again")
	case r.state.LogEndOffset < before.LogEndOffset:
		o.narrateRemoval(r, r.beyondEnd(r.reload()), "truncates %s from %s")
	case r.segmentsSwapped() || rewritten:
		o.narrateCompaction(r, r.reload())
	case r.state.LogEndOffset > before.LogEndOffset:
		r.readAppended()
	}
}

// dropReassigned drops the replicas that a node has deleted after a reassignment. Its own metadata
// does not suffice, because a node that is starting may have an image from before its assignment.
func (o *Observer) dropReassigned(n *nodeView) {
	for id := range partitionsOf(o.metadata) {
		r := n.replicas[id]
		if r == nil || slices.Contains(o.metadata.Partition(id).Replicas, n.ID) {
			continue
		}
		if known := n.metadata.Partition(id); known != nil && !slices.Contains(known.Replicas, n.ID) {
			o.dropReplica(r, "deletes %s of %s after a reassignment")
		}
	}
}

// dropReplica deletes a view, and reports its records as narrateRemoval does.
func (o *Observer) dropReplica(r *replicaView, format string) {
	removed := r.entries
	r.entries = nil
	delete(r.node.replicas, r.id)
	o.narrateRemoval(r, removed, format)
}

func (r *replicaView) copyState(live *replica.Replica) {
	r.log = live.Log
	r.rewrites = r.log.Rewrites()
	r.resets = r.log.Resets()
	r.powerLosses = r.node.Disk().PowerLosses()
	r.state = Replica{
		Role:             live.Role().String(),
		LeaderEpoch:      int32(live.Epoch()),
		LogStartOffset:   int64(r.log.LogStartOffset()),
		LogEndOffset:     int64(r.log.LogEndOffset()),
		FlushedOffset:    int64(min(r.log.DurableEndOffset(), r.log.LogEndOffset())),
		HighWatermark:    int64(live.HighWatermark()),
		LastStableOffset: int64(live.LastStableOffset()),
	}
}

// segmentsSwapped reports whether compaction may have replaced files since the last call. The log
// counts a rewrite when the cleaner starts, and the files change several turns later.
func (r *replicaView) segmentsSwapped() bool {
	if r.rewrites == 0 {
		return false
	}
	before := r.files
	_, r.files = r.reader.files()
	if slices.Equal(before, r.files) {
		return false
	}
	return slices.ContainsFunc(before, func(name string) bool {
		_, exists := slices.BinarySearch(r.files, name)
		return !exists && strings.Contains(name, ".log")
	})
}

// dropDeleted removes the entries below the log start offset, and returns them.
func (r *replicaView) dropDeleted() []entry {
	count, _ := search(r.entries, kafka.Offset(r.state.LogStartOffset))
	deleted := r.entries[:count]
	r.entries = r.entries[count:]
	return deleted
}

// beyondEnd returns those entries that are at or after the log end offset.
func (r *replicaView) beyondEnd(entries []entry) []entry {
	first, _ := search(entries, kafka.Offset(r.state.LogEndOffset))
	return entries[first:]
}

// reload reads the whole log again, and returns the entries that it no longer has. Those that
// corruption has made unreadable remain, with a mark.
func (r *replicaView) reload() (removed []entry) {
	old := r.entries
	start := kafka.Offset(r.state.LogStartOffset)
	end := kafka.Offset(r.state.LogEndOffset)
	r.entries = nil
	r.reader = segmentReader{node: r.node.Node, dir: r.log.Dir(), next: start}
	r.readAppended()
	var unreadable []entry
	for _, e := range old {
		_, found := search(r.entries, e.offset)
		switch {
		case found:
		case r.reader.corrupt && start <= e.offset && e.offset < end:
			e.corrupt = true
			unreadable = append(unreadable, e)
		default:
			removed = append(removed, e)
		}
	}
	r.entries = append(r.entries, unreadable...)
	slices.SortFunc(r.entries, func(a, b entry) int { return cmp.Compare(a.offset, b.offset) })
	return removed
}

// markCorruption marks the entries whose batches have become invalid. It removes none: the segments
// of a node that is down may lack records that recovery will restore from the journal.
func (r *replicaView) markCorruption() {
	if r.log == nil {
		return
	}
	fresh := *r
	fresh.reload()
	if fresh.reader.corrupt {
		r.entries = fresh.entries
	}
}

func (r *replicaView) readAppended() {
	for _, b := range r.reader.read(kafka.Offset(r.state.LogEndOffset), r.log.Unwritten()) {
		e := entry{
			producer:      b.ProducerID(),
			epoch:         b.LeaderEpoch(),
			transactional: b.IsTransactional(),
			control:       b.IsControl(),
		}
		if e.control {
			_, kind, _ := batch.ReadEnd(b)
			e.commits = kind == batch.Commit
		}
		for records := b.Records(batch.Limits{}); records.Next(); {
			e.Record = records.Record()
			e.Headers = slices.Clone(e.Headers)
			e.offset = b.Offset(e.Record)
			e.timestamp = b.Timestamp(e.Record)
			if int64(e.offset) >= r.state.LogStartOffset {
				r.entries = append(r.entries, e)
			}
		}
	}
}

func (r *replicaView) name() string { return partitionName(r.topic, r.id.Partition) }

// search returns the index of the first entry at or after an offset.
func search(entries []entry, offset kafka.Offset) (index int, found bool) {
	return slices.BinarySearchFunc(entries, offset, func(e entry, offset kafka.Offset) int {
		return cmp.Compare(e.offset, offset)
	})
}
