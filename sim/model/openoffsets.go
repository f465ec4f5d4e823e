package model

import (
	"slices"

	"odradek/core/kafka"
)

// OpenOffset is an offset committed in a transaction whose marker has not been written yet. Until
// then, OffsetFetch returns the previous offset, or UNSTABLE_OFFSET_COMMIT if it requires stable
// offsets. If a partition has several commits, the one written last wins, regardless of the order
// in which their transactions end.
type OpenOffset struct {
	// Transaction is the transactional ID.
	Transaction string
	Offset      GroupOffset
	// Overtaken is set once a later commit has superseded this one.
	Overtaken bool
}

// open returns a partition's pending transactional offsets.
func (g *Group) open(topic string, partition int32) (all []*OpenOffset) {
	for _, o := range g.Open {
		if o.Offset.Topic == topic && o.Offset.Partition == partition {
			all = append(all, o)
		}
	}
	return all
}

// commitOpen adds a transactional offset. It replaces any earlier offset of the same transaction
// for the partition.
func (g *Group) commitOpen(transaction string, one GroupOffset) {
	g.Open = slices.DeleteFunc(g.Open, func(o *OpenOffset) bool {
		return o.Transaction == transaction && o.Offset.Topic == one.Topic &&
			o.Offset.Partition == one.Partition
	})
	g.Open = append(g.Open, &OpenOffset{Transaction: transaction, Offset: one})
}

// put stores a committed offset.
func (g *Group) put(one GroupOffset) {
	if before := g.offset(one.Topic, one.Partition); before != nil {
		*before = one
		return
	}
	g.Offsets = append(g.Offsets, &one)
}

// endCommits applies or discards a transaction's offsets.
func (g *Group) endCommits(transaction string, commit bool) {
	for _, o := range slices.Clone(g.Open) {
		if o.Transaction != transaction {
			continue
		}
		if commit && !o.Overtaken {
			for _, older := range g.open(o.Offset.Topic, o.Offset.Partition) {
				if older == o {
					break
				}
				older.Overtaken = true
			}
			g.put(o.Offset)
		}
		g.Open = slices.DeleteFunc(g.Open, func(other *OpenOffset) bool { return other == o })
	}
}

// learnCommits infers from an OffsetFetch result whether transaction markers have been written.
// seen is the observed result, or nil if the response omits the partition. For each transaction
// that is committing or aborting and has an offset for the partition, learnCommits works out the
// result to expect before the marker is written. If seen differs from that result, the marker must
// have been written, so learnCommits applies it.
func (k *Kafka) learnCommits(g *Group, topic string, partition int32, stable bool,
	seen *fetchedPartition) {
	if g == nil {
		return
	}
	for _, o := range g.open(topic, partition) {
		t := k.transaction(o.Transaction)
		if !t.prepared() {
			continue
		}
		before := g.read(topic, kafka.TopicID{}, partition)
		holds := seen == nil && before.Offset < 0
		if seen != nil {
			holds = kafka.ErrorCode(seen.ErrorCode) == kafka.ErrUnstableOffsetCommit
			if !stable {
				holds = seen.Offset == before.Offset && seen.LeaderEpoch == before.LeaderEpoch &&
					(seen.Metadata == nil || *seen.Metadata == before.Metadata)
			}
		}
		if !holds {
			k.applyMarker(t, k.offsetsPartition(g.Name))
		}
	}
}

// observedOffset returns a partition's entry in an observed group result, or nil.
func observedOffset(seen *fetchedGroup, topic string, id kafka.TopicID,
	partition int32) *fetchedPartition {
	for i := range seen.Topics {
		t := &seen.Topics[i]
		for j := range t.Partitions {
			if t.Topic == topic && t.TopicID == id && t.Partitions[j].Partition == partition {
				return &t.Partitions[j]
			}
		}
	}
	return nil
}

// offsetResult returns the OffsetFetch result for an offset. If stable is set and a transactional
// offset is pending, it is UNSTABLE_OFFSET_COMMIT.
func (g *Group) offsetResult(o *GroupOffset, stable bool) fetchedPartition {
	if g == nil || !stable || len(g.open(o.Topic, o.Partition)) == 0 {
		return o.result()
	}
	unstable := GroupOffset{Partition: o.Partition, Offset: -1, LeaderEpoch: -1}
	result := unstable.result()
	result.ErrorCode = int16(kafka.ErrUnstableOffsetCommit)
	return result
}
