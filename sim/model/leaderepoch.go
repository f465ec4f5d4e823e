package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// offsetForLeaderEpoch returns the end offset of a leader epoch for each requested partition. The
// partition must exist, and the current leader epoch must match. The result depends on the
// requested epoch:
//   - For no epoch or a future epoch, it is epoch -1 and offset -1.
//   - For the latest epoch, it is that epoch and the log end offset.
//   - For an older epoch, it is the log's highest epoch not above the requested epoch, and the
//     start offset of the following epoch.
//   - For an epoch older than all epochs in the log, it is the requested epoch and the start offset
//     of the first epoch.
func (k *Kafka) offsetForLeaderEpoch(x *Exchange,
	q *kmsg.OffsetForLeaderEpochRequest) kmsg.Response {
	response := kmsg.NewPtrOffsetForLeaderEpochResponse()
	named := occurrences{}
	for i := range q.Topics {
		one := kmsg.NewOffsetForLeaderEpochResponseTopic()
		one.Topic = q.Topics[i].Topic
		for _, requested := range q.Topics[i].Partitions {
			p := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
			p.Partition = requested.Partition
			at := k.topic(one.Topic).partition(requested.Partition)
			if at == nil {
				p.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
			} else {
				seen, _ := nthResultFor[epochEnd](x.Seen, one.Topic, kafka.TopicID{}, requested.Partition,
					named.count(one.Topic, kafka.TopicID{}, requested.Partition))
				at.Log.endOfEpoch(&requested, &p, seen)
			}
			one.Partitions = append(one.Partitions, p)
		}
		response.Topics = append(response.Topics, one)
	}
	sortLikeObserved(response, x.Seen)
	return response
}

type epochEnd = kmsg.OffsetForLeaderEpochResponseTopicPartition

// endOfEpoch fills in the result for one partition.
func (l *Log) endOfEpoch(requested *kmsg.OffsetForLeaderEpochRequestTopicPartition,
	result, seen *epochEnd) {
	result.LeaderEpoch, result.EndOffset = int32(kafka.NoLeaderEpoch), int64(kafka.NoOffset)
	code := l.checkEpoch(kafka.LeaderEpoch(requested.CurrentLeaderEpoch),
		kafka.ErrorCode(seen.ErrorCode))
	if code != kafka.None {
		result.ErrorCode = int16(code)
		return
	}
	l.writeMarkersUpTo(kafka.Offset(seen.EndOffset))
	l.learnEnd(kafka.LeaderEpoch(requested.LeaderEpoch), kafka.LeaderEpoch(seen.LeaderEpoch),
		kafka.Offset(seen.EndOffset))
	epoch, end := l.endOf(kafka.LeaderEpoch(requested.LeaderEpoch))
	result.LeaderEpoch, result.EndOffset = int32(epoch), int64(end)
}

// learnEnd refines the log's leader epochs from the observed result of an epoch lookup; see
// offsetForLeaderEpoch. The model is uncertain about both the epochs and the log start offset, so
// it adopts the first combination that explains the result.
func (l *Log) learnEnd(requested, returned kafka.LeaderEpoch, end kafka.Offset) {
	if requested == kafka.NoLeaderEpoch {
		return
	}
	// The records below end have a leader epoch of at most returned. Record that only if end is above
	// every possible log start offset: a lookup of an epoch older than the whole log returns the log
	// start offset, which proves nothing about the records below it.
	if end > l.StartMost && end > l.Start {
		l.bound(end, returned)
	}
	explains := func(start kafka.Offset, later []Term) bool {
		trial := Log{Start: start, End: l.End, Later: later}
		epoch, at := trial.endOf(requested)
		return epoch == returned && at == end
	}
	for _, start := range l.startsPossible() {
		for _, later := range l.epochsPossible(requested, returned, start) {
			if explains(start, later) {
				l.learnStart(start)
				l.Later = later
				return
			}
		}
	}
	if later := l.endedAfterMarkers(end); later != nil && explains(l.Start, later) {
		l.Later = later
	}
}

// endedAfterMarkers returns a copy of l.Later in which the term (the offsets of one leader epoch)
// that contains offset end-1 is cut off at end. It returns nil unless that term holds only
// transaction markers up to end. This covers the case that a leader that the client never saw wrote
// those markers, although the model has so far attributed them to the following leader.
func (l *Log) endedAfterMarkers(end kafka.Offset) []Term {
	i := l.termAt(end-1) - 1
	if i < 0 || l.skipMarkers(l.Later[i].Start) < end {
		return nil
	}
	other := Log{End: end, Later: slices.Clone(l.Later)}
	if i == len(l.Later)-1 {
		other.newLeader()
	}
	other.Later[i+1].Start = end
	return other.Later
}

// skipMarkers returns the first offset at or after from that is not a transaction marker.
func (l *Log) skipMarkers(from kafka.Offset) kafka.Offset {
	for _, b := range l.Batches {
		if b.FirstOffset == int64(from) && b.isMarker() {
			from++
		}
	}
	return from
}

// learnSuccessor corrects a term boundary after a response shows that offset was written in leader
// epoch seen. It applies if seen is too high for the term that contains offset, but is possible for
// the next term. If the containing term begins with transaction markers, it is cut down to those
// markers, and the next term starts after them; see endedAfterMarkers.
func (l *Log) learnSuccessor(offset kafka.Offset, seen kafka.LeaderEpoch) {
	term := l.termAt(offset)
	if term == 0 || term == len(l.Later) || seen <= l.Later[term-1].Most || !l.mayBe(term+1, seen) {
		return
	}
	start := l.Later[term-1].Start
	if end := min(offset, l.skipMarkers(start)); end > start {
		l.Later[term].Start = end
	}
}

// startsPossible returns the possible log start offsets.
func (l *Log) startsPossible() []kafka.Offset {
	all := []kafka.Offset{l.Start}
	for _, b := range l.Batches {
		if next := b.Last() + 1; next > l.Start && next <= l.StartMost {
			all = append(all, next)
		}
	}
	return all
}

// epochsPossible returns the candidate values of l.Later, the log's leader epoch ranges, most
// likely first. requested and returned are the epochs in an epoch lookup and in its response, and
// start is the assumed log start offset. The candidates include the case that the leader epoch was
// bumped without the client noticing.
func (l *Log) epochsPossible(requested, returned kafka.LeaderEpoch,
	start kafka.Offset) (all [][]Term) {
	again := *l
	again.Later = slices.Clone(l.Later)
	again.newLeader()
	for _, later := range [][]Term{l.Later, again.Later} {
		with := func(i int, least, most kafka.LeaderEpoch) {
			if least >= later[i].Least && least <= min(most, later[i].Most) {
				next := slices.Clone(later)
				next[i].Least, next[i].Most = least, min(most, next[i].Most)
				if i+1 < len(next) && least <= requested {
					// The next term's epoch must exceed requested, or the lookup would have returned it.
					next[i+1].Least = max(next[i+1].Least, requested+1)
				}
				for j := i + 1; j < len(next); j++ {
					next[j].Least = max(next[j].Least, next[j-1].Least+1)
				}
				if !slices.ContainsFunc(next, func(t Term) bool { return t.Least > t.Most }) {
					all = append(all, next)
				}
			}
		}
		last := len(later) - 1
		// If the newest epoch has no records, a lookup of it returns the same offset as a lookup of the
		// previous epoch. If retention has deleted all records, so does a lookup of any older epoch.
		empty := max(start, l.StartMost) >= l.End
		if last >= 0 && (empty || later[last].Start == l.End && l.mayBe(last, requested)) {
			with(last, max(requested, later[last].Least), later[last].Most)
		}
		if last >= 0 && returned == kafka.NoLeaderEpoch {
			with(last, later[last].Least, requested-1)
		}
		for i := last; i >= 0; i-- {
			with(i, returned, returned)
		}
		for i := last; i >= 0; i-- {
			with(i, max(requested+1, later[i].Least), later[i].Most)
		}
		all = append(all, later)
	}
	return append(all, l.writersPossible(requested, returned)...)
}

// mayBe reports whether epoch is within the possible range for the term with the given index.
func (l *Log) mayBe(term int, epoch kafka.LeaderEpoch) bool {
	t := l.terms()[term]
	return epoch >= t.Least && epoch <= t.Most
}

// endOf returns the highest epoch not above the requested one, and its end offset.
func (l *Log) endOf(requested kafka.LeaderEpoch) (kafka.LeaderEpoch, kafka.Offset) {
	terms := l.terms()
	last := terms[len(terms)-1]
	terms = terms[l.termAt(l.Start):]
	terms[0].Start = max(terms[0].Start, l.Start)
	switch {
	case requested == kafka.NoLeaderEpoch || requested > last.Least:
		return kafka.NoLeaderEpoch, kafka.NoOffset
	case requested == last.Least:
		return requested, l.End
	case requested < terms[0].Least:
		return requested, terms[0].Start
	}
	i := len(terms) - 1
	for terms[i].Least > requested {
		i--
	}
	return terms[i].Least, terms[i+1].Start
}
