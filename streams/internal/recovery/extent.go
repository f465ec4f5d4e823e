package recovery

import (
	"slices"
	"strings"

	"odradek/core/protocol/ancestry"
)

// Extent is the part of a topic that a task has written, or has loaded into a global table.
type Extent struct {
	Topic string
	ID    uint32 // the checksum of the topic ID
	// Ends has, for each partition, an offset that follows all those records, and that the partition
	// had reached at the commit. It is empty if there was no space for it.
	Ends []int64
}

func (x Extent) idIn(t ancestry.Topic) [16]byte {
	return identify(t, func(id [16]byte) bool { return checksum(id) == x.ID })
}

// Extents is sorted by topic.
type Extents []Extent

// Tracks reports whether there is an extent of the topic with this name and ID.
func (all Extents) Tracks(topic string, id [16]byte) bool {
	i, found := all.find(topic)
	return found && all[i].ID == checksum(id)
}

// EndsOf returns the Ends of the topic with this name and ID, or nil.
func (all Extents) EndsOf(topic string, id [16]byte) []int64 {
	if !all.Tracks(topic, id) {
		return nil
	}
	i, _ := all.find(topic)
	return all[i].Ends
}

// IsRestored reports whether a restore has replaced the topic of an extent with t.
func (all Extents) IsRestored(topic string, t ancestry.Topic) bool {
	i, found := all.find(topic)
	return found && restoresSince(t, all[i].idIn(t)) > 0
}

// Track adds or replaces an extent. It copies ends.
func (all *Extents) Track(topic string, id [16]byte, ends []int64) {
	i, found := all.find(topic)
	if !found {
		*all = slices.Insert(*all, i, Extent{})
	}
	(*all)[i] = Extent{Topic: topic, ID: checksum(id), Ends: slices.Clone(ends)}
}

// Raise is like Track, but keeps the ends that are higher.
func (all *Extents) Raise(topic string, id [16]byte, ends []int64) {
	var former []int64
	i, _ := all.find(topic)
	if all.Tracks(topic, id) {
		former = (*all)[i].Ends
	}
	all.Track(topic, id, ends)
	for p, end := range ends {
		(*all)[i].Ends[p] = max(end, at(former, int32(p)))
	}
}

func (all Extents) find(topic string) (int, bool) {
	return slices.BinarySearchFunc(all, topic,
		func(x Extent, topic string) int { return strings.Compare(x.Topic, topic) })
}

func (e *encoder) extents(all Extents) {
	e.count(len(all))
	for _, x := range all {
		e.text(x.Topic)
		e.number(int64(x.ID))
		e.numbers(x.Ends)
	}
}

func (d *decoder) extents() (all Extents) {
	for range d.count() {
		all = append(all, Extent{Topic: d.text(), ID: uint32(d.number()), Ends: d.numbers()})
	}
	return all
}
