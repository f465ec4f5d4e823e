package invariants

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/replica"
	"odradek/sim/disk"
	"odradek/sim/server"
)

// Each replica compacts on its own schedule, so replicas hold different records. A read_committed
// consumer must nevertheless build the same state from each of them.

// effectiveState is the result of replaying a replica's log.
type effectiveState struct {
	// latest is each key's newest committed record.
	latest map[string]keyVersion
	// open are the records of each producer's transaction that has no marker.
	open map[kafka.ProducerID][]keyVersion
	// expirable counts the tombstones, and the markers of transactions that have no batch left.
	expirable int
}

type keyVersion struct {
	key    string
	offset kafka.Offset
	// live is false for a tombstone.
	live bool
}

func (k keyVersion) String() string {
	if !k.live {
		return "no value"
	}
	return fmt.Sprint("the value at offset ", k.offset)
}

// CompareReplicas checks each compacted partition's followers against its leader. It skips
// followers that have not caught up.
func (c *Checker) CompareReplicas() {
	c.Check()
	for _, leader := range c.replicas {
		for _, other := range c.replicas {
			if leader.Leads() && other.id == leader.id && other.node != leader.node &&
				other.HighWatermark() == leader.HighWatermark() &&
				max(leader.Log.CompactedEndOffset(), other.Log.CompactedEndOffset()) > 0 {
				c.compareStates(leader, other)
			}
		}
	}
}

func (c *Checker) compareStates(leader, other observedReplica) {
	start := max(leader.Log.LogStartOffset(), other.Log.LogStartOffset())
	want, got := leader.replay(start), other.replay(start)
	if want == nil || got == nil {
		return
	}
	differs := func(what string, got, want any) {
		c.violation("I-CompactedState", "All replicas agree on each key's value and on each "+
			"transaction's outcome.", other.node, "%s-%d, %s: it has %v, the leader has %v", other.Topic,
			other.id.Partition, what, got, want)
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(want.latest)), maps.Keys(got.latest))
	slices.Sort(keys)
	for _, key := range keys {
		if a, b := got.latest[key], want.latest[key]; a != b && (a.live || b.live) {
			differs(fmt.Sprintf("key %q", key), a, b)
			return
		}
	}
	if !maps.EqualFunc(got.open, want.open, slices.Equal) {
		differs("open transactions", got.open, want.open)
	}
	// Compare last stable offsets only if no records were deleted: a replica that caught up after a
	// deletion does not know of transactions that began below the log start offset.
	if a, b := other.LastStableOffset(), leader.LastStableOffset(); a != b && start == 0 {
		differs("last stable offset", a, b)
	}
}

// replay reads a replica's segment files from start up to its high watermark. It takes no simulated
// time, so no compaction interferes. It returns nil if a fault has corrupted the files.
func (r observedReplica) replay(start kafka.Offset) *effectiveState {
	s := &effectiveState{latest: map[string]keyVersion{}, open: map[kafka.ProducerID][]keyVersion{}}
	disk := r.disk()
	if r.Log.Failed() != nil || disk.Garbled(r.Log.Dir()) {
		return nil
	}
	var parts [][]byte
	for _, name := range disk.Names(r.Log.Dir()) {
		if strings.HasSuffix(name, ".log") {
			contents, _ := disk.Contents(r.Log.Dir() + "/" + name)
			parts = append(parts, contents)
		}
	}
	for _, rest := range append(parts, r.Log.Unwritten()) {
		for len(rest) > 0 {
			b, more, err := batch.Next(rest)
			if err != nil || b.Check() != nil {
				return nil
			}
			if rest = more; b.LastOffset() >= start && b.LastOffset() < r.HighWatermark() {
				s.apply(b, start)
			}
		}
	}
	return s
}

// disk returns the disk that contains the replica's directory.
func (r observedReplica) disk() *disk.Disk {
	for _, dir := range r.node.LogDirs {
		if dir.Disk.Names(r.Log.Dir()) != nil {
			return dir.Disk
		}
	}
	return r.node.Disk()
}

func (s *effectiveState) apply(b batch.Batch, start kafka.Offset) {
	if b.IsControl() {
		if _, kind, ok := batch.ReadEnd(b); ok {
			s.endTransaction(b.ProducerID(), kind)
		}
		return
	}
	var versions []keyVersion
	for records := b.Records(batch.Limits{}); records.Next(); {
		if one := records.Record(); one.Key != nil && b.Offset(one) >= start {
			versions = append(versions, keyVersion{string(one.Key), b.Offset(one), one.Value != nil})
		}
	}
	if b.IsTransactional() {
		s.open[b.ProducerID()] = append(s.open[b.ProducerID()], versions...)
	} else {
		s.commit(versions)
	}
}

func (s *effectiveState) endTransaction(id kafka.ProducerID, kind batch.ControlType) {
	if versions, found := s.open[id]; !found {
		s.expirable++
	} else if kind == batch.Commit {
		s.commit(versions)
	}
	delete(s.open, id)
}

func (s *effectiveState) commit(versions []keyVersion) {
	for _, one := range versions {
		if one.offset >= s.latest[one.key].offset {
			s.latest[one.key] = one
		}
		if !one.live {
			s.expirable++
		}
	}
}

// CountExpirable counts the tombstones and the markers of empty transactions in a node's replica.
func CountExpirable(n *server.Node, r *replica.Replica) int {
	if s := (observedReplica{Replica: r, node: n}).replay(r.Log.LogStartOffset()); s != nil {
		return s.expirable
	}
	return 0
}
