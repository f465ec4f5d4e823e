package log

import (
	"errors"
	"fmt"

	"odradek/core/kafka"
)

// finish makes a log's files durable and its state final.
func (r *recovery) finish(l *RecoveredLog) error {
	if l.Err == nil {
		l.Err = r.complete(l)
	}
	if l.Err == nil {
		return nil
	}
	if l.chain != nil {
		_ = l.chain.close() // what was written to it does not count
	}
	if isDisk(l.Err) || errors.Is(l.Err, ErrForeign) {
		return l.Err
	}
	if l.pending() && l.Partition.Topic != kafka.MetadataTopicID() {
		return fmt.Errorf("%w; cannot replay the partition's acknowledged records from the journal:"+
			" repair the directory, or move it away to discard the partition", l.Err)
	}
	if l.known {
		l.state.logStartOffset = max(l.state.logStartOffset, l.live.logStartOffset)
	}
	return nil
}

// KnownEnd returns the end offset and last leader epoch that an offline log had. Either is negative
// if the journal does not have it.
func (r *RecoveredLog) KnownEnd() (kafka.Offset, kafka.LeaderEpoch) {
	if !r.known || r.pending() {
		return kafka.NoOffset, kafka.NoLeaderEpoch
	}
	return r.LogEndOffset(), r.LastLeaderEpoch()
}

// complete ends the recovery of a log that is well so far.
func (r *recovery) complete(l *RecoveredLog) error {
	if !l.known {
		return r.scanUnknown(l)
	}
	if l.absent {
		return nil
	}
	files, err := r.currentFiles(l)
	if err != nil {
		return err
	}
	if err := r.checkLeft(l, files); err != nil {
		return err
	}
	background := l.state.policy == Background
	unsure := background &&
		(files.beyond(l.state.durable) || l.state.durable.offset != l.state.end.offset)
	if l.pending() || unsure || l.state.deferred || files.needRepair(l) {
		if _, err := r.open(l); err != nil {
			return err
		}
		l.touched = true
	}
	if background && l.chain != nil {
		if err := r.scanBeyond(l, files); err != nil {
			return err
		}
	}
	if err := r.retraceTransactions(l); err != nil {
		return err
	}
	if l.chain == nil {
		if err := r.removeOthers(l, files); err != nil {
			return err
		}
		*l.state = *l.live
		l.state.cutEpochs()
		l.state.durable = endPoint(l.live)
		l.hasSnapshot = files.size(fileName(l.Dir, l.state.end.offset, snapshotSuffix)) >= 0
		return nil
	}
	if l.chain.end() != l.live.end.offset {
		return fmt.Errorf("%w: %s ends at offset %d, but the journal expects %d",
			ErrCorrupt, l.Dir, l.chain.end(), l.live.end.offset)
	}
	if err := r.removeOthers(l, files); err != nil {
		return err
	}
	return r.settle(l)
}

// settle makes an open log durable and writes down where it ends.
func (r *recovery) settle(l *RecoveredLog) error {
	c := l.chain
	for _, s := range c.segments {
		if err := r.use(s); err != nil {
			return err
		}
		if s.file.Size() > s.size {
			if err := s.file.Truncate(s.size); err != nil {
				return err
			}
			s.synced = -1
		}
		if l.touched && s.base >= l.state.durable.base {
			s.synced = -1 // written by the last run, perhaps not synced
		}
	}
	// Under Durable every segment that the chain has is one whose name was durable
	// before a State spoke of it, or was made just now. Otherwise it is what was
	// found.
	c.dirChanged = c.dirChanged || !l.known || l.state.policy == Background
	if err := c.sync(r.task); err != nil {
		return err
	}
	*l.state = *l.live
	l.state.deferred = false
	l.state.cutEpochs()
	l.state.segments = nil
	for _, s := range c.segments {
		if err := s.forgetUnstored(r.task); err != nil {
			return err
		}
		l.state.segments = append(l.state.segments, s.state())
	}
	active := c.active()
	l.state.end = place{active.base, active.size, active.next}
	l.state.durable = endPoint(l.state)
	err := c.close()
	l.chain = nil
	return err
}

// cutEpochs forgets the epochs of records that are gone.
func (s *state) cutEpochs() {
	e := epochs{entries: s.epochs}
	e.cutStart(s.logStartOffset)
	s.epochs = e.entries
}

// endPoint is the end of a state whose files are all durable.
func endPoint(s *state) point {
	return point{place: s.end, segment: s.segments[len(s.segments)-1]}
}
