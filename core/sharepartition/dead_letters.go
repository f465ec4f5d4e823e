package sharepartition

import "odradek/core/kafka"

// DeadLetter is a range of records to copy to the dead-letter topic. Its Archiving state is already
// stored at the share coordinator.
type DeadLetter struct {
	Range
	// Rejected is set if a consumer rejected the records, and unset if they reached the delivery
	// limit. The flag is not stored, so Load infers it from the delivery count: records rejected on
	// their last allowed delivery then appear to have reached the limit.
	Rejected bool
}

// DeadLetters returns the first ranges that need dead letters, covering at most the given number of
// records.
func (p *Partition) DeadLetters(records int64) (due []DeadLetter) {
	records = min(records, p.counts.Archiving)
	for i := 0; i < len(p.spans) && records > 0; i++ {
		if s := p.spans[i]; s.State == Archiving && s.durability == clean {
			s.End = s.First + kafka.Offset(min(records, s.Len()))
			records -= s.Len()
			due = append(due, DeadLetter{s.Range, s.rejected})
		}
	}
	return due
}

// Archive finishes ranges from DeadLetters whose dead letters have been written.
func (p *Partition) Archive(written []DeadLetter) {
	for _, d := range written {
		p.update(d.Offsets, func(s *span) { s.transition(Archived) })
	}
	p.commit()
}
