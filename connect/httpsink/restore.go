package httpsink

import (
	"fmt"

	"odradek/connect/internal/extension"
)

// A restore of the cluster can lose the last commits, so that accepted records are sent again. A
// request with one record then has its earlier key. A batch has it only if its range is known and
// all its records were restored. Any other batch would be applied twice, so its topic halts.
// The same holds after a recovery of __consumer_offsets.
// It also holds for a sink that was lagging or stopped, because the bucket cannot show that it
// sent nothing after the last backup.

// keysDependOnRanges reports whether a repeated request needs the same batch boundaries.
func (o *options) keysDependOnRanges() bool { return o.batchRecords > 1 && o.keyHeader != "" }

// inherit prepares a partition whose offset predates a restore.
func (s *sink) inherit(p *partition) error {
	o := p.resumed
	if o.Offset < 0 && s.keyHeader == "" && extension.RestoredEnd(o) > 0 {
		return extension.HaltRestored(s.task.Connector, o, "the group has no offset in it")
	}
	end, _ := o.SharedEnd(o.Ancestry.GroupTopicID)
	if o.Offset >= end {
		p.ends = nil
	} else {
		p.inheritedEnd = end
	}
	return nil
}

// checkNewRange returns an error if a lost commit may have had another range at offset.
func (s *sink) checkNewRange(p *partition, offset int64) error {
	inherited := extension.IsStale(p.resumed) && offset < extension.RestoredEnd(p.resumed)
	if s.keysDependOnRanges() && (inherited || offset < p.resumed.InDoubtEnd) {
		return s.haltInDoubt(p, offset)
	}
	return nil
}

// endInheritedRanges drops the ranges of lost records, when p has reached inheritedEnd. It returns
// an error if the waiting batch may have been sent with such records.
func (s *sink) endInheritedRanges(p *partition) error {
	incomplete := len(p.batch) > 0 && len(p.batch) < s.batchRecords
	if s.keysDependOnRanges() && incomplete && p.ends[0] > p.inheritedEnd {
		return s.haltInDoubt(p, p.batch[0].origin.Offset)
	}
	for i, end := range p.ends {
		p.ends[i] = min(end, p.inheritedEnd)
	}
	p.inheritedEnd = 0
	return nil
}

func (s *sink) haltInDoubt(p *partition, offset int64) error {
	return extension.HaltRestored(s.task.Connector, p.resumed, fmt.Sprintf(
		"the endpoint may have received the records from offset %d on in batches "+
			"whose idempotency keys cannot be repeated", offset))
}
