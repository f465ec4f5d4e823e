package recovery

import (
	"encoding/base64"
	"hash/crc32"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// metadataBytesMax is a broker's default offset.metadata.max.bytes.
const metadataBytesMax = 4096

// Facts is what a task commits in the stamp of its first offset. Each commit repeats the facts of
// the earlier ones, so those of an idle task stay complete.
type Facts struct {
	// Alone is set if the member ran all tasks, so that no other had an open transaction.
	Alone bool
	// Partial is set if Outputs and Globals omit topics for lack of space.
	Partial bool
	// Totals counts the committed records of each changelog, which reveals those that compaction has
	// removed. A count that is unknown starts at the end offset.
	Totals []int64
	// Outputs includes the repartition and dead-letter topics.
	Outputs Extents
	// Void lists the input that lost commits wrote. Its writers repeat it, so the task skips it.
	Void []gateway.Range
	// Globals has the topics of the global tables that the task uses, if the brokers have a store.
	Globals Extents

	// Omitted has the topics that Stamp has discarded. It is not encoded: the manifest's log must
	// record them before the commit.
	Omitted []manifest.Omission
}

// FactsOf returns the facts in the stamps of a task, and whether there are any. After subtopologies
// were merged, it keeps the void input of all.
func FactsOf(stamps []manifest.Stamp) (facts Facts, found bool) {
	for _, s := range stamps {
		if f, ok := decodeFacts(s.Facts()); ok {
			f.Void = append(f.Void, facts.Void...)
			facts = f
			found = true
		}
	}
	return facts, found
}

// OutputsOf returns the sorted topics that a subtopology declares as outputs, and whether it
// chooses others per record.
func OutputsOf(sub *graph.Subtopology, deadLetterTopic string) (names []string, routed bool) {
	if deadLetterTopic != "" {
		names = append(names, deadLetterTopic)
	}
	for _, n := range sub.Nodes {
		if n.Writes != nil {
			names = append(names, n.Writes.Name)
		}
		routed = routed || n.Kind == task.RoutedKind
	}
	slices.Sort(names)
	return slices.Compact(names), routed
}

// Advance records the end offsets of a transaction in the tracked outputs. The argument is sorted.
func (f *Facts) Advance(ends []gateway.Offset) {
	for i := range f.Outputs {
		o := &f.Outputs[i]
		if len(o.Ends) == 0 {
			continue
		}
		start := gateway.TopicPartition{Topic: o.Topic}
		first, _ := slices.BinarySearchFunc(ends, start, gateway.Offset.Compare)
		for _, end := range ends[first:] {
			if end.Topic != o.Topic {
				break
			}
			for len(o.Ends) <= int(end.Partition) {
				o.Ends = append(o.Ends, 0)
			}
			o.Ends[end.Partition] = end.Offset
		}
	}
}

// WithoutVoid removes the void records from a partition's records, in place.
func (f *Facts) WithoutVoid(p gateway.TopicPartition, records []gateway.Record) []gateway.Record {
	for _, void := range f.Void {
		if void.TopicPartition == p && len(records) > 0 && records[0].Offset < void.End {
			records = slices.DeleteFunc(records,
				func(r gateway.Record) bool { return void.Start <= r.Offset && r.Offset < void.End })
		}
	}
	return records
}

// Stamp appends a stamp with the facts to a task's own metadata. It discards the largest extents
// until that fits a broker's limit, since a commit must not fail because of them. Void stays even
// above the limit: without it, input would be processed twice.
func (f *Facts) Stamp(metadata string, s manifest.Stamp) string {
	space := metadataBytesMax - len(metadata) - len(manifest.Stamp{}.String())
	for {
		full := s.WithFacts(f.encode())
		if base64.RawStdEncoding.EncodedLen(len(full)) <= space {
			return metadata + full.String()
		}
		switch {
		case len(f.Outputs)+len(f.Globals) > 0:
			f.shrink()
		case len(f.Void) > 0:
			return metadata + full.String()
		default:
			return metadata + s.String()
		}
	}
}

func (f *Facts) shrink() {
	largest := &Extent{}
	for _, all := range []Extents{f.Outputs, f.Globals} {
		for i := range all {
			if len(all[i].Ends) > len(largest.Ends) {
				largest = &all[i]
			}
		}
	}
	if len(largest.Ends) > len(f.Outputs) {
		largest.Ends = nil
		return
	}
	for _, x := range slices.Concat(f.Outputs, f.Globals) {
		f.Omitted = append(f.Omitted, manifest.Omission{Topic: x.Topic, ID: x.ID})
	}
	f.Outputs = nil // it is the number of topics that takes the space
	f.Globals = nil
	f.Partial = true
}

// encode writes the fields in their order. Readers ignore what follows them.
func (f *Facts) encode() []byte {
	var e encoder
	e.flag(f.Alone)
	e.flag(f.Partial)
	e.numbers(f.Totals)
	e.extents(f.Outputs)
	e.count(len(f.Void))
	for _, r := range f.Void {
		e.text(r.Topic)
		e.number(int64(r.Partition))
		e.number(r.Start)
		e.number(r.End)
	}
	if len(f.Globals) > 0 {
		e.extents(f.Globals)
	}
	return e
}

func decodeFacts(data []byte) (f Facts, ok bool) {
	d := decoder{data: data}
	f.Alone = d.flag()
	f.Partial = d.flag()
	f.Totals = d.numbers()
	f.Outputs = d.extents()
	for range d.count() {
		p := gateway.TopicPartition{Topic: d.text(), Partition: int32(d.number())}
		f.Void = append(f.Void, gateway.Range{TopicPartition: p, Start: d.number(), End: d.number()})
	}
	if len(d.data) > 0 {
		f.Globals = d.extents()
	}
	return f, !d.failed
}

func checksum(id [16]byte) uint32 { return crc32.ChecksumIEEE(id[:]) }
