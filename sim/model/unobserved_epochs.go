package model

import (
	"encoding/binary"
	"math"
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A term is the part of a log that was written in one leader epoch. The model keeps the fewest
// terms that explain the responses so far. There may have been more, caused by a broker process
// that the client never saw or by an unobserved epoch bump. A response reveals such a term by
// showing an offset at which the epoch changes. In this example, the numbers are epochs:
//
//	before    |---- 4 ----------|---- 6 or more
//	response        4   5
//	after     |---- 4 --|-- 5 --|---- 6 or more

// Bound records that every offset below End was written in Epoch or earlier.
type Bound struct {
	End   kafka.Offset
	Epoch kafka.LeaderEpoch
}

// bound records a Bound. It ignores a negative epoch.
func (l *Log) bound(end kafka.Offset, epoch kafka.LeaderEpoch) {
	if epoch < 0 {
		return
	}
	at := slices.IndexFunc(l.Bounds, func(b Bound) bool { return b.Epoch == epoch })
	if at < 0 {
		l.Bounds = append(l.Bounds, Bound{End: end, Epoch: epoch})
		return
	}
	l.Bounds[at].End = max(l.Bounds[at].End, end)
}

// withOtherTerms returns variants of the log, each with an additional term boundary that the
// response reveals.
func (l *Log) withOtherTerms(seen kmsg.Response, t *Topic, partition int32) (all []*Log) {
	for _, start := range l.observedTermStarts(seen, t, partition) {
		for _, begins := range []func(*Log, kafka.Offset) bool{(*Log).splitTerm, (*Log).delayTerm} {
			other := copyOf(l)
			if other.writeMarkersUpTo(start); start <= other.End && begins(other, start) {
				all = append(all, other)
			}
		}
	}
	return all
}

// observedTermStarts returns the offsets at which a response shows a term boundary that the log
// lacks.
func (l *Log) observedTermStarts(seen kmsg.Response, t *Topic, partition int32) []kafka.Offset {
	var starts, ends []kafka.Offset
	switch response := seen.(type) {
	case *kmsg.FetchResponse:
		one := observedFetch(response, t, partition)
		starts = l.termsIn(one.RecordBatches)
		ends = append(ends, kafka.Offset(one.DivergingEpoch.EndOffset))
	case *kmsg.ListOffsetsResponse:
		one, _ := resultFor[listedOffset](response, t.Name, kafka.TopicID{}, partition)
		for _, b := range l.Batches {
			if first := kafka.Offset(b.FirstOffset); b.FirstOffset <= one.Offset &&
				kafka.Offset(one.Offset) <= b.Last() &&
				kafka.LeaderEpoch(one.LeaderEpoch) > l.terms()[l.termAt(first)].Most {
				starts = append(starts, first)
			}
		}
	case *kmsg.OffsetForLeaderEpochResponse:
		for mention := 0; ; mention++ {
			one, named := nthResultFor[epochEnd](response, t.Name, kafka.TopicID{}, partition, mention)
			if !named {
				break
			}
			ends = append(ends, kafka.Offset(one.EndOffset))
		}
	}
	for _, end := range ends {
		if end > l.Start && l.terms()[l.termAt(end)].Start != end {
			starts = append(starts, end)
		}
	}
	return starts
}

// termsIn returns the base offsets of the batches whose epoch exceeds their term's upper bound or
// the previous batch's epoch.
func (l *Log) termsIn(records []byte) (starts []kafka.Offset) {
	terms := l.terms()
	for size := wholeBatch(records); size > 0; size = wholeBatch(records) {
		first := kafka.Offset(binary.BigEndian.Uint64(records))
		epoch := kafka.LeaderEpoch(binary.BigEndian.Uint32(records[12:]))
		term := &terms[l.termAt(first)]
		if epoch > term.Most {
			starts = append(starts, first)
		}
		term.Most, records = epoch, records[size:]
	}
	return starts
}

// splitTerm starts a new term at an offset. It reports whether the offset is a batch boundary and
// all terms still have a possible epoch.
func (l *Log) splitTerm(start kafka.Offset) bool {
	if slices.ContainsFunc(l.Batches,
		func(b *Batch) bool { return kafka.Offset(b.FirstOffset) < start && start <= b.Last() }) {
		return false
	}
	at := l.termAt(start)
	next := Term{Start: start, Least: l.terms()[at].Least + 1, Most: math.MaxInt32}
	for _, b := range l.Bounds {
		if b.End > start {
			next.Most = min(next.Most, b.Epoch)
		}
	}
	l.Later = slices.Insert(l.Later, at, next)
	for i := at + 1; i < len(l.Later); i++ {
		l.Later[i].Least = max(l.Later[i].Least, l.Later[i-1].Least+1)
	}
	l.Later = withRecords(l.Later)
	return !slices.ContainsFunc(l.Later, func(t Term) bool { return t.Least > t.Most })
}

// delayTerm moves the beginning of the term that contains start forward to start, which gives the
// offsets in between to the previous term. It reports whether that is valid: those offsets must all
// be transaction markers with an unknown leader epoch.
func (l *Log) delayTerm(start kafka.Offset) bool {
	at := l.termAt(start) - 1
	if at < 0 || l.Later[at].Start == start {
		return false
	}
	for t := &l.Later[at]; t.Start < start; t.Start++ {
		if !l.isMarkerOfUnknownEpoch(t.Start) {
			return false
		}
	}
	return true
}
