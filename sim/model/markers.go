package model

import (
	"encoding/binary"
	"fmt"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The end of a transaction is in each of its partitions as a batch with a single control record,
// the end marker:
//
//	key    version int16 0 | type int16: 0 abort, 1 commit
//	value  version int16 0 | coordinatorEpoch int32
//
// Its time and its coordinator's epoch are the broker's choice. Source: KIP-98.

// End is an end marker that a log gets soon.
type End struct {
	// Transaction is the transactional id, "" for one that was asked for by WriteTxnMarkers.
	Transaction string
	Producer    int64
	Epoch       int16
	Commit      bool
	// CoordinatorEpoch is that of who ends it, -1 if the client has not been told.
	CoordinatorEpoch int32
	// After is the least that the broker's clock may say by then.
	After kafka.Timestamp
	// Again is set for a marker that comes once more, if at all: each coordinator that begins anew
	// does not know which partitions were told.
	Again bool
}

// Ended is a transaction that has an end marker behind its records: they are in [First, Marker).
type Ended struct {
	Producer      int64
	First, Marker kafka.Offset
	Aborted       bool
}

// write writes an end marker.
func (l *Log) write(end End) {
	id := kafka.ProducerID(end.Producer)
	b := &Batch{TimeUnknown: true, Repacked: true, End: &end, Before: l.producer(id),
		RecordBatch: kmsg.RecordBatch{FirstOffset: int64(l.End), Magic: 2, NumRecords: 1,
			Attributes: transactionalBit | controlBit, FirstTimestamp: int64(end.After),
			MaxTimestamp: int64(end.After), ProducerID: end.Producer, ProducerEpoch: end.Epoch,
			FirstSequence: -1, PartitionLeaderEpoch: -1}}
	b.Entries = []kmsg.Record{{Key: []byte{0, 0, 0, 0}, Value: make([]byte, 6)}}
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
	l.know(now)
}

// writeEnd writes the end marker of a transactional id, unless it is there already.
func (l *Log) writeEnd(transaction string) {
	at := slices.IndexFunc(l.Ending,
		func(e End) bool { return e.Transaction == transaction && !e.Again })
	if at >= 0 {
		l.writeAt(at)
	}
}

// writeNext writes an end marker that is to come. One that may come again is the last choice.
func (l *Log) writeNext() {
	l.writeAt(max(0, slices.IndexFunc(l.Ending, func(e End) bool { return !e.Again })))
}

func (l *Log) writeAt(at int) {
	end := l.Ending[at]
	l.Ending = slices.Delete(l.Ending, at, at+1)
	if p := l.producer(kafka.ProducerID(end.Producer)); p != nil &&
		int16(p.Epoch) > end.Epoch {
		return // it is refused, as the producer has gone on
	}
	l.write(end)
}

// recallEnds takes in that a broker has begun anew: the last end markers, if nobody has seen that
// they are safe, may be lost. Their coordinator then has them written again.
func (l *Log) recallEnds() {
	for n := len(l.Batches) - 1; n >= 0 && l.Batches[n].isMarker() &&
		l.Batches[n].FirstOffset >= int64(l.HighWatermark) && l.Batches[n].End.Transaction != ""; n-- {
		b := l.Batches[n]
		l.Batches, l.End = l.Batches[:n:n], kafka.Offset(b.FirstOffset)
		l.Ended = slices.DeleteFunc(l.Ended, func(t Ended) bool { return t.Marker == l.End })
		l.Producers = slices.DeleteFunc(l.Producers,
			func(p *Producer) bool { return int64(p.ID) == b.ProducerID })
		if b.Before != nil {
			l.know(*b.Before)
		}
		end := *b.End
		end.CoordinatorEpoch, end.Again = -1, false
		l.Ending = append([]End{end}, l.Ending...)
	}
}

// reaches takes in that a log is so long: that shows that end markers were written.
func (l *Log) reaches(end kafka.Offset) {
	for len(l.Ending) > 0 && l.End < end {
		l.writeNext()
	}
}

// endsPass are the states in which a log has an end marker that no reader sees yet, where an answer
// says that there is no newest record.
func (k *Kafka) endsPass(x *Exchange) []*Kafka {
	answer, is := x.Seen.(*kmsg.ListOffsetsResponse)
	if !is {
		return nil
	}
	var all []*Kafka
	for i, t := range k.Topics {
		for j, p := range t.Partitions {
			one, named := told[listedOffset](answer, t.Name, kafka.TopicID{}, int32(j))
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

// hidesNewest reports whether the newest record may be an end marker that no reader sees yet: then
// none is found. now is the latest that the broker's clock may say.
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

// learnWriter takes in under which epoch a batch was written, if that is an end marker. Where one
// leader has ended and the next begun, nobody may have been told yet which of them wrote it.
func (l *Log) learnWriter(b *Batch, seen kafka.LeaderEpoch) *Batch {
	if !l.mayBeOfLeaderBefore(kafka.Offset(b.FirstOffset)) || seen < 0 {
		return b
	}
	for i := len(l.Later) - 1; i >= 0; i-- {
		if t := &l.Later[i]; int64(t.Start) == b.FirstOffset && seen < t.Least {
			t.Start++
			if seen > l.terms()[i].Most { // there was another leader between the two
				between := Term{Start: kafka.Offset(b.FirstOffset), Least: seen, Most: seen}
				l.Later = slices.Insert(l.Later, i, between)
			}
		}
	}
	l.Later = withRecords(l.Later)
	return l.learn(b, func(b *Batch) { b.PartitionLeaderEpoch = int32(seen) })
}

// writersPossible are the later epochs as they may be if a leader before has written end markers
// that are taken for the next one's: the one that is known, or one in between that was heard of.
func (l *Log) writersPossible(asked, heard kafka.LeaderEpoch) (all [][]Term) {
	for i, t := range l.Later {
		for ; l.mayBeOfLeaderBefore(t.Start); t.Start++ {
			next := slices.Clone(l.Later)
			next[i].Start = t.Start + 1
			all = append(all, withRecords(slices.Clone(next)))
			if heard > l.terms()[i].Most && asked < t.Most {
				next = slices.Insert(slices.Clone(next), i, Term{Start: t.Start, Least: heard, Most: heard})
				next[i+1].Least = max(next[i+1].Least, asked+1)
				all = append(all, withRecords(next))
			}
		}
	}
	return all
}

// mayBeOfLeaderBefore reports whether there is an end marker at an offset of which nobody was told
// who wrote it.
func (l *Log) mayBeOfLeaderBefore(offset kafka.Offset) bool {
	return slices.ContainsFunc(l.Batches, func(b *Batch) bool {
		return b.FirstOffset == int64(offset) && b.isMarker() && b.PartitionLeaderEpoch < 0
	})
}

// isMarker reports whether a batch is an end marker.
func (b *Batch) isMarker() bool { return b.Attributes&controlBit != 0 }

// markerBytes is how large an end marker is in a log.
const markerBytes = 78

// sameMarker holds an end marker that came against the one that the log has, and takes in what the
// broker has chosen. What compaction has left of one need not have a record.
func (l *Log) sameMarker(b *Batch, came *kmsg.RecordBatch, epoch kafka.LeaderEpoch) string {
	if b.Last() < l.Compacted && came.ProducerID == b.ProducerID {
		return ""
	}
	wrong := func(what string) string {
		return fmt.Sprintf("the end marker at %d: %s", b.FirstOffset, what)
	}
	records, ok := unpack(came)
	if !ok || len(records) != 1 || len(records[0].Value) != 6 {
		return wrong("it is not one record with an epoch")
	}
	kind := byte(0)
	if b.End.Commit {
		kind = 1
	}
	coordinator := int32(binary.BigEndian.Uint32(records[0].Value[2:]))
	b = l.learnCoordinator(b, coordinator)
	right := b.RecordBatch
	right.PartitionLeaderEpoch, right.FirstTimestamp = int32(epoch), b.MaxTimestamp
	right.Attributes |= came.Attributes & logAppendTimeBit
	record := kmsg.Record{Key: []byte{0, 0, 0, kind}, Value: make([]byte, 6)}
	binary.BigEndian.PutUint32(record.Value[2:], uint32(b.End.CoordinatorEpoch))
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	right.Records = record.AppendTo(nil)
	right.Length, right.CRC = int32(batchHeaderBytes-beforeLengthBytes+len(right.Records)), came.CRC
	if string(right.AppendTo(nil)) != string(came.AppendTo(nil)) {
		return wrong(Show(came) + ", and should be " + Show(right))
	}
	return ""
}

// learnCoordinator takes in the epoch of the coordinator that has ended a transaction.
func (l *Log) learnCoordinator(marker *Batch, seen int32) *Batch {
	if marker.End.CoordinatorEpoch >= 0 || seen < 0 {
		return marker
	}
	return l.learn(marker, func(b *Batch) {
		end := *b.End
		end.CoordinatorEpoch, b.End = seen, &end
	})
}

// learn replaces a batch by one of which more is known.
func (l *Log) learn(b *Batch, more func(*Batch)) *Batch {
	known := *b
	more(&known)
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
			l.know(other)
		}
	}
	return &known
}
