package offset

import (
	"time"

	"odradek/core/base/opaque"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

const (
	// adoptionRetry is the interval between passes while an offset cannot be adopted or written.
	adoptionRetry = time.Second
	// adoptionSeenMax limits the offsets scanned per step.
	adoptionSeenMax = 4096
)

// adoption is the progress of Store.Adopt.
type adoption struct {
	// keys lists the committed offsets that have no topic ID.
	keys opaque.Map[groupKey, struct{}]
	// resume is the key at which the current pass continues, or nil between passes.
	resume *groupKey
	// nextPass is zero if a pass is due at once.
	nextPass kafka.Instant
}

func isUnidentified(value *record.OffsetCommitValue) bool {
	return value != nil && value.TopicID.IsZero()
}

// track records a change of a committed offset. Either value may be nil.
func (a *adoption) track(at groupKey, old, value *record.OffsetCommitValue) {
	switch {
	case isUnidentified(old) == isUnidentified(value):
	case isUnidentified(value):
		a.keys.Put(at, struct{}{})
	default:
		a.keys.Delete(at)
	}
}

// NextAdoption returns the time at which to call Adopt, or kafka.Never.
func (s *Store) NextAdoption() kafka.Instant {
	switch {
	case s.adoption.keys.Len() == 0:
		return kafka.Never
	case s.adoption.resume != nil:
		return 0
	}
	return s.adoption.nextPass
}

// Adopt rewrites offsets that lack a topic ID with that of their topic, until the batch is full. A
// recreated topic then cannot inherit them even if the coordinator misses the deletion. An offset
// whose topic does not exist is deleted once it is orphanAgeMs old.
func (s *Store) Adopt(topics Topics, m coordinator.Moment, orphanAgeMs kafka.Timestamp,
	capacity *coordinator.Capacity, d *coordinator.Decision) {
	a := &s.adoption
	var first groupKey
	if a.resume != nil {
		first = *a.resume
		a.resume = nil
	} else {
		first, _, _ = a.keys.First()
		a.nextPass = m.Now.Plus(adoptionRetry)
	}
	seen := 0
	for at := range a.keys.From(first) {
		if capacity.Full() || seen == adoptionSeenMax {
			a.resume = new(at)
			return
		}
		seen++
		s.Pace.Work(1)
		if topics.IsDeleting(at.key.Topic) {
			continue
		}
		if s.Unstable(at.group, at.key) {
			continue // any new record would supersede the pending offsets
		}
		value := *s.Get(at.group, at.key)
		age := m.Wall - value.CommitTimestamp
		if id, exists := topics.TopicID(at.key.Topic); exists {
			value.TopicID = id
			d.Write(&record.OffsetCommit{Group: at.group, Topic: at.key.Topic,
				Partition: at.key.Partition, Value: &value})
		} else if max(age, -age) >= orphanAgeMs {
			s.WriteTombstone(at.group, at.key, d)
		}
	}
}
