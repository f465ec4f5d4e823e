package ancestry

import "math"

// Unbounded is the end of the records that a topic shares with itself.
const Unbounded = math.MaxInt64

// Report describes the restores of a cluster and of some of its topics.
type Report struct {
	Cluster
	// Topics are in the order of the request.
	Topics []Topic
	// HasStore is set if the broker has a store, without which nothing is restored or recovered.
	HasStore bool
	Offsets  Offsets
}

// Cluster describes the latest restore from another cluster's bucket. It is zero if there was none.
type Cluster struct {
	// Generation is the bucket's generation that the restore has claimed. It exceeds that of every
	// earlier cluster, even of one that uploaded nothing.
	Generation int64 `json:"generation"`
	// Unfinished is set while a restore of the whole cluster runs or waits to be resumed. Topics and
	// offsets may be missing, so applications must wait, without joining their groups.
	Unfinished bool `json:"unfinished,omitempty"`
	// Rehearsal is set in a copy of a cluster that may still be running.
	Rehearsal bool `json:"rehearsal,omitempty"`
}

// Topic is the ancestry of a topic.
type Topic struct {
	// ID is the current topic ID, or zero if the topic does not exist.
	ID [16]byte
	// Ancestors are the topic's earlier IDs, oldest first.
	Ancestors []Ancestor
	// Losses are those under the current ID, by partition and then oldest first.
	Losses []Loss
}

// Ancestor is a topic that a restore has replaced.
type Ancestor struct {
	// ID is zero if the backup does not have it.
	ID [16]byte `json:"id"`
	// Ends has, for each partition, the offset after the ancestor's last restored record. The markers
	// of the transactions that were open there follow it. Partitions beyond the list end at 0.
	Ends []int64 `json:"ends"`
	// NotBackedUp is set if the bucket had no copy of the topic, which was created empty.
	NotBackedUp bool `json:"not_backed_up,omitempty"`
	// HasLoss is set if records below Ends are missing, because objects were lost.
	HasLoss bool `json:"damaged,omitempty"`
}

// End returns the offset after the ancestor's last restored record in a partition.
func (a Ancestor) End(partition int32) int64 {
	if partition < 0 || int(partition) >= len(a.Ends) {
		return 0
	}
	return a.Ends[partition]
}

// Continues reports whether id is that of the topic or of an ancestor.
func (t Topic) Continues(id [16]byte) bool {
	_, related := t.Shared(id, 0)
	return related
}

// Shared returns the offset below which a partition has the same records as in the topic with an
// ID, or Unbounded for the current ID. related is false for any other topic, such as a deleted one.
func (t Topic) Shared(id [16]byte, partition int32) (end int64, related bool) {
	if id == [16]byte{} {
		return 0, false
	}
	if id == t.ID {
		return Unbounded, true
	}
	end = Unbounded
	for i := len(t.Ancestors) - 1; i >= 0; i-- {
		end = min(end, t.Ancestors[i].End(partition))
		if t.Ancestors[i].ID == id {
			return end, true
		}
	}
	return 0, false
}

// Origin returns the ID that the topic had when the record at an offset was written. Together with
// the partition and the offset, it identifies one record, also among those that were lost.
func (t Topic) Origin(partition int32, offset int64) [16]byte {
	origin := t.ID
	for i := len(t.Ancestors) - 1; i >= 0 && offset < t.Ancestors[i].End(partition); i-- {
		origin = t.Ancestors[i].ID
	}
	return origin
}
