package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// offsetForLeaderEpoch tells where a leader epoch ends, for each partition that is named:
//
//  1. is there such a partition, and does the client know its leader's epoch?
//  2. no epoch, or one that is to come: -1 and -1
//  3. the last epoch: the end of the log
//  4. an older one: the greatest that is not above it, and where the next begins
//  5. older than all: that epoch itself, and where the first begins
func (k *Kafka) offsetForLeaderEpoch(x *Exchange,
	q *kmsg.OffsetForLeaderEpochRequest) kmsg.Response {
	answer := kmsg.NewPtrOffsetForLeaderEpochResponse()
	named := mentions{}
	for i := range q.Topics {
		one := kmsg.NewOffsetForLeaderEpochResponseTopic()
		one.Topic = q.Topics[i].Topic
		for _, asked := range q.Topics[i].Partitions {
			p := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
			p.Partition = asked.Partition
			at := k.topic(one.Topic).partition(asked.Partition)
			if at == nil {
				p.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
			} else {
				seen, _ := toldAgain[epochEnd](x.Seen, one.Topic, kafka.TopicID{}, asked.Partition,
					named.count(one.Topic, kafka.TopicID{}, asked.Partition))
				at.Log.endOfEpoch(&asked, &p, seen)
			}
			one.Partitions = append(one.Partitions, p)
		}
		answer.Topics = append(answer.Topics, one)
	}
	asSeen(answer, x.Seen)
	return answer
}

type epochEnd = kmsg.OffsetForLeaderEpochResponseTopicPartition

// endOfEpoch answers for one partition.
func (l *Log) endOfEpoch(asked *kmsg.OffsetForLeaderEpochRequestTopicPartition,
	answer, seen *epochEnd) {
	answer.LeaderEpoch, answer.EndOffset = int32(kafka.NoLeaderEpoch), int64(kafka.NoOffset)
	code := l.checkEpoch(kafka.LeaderEpoch(asked.CurrentLeaderEpoch), kafka.ErrorCode(seen.ErrorCode))
	if code != kafka.None {
		answer.ErrorCode = int16(code)
		return
	}
	l.reaches(kafka.Offset(seen.EndOffset))
	l.learnEnd(kafka.LeaderEpoch(asked.LeaderEpoch), kafka.LeaderEpoch(seen.LeaderEpoch),
		kafka.Offset(seen.EndOffset))
	epoch, end := l.endOf(kafka.LeaderEpoch(asked.LeaderEpoch))
	answer.LeaderEpoch, answer.EndOffset = int32(epoch), int64(end)
}

// learnEnd takes in what an answer tells of the leaders' epochs. Who asked for one heard of that
// epoch or of an older one, and where it ends; or of none, if it is to come. Who asked for an epoch
// before all that the log has heard of it, too, and where the log starts. The model does not know
// the epochs for certain, nor what retention has taken: it goes on with the first that explain the
// answer.
func (l *Log) learnEnd(asked, heard kafka.LeaderEpoch, end kafka.Offset) {
	if asked == kafka.NoLeaderEpoch {
		return
	}
	if end > l.StartMost && end > l.Start { // else it may be the start, whichever epoch that has
		l.bound(end, heard)
	}
	explains := func(start kafka.Offset, later []Term) bool {
		trial := Log{Start: start, End: l.End, Later: later}
		epoch, at := trial.endOf(asked)
		return epoch == heard && at == end
	}
	for _, start := range l.startsPossible() {
		for _, later := range l.epochsPossible(asked, heard, start) {
			if explains(start, later) {
				l.startsAt(start)
				l.Later = later
				return
			}
		}
	}
	if later := l.endedBehindMarkers(end); later != nil && explains(l.Start, later) {
		l.Later = later
	}
}

// endedBehindMarkers are the later epochs if one has ended at an offset, having written nothing but
// end markers; nil if it has written more. The client may never have heard of the process that led
// then, and an answer about its epoch was taken to be about the present one.
func (l *Log) endedBehindMarkers(end kafka.Offset) []Term {
	i := l.termAt(end-1) - 1
	if i < 0 || l.behindMarkers(l.Later[i].Start) < end {
		return nil
	}
	other := Log{End: end, Later: slices.Clone(l.Later)}
	if i == len(l.Later)-1 {
		other.newLeader()
	}
	other.Later[i+1].Start = end
	return other.Later
}

// behindMarkers is the first offset, from one on, that has no end marker.
func (l *Log) behindMarkers(from kafka.Offset) kafka.Offset {
	for _, b := range l.Batches {
		if b.FirstOffset == int64(from) && b.isMarker() {
			from++
		}
	}
	return from
}

// learnSuccessor takes in that an offset was written under the epoch after the one that the model
// has there, if that one may have ended behind its end markers; see endedBehindMarkers.
func (l *Log) learnSuccessor(offset kafka.Offset, seen kafka.LeaderEpoch) {
	term := l.termAt(offset)
	if term == 0 || term == len(l.Later) || seen <= l.Later[term-1].Most || !l.mayBe(term+1, seen) {
		return
	}
	start := l.Later[term-1].Start
	if end := min(offset, l.behindMarkers(start)); end > start {
		l.Later[term].Start = end
	}
}

// startsPossible are the offsets at which the log may start by now.
func (l *Log) startsPossible() []kafka.Offset {
	all := []kafka.Offset{l.Start}
	for _, b := range l.Batches {
		if next := b.Last() + 1; next > l.Start && next <= l.StartMost {
			all = append(all, next)
		}
	}
	return all
}

// epochsPossible are the later epochs as they may be if an answer has told one, the likely ones
// first. A leader may have got a new epoch without a word.
func (l *Log) epochsPossible(asked, heard kafka.LeaderEpoch, start kafka.Offset) (all [][]Term) {
	again := *l
	again.Later = slices.Clone(l.Later)
	again.newLeader()
	for _, later := range [][]Term{l.Later, again.Later} {
		with := func(i int, least, most kafka.LeaderEpoch) {
			if least >= later[i].Least && least <= min(most, later[i].Most) {
				next := slices.Clone(later)
				next[i].Least, next[i].Most = least, min(most, next[i].Most)
				if i+1 < len(next) && least <= asked {
					next[i+1].Least = max(next[i+1].Least, asked+1) // or that would have been told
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
		// No records tell the newest epoch from the one before, or from one before all. Retention may
		// have taken all there were.
		empty := max(start, l.StartMost) >= l.End
		if last >= 0 && (empty || later[last].Start == l.End && l.mayBe(last, asked)) {
			with(last, max(asked, later[last].Least), later[last].Most)
		}
		if last >= 0 && heard == kafka.NoLeaderEpoch {
			with(last, later[last].Least, asked-1)
		}
		for i := last; i >= 0; i-- {
			with(i, heard, heard)
		}
		for i := last; i >= 0; i-- {
			with(i, max(asked+1, later[i].Least), later[i].Most)
		}
		all = append(all, later)
	}
	return append(all, l.writersPossible(asked, heard)...)
}

// mayBe reports whether a term may have an epoch.
func (l *Log) mayBe(term int, epoch kafka.LeaderEpoch) bool {
	t := l.terms()[term]
	return epoch >= t.Least && epoch <= t.Most
}

// endOf is the greatest epoch that is not above the one asked for, and where it ends.
func (l *Log) endOf(asked kafka.LeaderEpoch) (kafka.LeaderEpoch, kafka.Offset) {
	terms := l.terms()
	last := terms[len(terms)-1]
	terms = terms[l.termAt(l.Start):]
	terms[0].Start = max(terms[0].Start, l.Start)
	switch {
	case asked == kafka.NoLeaderEpoch || asked > last.Least:
		return kafka.NoLeaderEpoch, kafka.NoOffset
	case asked == last.Least:
		return asked, l.End
	case asked < terms[0].Least:
		return asked, terms[0].Start
	}
	i := len(terms) - 1
	for terms[i].Least > asked {
		i--
	}
	return terms[i].Least, terms[i+1].Start
}
