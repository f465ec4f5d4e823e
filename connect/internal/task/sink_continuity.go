package task

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/core/protocol/ancestry"
)

// A log can lose its end and grow past a sink's position again. Whenever a partition is assigned or
// its reader is interrupted, the session therefore rereads its last records, and compares them with
// the witness. The other partitions continue meanwhile.
//
// A restore of the brokers' disks reuses leader epochs. It goes unnoticed if all compared records
// were written again with the same offsets and timestamps, or if the last one was compacted and no
// earlier one is newer. Sinks should therefore start before producers.

const (
	// A reread that has made no progress in stallsMax reviews, reviewInterval apart, has stalled.
	reviewInterval = time.Second
	stallsMax      = 10
	// searchRecordsMax bounds a search, whose first record is decisive unless there are transactions.
	searchRecordsMax = 100_000
)

var (
	errDiverged   = errors.New("the log differs from what was read")
	errUnreadable = errors.New("the last record cannot be read again")
)

// phase is why the reader is at its offset.
type phase int

const (
	consuming phase = iota
	summing         // before the last record; see sink_digest.go
	seeking         // at the last record
	rereading       // between that record and the end of the witness
	searching       // for a record that is newer than all that were read
	probing         // at the end, to learn why a reread has stalled
)

// continuity is the state of one partition's comparison with its log.
type continuity struct {
	witness
	committed witness
	// groupOffset is set while a witness from the target, which is ahead of it, is being compared.
	groupOffset *int64

	nextAnchor nextAnchor
	again      digest  // of the records that have been read again
	narrow     *anchor // the digest's own anchor, while widen has replaced it

	gapEnd int64 // see extension.WorkerEvidence

	freshness freshness
	goal      gateway.Goal
	// tombstoneMillis is the topic's delete.retention.ms, which is read again from describeAt on.
	tombstoneMillis int64
	describeAt      time.Time

	phase    phase
	offset   int64 // of the reader
	stalls   int
	probed   bool // the end has been readable during this reread
	searched int  // records
}

func (s *sinkSession) assign(p gateway.TopicPartition, next phase, offset int64) {
	c := s.continuities[p]
	c.phase = next
	c.offset = offset
	c.stalls = 0
	c.searched = 0
	s.reader.Assign(p, offset)
}

func (s *sinkSession) position(p gateway.TopicPartition) int64 {
	return s.positions[s.index[p]].Offset
}

// read starts to read p, so that screen returns the records from its position on.
func (s *sinkSession) read(p gateway.TopicPartition) {
	c := s.continuities[p]
	c.nextAnchor = nextAnchor{anchor: c.Digest.Anchor}
	switch {
	case c.Digest.Anchor.Offset < c.Last:
		s.startSumming(p)
	case c.Next > 0:
		s.assign(p, seeking, c.Last)
	case s.position(p) > 0: // adopt the log as it is
		s.assign(p, rereading, s.position(p)-1)
	default:
		s.assign(p, consuming, 0)
	}
}

// screen compares batches with the witnesses, and removes what was only reread. The batch of a
// partition that differs gets errDiverged.
func (s *sinkSession) screen(batches []gateway.Batch) ([]gateway.Batch, error) {
	batches = append(batches, s.reviewStalls(batches)...)
	kept := batches[:0]
	for _, b := range batches {
		keep, err := s.screenBatch(&b)
		if errors.Is(err, errDiverged) {
			keep, err = s.confirmDivergence(&b)
		}
		if err == nil && keep && b.Err == nil {
			err = s.checkTombstones(&b)
		}
		if err != nil {
			return nil, err
		}
		if keep {
			kept = append(kept, b)
		}
	}
	return kept, nil
}

func (s *sinkSession) screenBatch(b *gateway.Batch) (keep bool, err error) {
	p := b.TopicPartition
	c := s.continuities[p]
	switch {
	case errors.Is(b.Err, gateway.ErrInterrupted):
		s.read(p)
		return false, nil
	case b.Err != nil:
		return s.screenError(*b)
	case b.Next <= c.offset: // the error of a corrupt batch follows
		return false, nil
	case c.phase == probing:
		c.probed = true
		s.read(p)
		return false, nil
	case c.contradicts(b.Records):
		return false, errDiverged
	case c.phase == summing:
		if complete, err := s.sum(b); !complete {
			return false, err
		}
		fallthrough
	case c.phase == seeking:
		if err := s.checkLastRead(*b); err != nil || c.phase == searching {
			return false, err
		}
	}
	complete := b.Next >= c.Next
	from := c.offset
	c.advance(from, *b)
	c.offset = b.Next
	c.gapEnd = max(c.gapEnd, b.GapEnd)
	c.stalls = 0
	c.searched += len(b.Records)
	switch {
	case c.phase == consuming:
		return true, nil
	case complete:
		return s.endReread(b, from), nil
	case c.phase == searching && c.searched > searchRecordsMax:
		s.assign(p, rereading, c.Last)
	}
	return false, nil
}

// endReread continues at the position once b, which was read from an offset, completes a reread.
// It reports whether the sink needs a part of b, and removes the rest.
func (s *sinkSession) endReread(b *gateway.Batch, from int64) (keep bool) {
	p := b.TopicPartition
	c, position := s.continuities[p], s.position(p)
	c.probed = false
	c.groupOffset = nil
	s.unflushed = s.unflushed || c.witness != c.committed
	switch {
	case position < from:
		s.assign(p, consuming, position)
	case position > b.Next:
		s.assign(p, rereading, position-1)
	default:
		c.phase = consuming
		for len(b.Records) > 0 && b.Records[0].Offset < position {
			b.Records = b.Records[1:]
		}
		return b.Next > position
	}
	return false
}

// checkLastRead checks b, which starts at the last record and has no other in its place.
func (s *sinkSession) checkLastRead(b gateway.Batch) error {
	p := b.TopicPartition
	c := s.continuities[p]
	c.phase = rereading
	found := len(b.Records) > 0 && b.Records[0].Offset == c.Last
	if !found && c.Checksum != 0 && b.GapEnd <= c.Last {
		return errDiverged // a marker or an aborted record has its offset
	}
	if !found || b.LeaderEpoch != c.LeaderEpoch {
		if err := s.checkEpoch(p); err != nil {
			return err
		}
	}
	if found || c.Checksum == 0 {
		return nil
	}
	// Compaction has removed the record, so only timestamps can reveal a reused epoch.
	// A negative one would select another kind of lookup.
	newer, err := s.gateway.OffsetsAt(max(c.MillisMax+1, 0), []gateway.TopicPartition{p})
	if err == nil && newer[0] < c.Last {
		s.assign(p, searching, max(newer[0], c.From))
	}
	return err
}

// checkEpoch returns errDiverged if a later leader has written the offset of the last record.
func (s *sinkSession) checkEpoch(p gateway.TopicPartition) error {
	c := s.continuities[p]
	end, err := s.epochEnd(p)
	if err == nil && end >= 0 && end <= c.Last {
		return errDiverged
	}
	return err
}

// epochEnd returns where the log ends the leader epoch that was read last, or a negative number.
func (s *sinkSession) epochEnd(p gateway.TopicPartition) (int64, error) {
	c := s.continuities[p]
	if c.Next == 0 || c.LeaderEpoch < 0 {
		return gateway.NoOffset, nil
	}
	return s.gateway.EpochEnd(p, c.LeaderEpoch)
}

// screenError handles the errors that concern only a reread, and leaves others to recoverPartition.
func (s *sinkSession) screenError(b gateway.Batch) (keep bool, err error) {
	p := b.TopicPartition
	c := s.continuities[p]
	outOfRange := errors.Is(b.Err, gateway.ErrOffsetOutOfRange)
	switch {
	case c.phase == consuming:
		return true, nil
	case c.phase == summing:
		return !s.screenSumError(b), nil
	case errors.Is(b.Err, gateway.ErrInvalid), errors.Is(b.Err, errUnreadable):
		return false, s.skipReread(p)
	case !outOfRange:
		return true, nil
	case c.Next == 0 || (c.phase == rereading && c.offset >= c.Next):
		s.assign(p, consuming, s.position(p))
		return false, nil
	}
	bounds, err := s.listBounds(p)
	switch logStart := bounds[gateway.LogStartOffset]; {
	case err != nil:
		return false, err
	case s.readEnd(p) > bounds[gateway.HighWatermark]:
		return false, errDiverged
	case logStart >= c.Next:
		s.assign(p, consuming, s.position(p))
	case logStart > c.Last:
		s.assign(p, rereading, logStart)
	default: // the error came from a deposed leader
		s.read(p)
	}
	return false, nil
}

// readEnd returns the offset before which the target may have any record of p.
func (s *sinkSession) readEnd(p gateway.TopicPartition) int64 {
	return max(s.position(p), s.continuities[p].Next)
}

// reviewStalls handles the rereads that get no response, or reach the end of the log too early.
// It returns a batch with errUnreadable for each one that stalls although the end is readable.
func (s *sinkSession) reviewStalls(polled []gateway.Batch) (stalled []gateway.Batch) {
	now := s.gateway.Now()
	if slices.ContainsFunc(polled, s.isReread) { // the others may just not have fit into the response
		s.reviewAt = now.Add(reviewInterval)
	}
	if now.Before(s.reviewAt) {
		return nil
	}
	s.reviewAt = now.Add(reviewInterval)
	for _, p := range s.partitions {
		c := s.continuities[p]
		isOwn := func(b gateway.Batch) bool { return b.TopicPartition == p }
		if c.phase == consuming || slices.ContainsFunc(polled, isOwn) {
			continue
		}
		c.stalls++
		switch lag, known := s.reader.Lag(p); {
		case c.phase == probing && known:
			c.probed = true
			s.read(p)
		case c.phase == probing:
		case known && lag == 0, c.stalls > stallsMax && !c.probed:
			s.assign(p, probing, s.readEnd(p))
		case c.stalls > stallsMax:
			stalled = append(stalled, gateway.Batch{TopicPartition: p, Err: errUnreadable})
		}
	}
	return stalled
}

func (s *sinkSession) isReread(b gateway.Batch) bool {
	c := s.continuities[b.TopicPartition]
	return b.Err == nil && c.phase != consuming && c.phase != probing
}

// skipReread continues if only the last record is unreadable, as during an outage of the bucket to
// which it was offloaded.
func (s *sinkSession) skipReread(p gateway.TopicPartition) error {
	c := s.continuities[p]
	if c.Next > 0 {
		s.Task.Logger.Warn("cannot reread the last consumed record; checking only its leader epoch, "+
			"which may not reveal a restore of the brokers' disks", "partition", p, "offset", c.Last)
	}
	c.probed = false
	s.assign(p, consuming, s.position(p))
	return s.checkEpoch(p)
}

// confirmDivergence makes b fail with errDiverged, unless the topic was recreated or the partition
// was recovered from the bucket. That reuses no offsets, and reportGaps reports it.
func (s *sinkSession) confirmDivergence(b *gateway.Batch) (keep bool, err error) {
	p := b.TopicPartition
	c := s.continuities[p]
	report, err := s.gateway.DescribeAncestry([]string{p.Topic})
	if err != nil {
		return false, err
	}
	topic := report.Topics[0]
	if topic.ID != s.group.ancestries[p.Topic].ID {
		return false, fmt.Errorf("topic %s has changed while it was being read", p.Topic)
	}
	recovered := slices.ContainsFunc(topic.Losses, func(l ancestry.Loss) bool {
		return l.Partition == p.Partition && l.Start <= c.Next && c.Last < l.End
	})
	if recovered {
		c.witness = witness{}
		s.assign(p, consuming, s.position(p))
		return false, nil
	}
	*b = gateway.Batch{TopicPartition: p, Next: s.position(p), Err: errDiverged}
	return true, nil
}

// truncatedError halts the topic of a log that has lost records before an offset.
func (s *sinkSession) truncatedError(p gateway.TopicPartition, offset int64) error {
	offset = max(offset, s.continuities[p].Next)
	place := ""
	if group := s.continuities[p].groupOffset; group != nil {
		place = fmt.Sprintf(" (the group had offset %d)", *group)
	} else if end, err := s.epochEnd(p); err == nil && end >= 0 && end < offset {
		place = fmt.Sprintf(", from offset %d on (after a restore, possibly earlier)", end)
	}
	return s.haltPartition(p, "offset %d was past the end of the log, as after an unclean election "+
		"or a restore of the cluster; the target may have records that the topic has lost, and lack "+
		"those that have replaced them%s; change only this partition, so that the others are still "+
		"checked", offset, place)
}
