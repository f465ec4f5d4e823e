package model

import (
	"encoding/binary"
	"fmt"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A transaction ends with a transaction marker in each of its partitions. The marker is a batch
// with a single control record (KIP-98):
//
//	key    version int16 0 | type int16: 0 abort, 1 commit
//	value  version int16 0 | coordinatorEpoch int32
//
// The broker chooses the timestamp and the coordinator epoch.

// End is a transaction marker that is about to be written to a log.
type End struct {
	// Transaction is the transactional ID, or "" for a marker requested with WriteTxnMarkers.
	Transaction string
	Producer    int64
	Epoch       int16
	Commit      bool
	// CoordinatorEpoch is -1 until the client observes it.
	CoordinatorEpoch int32
	// After is a lower bound on the marker's timestamp.
	After kafka.Timestamp
	// Again marks a possible duplicate. A restarted coordinator resends markers, because it does not
	// know which partitions already have them.
	Again bool
}

// Ended is a transaction whose marker has been written. Its records are in [First, Marker).
type Ended struct {
	Producer      int64
	First, Marker kafka.Offset
	Aborted       bool
}

// write appends a transaction marker.
func (l *Log) write(end End) {
	id := kafka.ProducerID(end.Producer)
	b := &Batch{TimeUnknown: true, Repacked: true, End: &end, Before: l.producer(id),
		RecordBatch: kmsg.RecordBatch{FirstOffset: int64(l.End), Magic: 2, NumRecords: 1,
			Attributes: transactionalBit | controlBit, FirstTimestamp: int64(end.After),
			MaxTimestamp: int64(end.After), ProducerID: end.Producer, ProducerEpoch: end.Epoch,
			FirstSequence: -1, PartitionLeaderEpoch: -1}}
	b.Entries = []kmsg.Record{{Key: []byte{0, 0, 0, 0}, Value: make([]byte, 6)}}
	b.arrived = arrival{wall: end.After}
	l.Batches = append(l.Batches, b)
	l.End++
	now := Producer{ID: id, Epoch: kafka.ProducerEpoch(end.Epoch), Marker: b, Latest: b}
	if p := b.Before; p != nil {
		if p.Epoch == now.Epoch {
			now.Newest = p.Newest
		}
		if p.Open {
			l.Ended = append(l.Ended, Ended{end.Producer, p.First, kafka.Offset(b.FirstOffset),
				!end.Commit})
		}
	}
	l.putProducer(now)
}

// writeMarkerOf writes the pending marker of a transactional ID, if there is one.
func (l *Log) writeMarkerOf(transaction string) {
	at := slices.IndexFunc(l.Ending,
		func(e End) bool { return e.Transaction == transaction && !e.Again })
	if at >= 0 {
		l.writeAt(at)
	}
}

// writeNext writes the next pending marker, preferring those that are not duplicates.
func (l *Log) writeNext() {
	l.writeAt(max(0, slices.IndexFunc(l.Ending, func(e End) bool { return !e.Again })))
}

func (l *Log) writeAt(at int) {
	end := l.Ending[at]
	l.Ending = slices.Delete(l.Ending, at, at+1)
	if p := l.producer(kafka.ProducerID(end.Producer)); p != nil &&
		int16(p.Epoch) > end.Epoch {
		return // the log rejects a marker with a stale producer epoch
	}
	l.write(end)
}

// requeueMarkers handles a restart. Markers at the end of the log that are not known to be durable
// may be lost, so they become pending again, for the coordinator to rewrite.
func (l *Log) requeueMarkers() {
	for n := len(l.Batches) - 1; n >= 0 && l.Batches[n].isMarker() &&
		l.Batches[n].FirstOffset >= int64(l.HighWatermark) && l.Batches[n].End.Transaction != ""; n-- {
		b := l.Batches[n]
		l.Batches, l.End = l.Batches[:n:n], kafka.Offset(b.FirstOffset)
		l.Ended = slices.DeleteFunc(l.Ended, func(t Ended) bool { return t.Marker == l.End })
		l.Producers = slices.DeleteFunc(l.Producers,
			func(p *Producer) bool { return int64(p.ID) == b.ProducerID })
		if b.Before != nil {
			l.putProducer(*b.Before)
		}
		end := *b.End
		end.CoordinatorEpoch, end.Again = -1, false
		l.Ending = append([]End{end}, l.Ending...)
	}
}

// writeMarkersUpTo writes pending markers until the log reaches an observed end offset.
func (l *Log) writeMarkersUpTo(end kafka.Offset) {
	for len(l.Ending) > 0 && l.End < end {
		l.writeNext()
	}
}

// unreadableMarkerStates returns the states in which a pending marker has been written but is still
// above the high watermark. Such a state can explain a ListOffsets response that finds no offset.
func (k *Kafka) unreadableMarkerStates(x *Exchange) []*Kafka {
	response, is := x.Seen.(*kmsg.ListOffsetsResponse)
	if !is {
		return nil
	}
	var all []*Kafka
	for i, t := range k.Topics {
		for j, p := range t.Partitions {
			one, named := resultFor[listedOffset](response, t.Name, kafka.TopicID{}, int32(j))
			next := slices.IndexFunc(p.Log.Ending, func(e End) bool { return !e.Again })
			if named && one.Offset < 0 && next >= 0 {
				other := copyOf(k)
				other.Topics[i].Partitions[j].Log.writeAt(next)
				all = append(all, other)
			}
		}
	}
	return all
}

// hidesNewest reports whether the maximum timestamp may belong to a marker that is not yet
// readable, in which case ListOffsets finds nothing. now is the upper bound of the broker's clock.
func (l *Log) hidesNewest(now kafka.Timestamp) bool {
	hidden := false
	for _, b := range l.Batches {
		switch {
		case b.isMarker() && b.FirstOffset >= int64(l.HighWatermark):
			hidden = true
		case b.Last() >= l.Start && !b.TimeUnknown && b.MaxTimestamp >= int64(now):
			return false
		}
	}
	return hidden
}

// learnWriter records the observed leader epoch of a transaction marker. Until its epoch is
// observed, a marker at an epoch boundary may have been written by either leader.
func (l *Log) learnWriter(b *Batch, seen kafka.LeaderEpoch) *Batch {
	if !l.isMarkerOfUnknownEpoch(kafka.Offset(b.FirstOffset)) || seen < 0 {
		return b
	}
	for i := len(l.Later) - 1; i >= 0; i-- {
		if t := &l.Later[i]; int64(t.Start) == b.FirstOffset && seen < t.Least {
			t.Start++
			if seen > l.terms()[i].Most { // seen fits neither term, so add a term between them
				between := Term{Start: kafka.Offset(b.FirstOffset), Least: seen, Most: seen}
				l.Later = slices.Insert(l.Later, i, between)
			}
		}
	}
	l.Later = withRecords(l.Later)
	return l.learn(b, func(b *Batch) { b.PartitionLeaderEpoch = int32(seen) })
}

// writersPossible returns variants of l.Later in which the transaction markers at the start of a
// term (the offsets of one leader epoch) belong to an earlier epoch instead. Either they join the
// previous term, or they form a new term, with epoch returned, between the previous term and their
// old one. requested and returned are the epochs in an epoch lookup and in its response.
func (l *Log) writersPossible(requested, returned kafka.LeaderEpoch) (all [][]Term) {
	for i, t := range l.Later {
		for ; l.isMarkerOfUnknownEpoch(t.Start); t.Start++ {
			next := slices.Clone(l.Later)
			next[i].Start = t.Start + 1
			all = append(all, withRecords(slices.Clone(next)))
			if returned > l.terms()[i].Most && requested < t.Most {
				next = slices.Insert(slices.Clone(next), i,
					Term{Start: t.Start, Least: returned, Most: returned})
				next[i+1].Least = max(next[i+1].Least, requested+1)
				all = append(all, withRecords(next))
			}
		}
	}
	return all
}

// isMarkerOfUnknownEpoch reports whether offset holds a transaction marker with an unknown leader
// epoch.
func (l *Log) isMarkerOfUnknownEpoch(offset kafka.Offset) bool {
	return slices.ContainsFunc(l.Batches, func(b *Batch) bool {
		return b.FirstOffset == int64(offset) && b.isMarker() && b.PartitionLeaderEpoch < 0
	})
}

// isMarker reports whether a batch is a transaction marker.
func (b *Batch) isMarker() bool { return b.Attributes&controlBit != 0 }

// markerBytes is the size of a transaction marker in a log.
const markerBytes = 78

// sameMarker describes how a fetched transaction marker differs from b, or returns "". It also
// records the coordinator epoch that the broker chose. A marker that compaction may have emptied is
// checked only for its producer ID.
func (l *Log) sameMarker(b *Batch, actual *kmsg.RecordBatch, epoch kafka.LeaderEpoch) string {
	if b.Last() < l.Compacted && actual.ProducerID == b.ProducerID {
		return ""
	}
	wrong := func(what string) string {
		return fmt.Sprintf("the end marker at %d: %s", b.FirstOffset, what)
	}
	records, ok := unpack(actual)
	if !ok || len(records) != 1 || len(records[0].Value) != 6 {
		return wrong("it is not one record with an epoch")
	}
	kind := byte(0)
	if b.End.Commit {
		kind = 1
	}
	coordinator := int32(binary.BigEndian.Uint32(records[0].Value[2:]))
	b = l.learnCoordinator(b, coordinator)
	expected := b.RecordBatch
	expected.PartitionLeaderEpoch, expected.FirstTimestamp = int32(epoch), b.MaxTimestamp
	expected.Attributes |= actual.Attributes & logAppendTimeBit
	record := kmsg.Record{Key: []byte{0, 0, 0, kind}, Value: make([]byte, 6)}
	binary.BigEndian.PutUint32(record.Value[2:], uint32(b.End.CoordinatorEpoch))
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	expected.Records = record.AppendTo(nil)
	expected.Length, expected.CRC =
		int32(batchHeaderBytes-beforeLengthBytes+len(expected.Records)), actual.CRC
	if string(expected.AppendTo(nil)) != string(actual.AppendTo(nil)) {
		return wrong(Show(actual) + ", and should be " + Show(expected))
	}
	return ""
}

// learnCoordinator records the observed coordinator epoch of a marker.
func (l *Log) learnCoordinator(marker *Batch, seen int32) *Batch {
	if marker.End.CoordinatorEpoch >= 0 || seen < 0 {
		return marker
	}
	return l.learn(marker, func(b *Batch) {
		end := *b.End
		end.CoordinatorEpoch, b.End = seen, &end
	})
}

// learn replaces a batch with a copy to which the function update has been applied.
func (l *Log) learn(b *Batch, update func(*Batch)) *Batch {
	known := *b
	update(&known)
	for i := range l.Batches {
		if l.Batches[i] == b {
			l.Batches[i] = &known
		}
	}
	for _, p := range l.Producers {
		if at := slices.Index(p.Newest, b); at >= 0 || p.Latest == b || p.Marker == b {
			other := *p
			if at >= 0 {
				other.Newest = slices.Clone(p.Newest)
				other.Newest[at] = &known
			}
			if p.Latest == b {
				other.Latest = &known
			}
			if p.Marker == b {
				other.Marker = &known
			}
			l.putProducer(other)
		}
	}
	return &known
}
