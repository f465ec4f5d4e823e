package check

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"
)

// view holds one partition's operations and the facts derived from them.
type view struct {
	name     string
	rules    Rules
	history  *History
	gone     bool
	produces []*Produce
	fetches  []*Fetch
	lists    []*ListOffsets
	deletes  []*DeleteRecords
	scans    []*Scan
	// final is the last scan, or nil.
	final *Scan

	// owners maps a record's hash to the produce that wrote it.
	owners map[Hash]owner
	// places holds the known positions of batches, unsorted.
	places []place
	// firstPlace[i] is the index of the first place of produces[i], or -1. The others are linked by
	// place.next.
	firstPlace []int32
	// unknownRecords were read but never produced.
	unknownRecords []sighting
	// keyIndex caches the result of keyed.
	keyIndex *keys
	// open lists the reasons why the history is inconclusive.
	open []string
	// ambiguous is set if two records have the same hash, which makes every check impossible.
	ambiguous bool
	// failed is set if any check found a violation. inverted is set if checkLinearizable found two
	// operations whose order in the log contradicts real time.
	failed, inverted bool
}

// owner locates a record by its produce and its index in the batch.
type owner struct{ produce, index int32 }

// sighting is a record and the operation that read it.
type sighting struct {
	record Record
	by     Operation
}

// place is a position at which a batch certainly is, or was, in the committed log: the broker
// acknowledged it there with acks=all, or a client read it there.
type place struct {
	produce int32
	next    int32
	base    kafka.Offset
	// before is the earliest event at which the batch was certainly there.
	before Event
	// acknowledged is set if base is the offset in the produce response.
	acknowledged bool
	// readBy is the ID of the first operation that read the batch at this place.
	readBy int
	read   bool
}

// views splits a history by partition, sorted by topic ID and partition.
func views(h *History) []*view {
	byPartition := map[kafka.TopicPartition]*view{}
	var partitions []kafka.TopicPartition
	of := func(partition kafka.TopicPartition) *view {
		v := byPartition[partition]
		if v == nil {
			v = &view{name: partitionName(h, partition), rules: h.Rules, history: h}
			byPartition[partition] = v
			partitions = append(partitions, partition)
		}
		return v
	}
	for i := range h.Produces {
		v := of(h.Produces[i].Partition)
		v.produces = append(v.produces, &h.Produces[i])
	}
	for i := range h.Fetches {
		if f := &h.Fetches[i]; f.Outcome == OK {
			v := of(f.Partition)
			v.fetches = append(v.fetches, f)
		}
	}
	for i := range h.Lists {
		if l := &h.Lists[i]; l.Outcome == OK {
			v := of(l.Partition)
			v.lists = append(v.lists, l)
		}
	}
	for i := range h.Deletes {
		if d := &h.Deletes[i]; d.Outcome != Failed {
			v := of(d.Partition)
			v.deletes = append(v.deletes, d)
		}
	}
	for i := range h.Scans {
		v := of(h.Scans[i].Partition)
		v.scans = append(v.scans, &h.Scans[i])
	}
	for _, partition := range h.Gone {
		of(partition).gone = true
	}
	order.Sort(partitions, kafka.TopicPartition.Compare)
	all := make([]*view, len(partitions))
	for i, partition := range partitions {
		all[i] = byPartition[partition]
		all[i].derive()
	}
	return all
}

func partitionName(h *History, partition kafka.TopicPartition) string {
	topic, named := h.Names[partition.Topic]
	if !named {
		topic = partition.Topic.String()
	}
	return fmt.Sprintf("%s-%d", topic, partition.Partition)
}

// derive sorts the operations and determines each record's owner and each batch's places.
func (v *view) derive() {
	byCall := func(a, b *Produce) int { return cmp.Compare(a.Call, b.Call) }
	slices.SortFunc(v.produces, byCall)
	slices.SortFunc(v.fetches, func(a, b *Fetch) int { return cmp.Compare(a.Return, b.Return) })
	slices.SortFunc(v.scans, func(a, b *Scan) int { return cmp.Compare(a.Return, b.Return) })
	v.findFinal()
	v.indexOwners()
	v.firstPlace = make([]int32, len(v.produces))
	for i, p := range v.produces {
		v.firstPlace[i] = -1
		if p.Outcome == OK && p.Acks == AcksAll && p.Base >= 0 {
			v.put(int32(i), p.Base, p.Return).acknowledged = true
		}
	}
	for _, f := range v.fetches {
		v.addSightings(f.Records, f.Operation)
	}
	for _, s := range v.scans {
		v.addSightings(s.Records, s.Operation)
	}
}

// findFinal selects the last scan as the final log, unless a batch was sent after it.
func (v *view) findFinal() {
	if len(v.produces) == 0 {
		return
	}
	last := v.produces[len(v.produces)-1]
	switch {
	case len(v.scans) == 0:
		if !v.gone {
			v.open = append(v.open, "there is no final scan, so the final log is unknown")
		}
	case v.scans[len(v.scans)-1].Call < last.Call:
		v.open = append(v.open, fmt.Sprintf(
			"produce %d was sent after the last scan, so the final log is unknown", last.ID))
	default:
		v.final = v.scans[len(v.scans)-1]
	}
}

func (v *view) indexOwners() {
	records := 0
	for _, p := range v.produces {
		records += len(p.Records)
	}
	v.owners = make(map[Hash]owner, records)
	for i, p := range v.produces {
		for j, hash := range p.Records {
			if first, twice := v.owners[hash]; twice {
				v.open = append(v.open, fmt.Sprintf(
					"produce %d and produce %d have a record in common, so reads are ambiguous: the workload "+
						"must write distinct records",
					v.produces[first.produce].ID, p.ID))
				v.ambiguous = true
				return
			}
			v.owners[hash] = owner{int32(i), int32(j)}
		}
	}
}

// addSightings records the places of the batches that an operation read.
func (v *view) addSightings(records []Record, by Operation) {
	for _, record := range records {
		wrote, known := v.owners[record.Hash]
		if !known {
			v.unknownRecords = append(v.unknownRecords, sighting{record, by})
			continue
		}
		at := v.put(wrote.produce, record.Offset-kafka.Offset(wrote.index), by.Return)
		if !at.read {
			at.read, at.readBy = true, by.ID
		}
	}
}

// put finds or creates the place of a produce at base. The pointer is valid until the next call.
func (v *view) put(produce int32, base kafka.Offset, before Event) *place {
	for i := v.firstPlace[produce]; i >= 0; i = v.places[i].next {
		if at := &v.places[i]; at.base == base {
			at.before = min(at.before, before)
			return at
		}
	}
	v.places = append(v.places, place{
		produce: produce, next: v.firstPlace[produce], base: base, before: before})
	v.firstPlace[produce] = int32(len(v.places) - 1)
	return &v.places[len(v.places)-1]
}

// placeCount returns the number of known copies of a batch. It leaves out a deleted copy if the
// deletion may have kept a new leader from recognising a retry as a duplicate; see
// mayHaveLostProducerState.
func (v *view) placeCount(produce int) int {
	count := 0
	for i := v.firstPlace[produce]; i >= 0; i = v.places[i].next {
		if !v.mayHaveLostProducerState(&v.places[i]) {
			count++
		}
	}
	return count
}

// mayHaveLostProducerState reports whether a copy of a batch lies below the final log start offset,
// in a cluster with leader elections. A replica whose log starts after that copy has no state for
// its producer. If that replica becomes the leader, it may append a retry of the batch as a second
// copy. Apache Kafka behaves the same way.
func (v *view) mayHaveLostProducerState(at *place) bool {
	return v.rules.Elections && v.final != nil && v.end(at) <= v.final.LogStart
}

// placesOf returns the places of a produce, sorted by offset.
func (v *view) placesOf(produce int) []place {
	var all []place
	for i := v.firstPlace[produce]; i >= 0; i = v.places[i].next {
		all = append(all, v.places[i])
	}
	order.Sort(all, func(a, b place) int { return cmp.Compare(a.base, b.base) })
	return all
}

// sortedPlaces returns the places sorted by base offset. It omits rejected batches, which have
// their own check.
func (v *view) sortedPlaces() []place {
	var all []place
	for i := range v.places {
		if v.of(&v.places[i]).Outcome != Failed {
			all = append(all, v.places[i])
		}
	}
	order.Sort(all, func(a, b place) int {
		return cmp.Or(cmp.Compare(a.base, b.base), cmp.Compare(a.produce, b.produce))
	})
	return all
}

// of returns the produce that a place belongs to.
func (v *view) of(at *place) *Produce { return v.produces[at.produce] }

// end returns the offset after a place's last record.
func (v *view) end(at *place) kafka.Offset {
	return at.base + kafka.Offset(len(v.of(at).Records))
}

// proof describes the evidence for a place: an acknowledgement or a read.
func (v *view) proof(at *place) string {
	p := v.of(at)
	if at.acknowledged {
		return fmt.Sprintf("produce %d was acknowledged at offset %d", p.ID, at.base)
	}
	return v.sightingOf(at)
}

// sightingOf describes the first read of a place.
func (v *view) sightingOf(at *place) string {
	return fmt.Sprintf("produce %d was read at offset %d by operation %d",
		v.of(at).ID, at.base, at.readBy)
}

// witnesses returns the IDs of the operations that prove that a batch was at a place.
func (v *view) witnesses(at *place) []int {
	if at.acknowledged || !at.read {
		return []int{v.of(at).ID}
	}
	return []int{v.of(at).ID, at.readBy}
}
