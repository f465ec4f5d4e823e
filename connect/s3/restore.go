package s3

import (
	"context"
	"fmt"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

// An object with an earlier ID of a restored topic counts as archived up to the restored end. Its
// other records, which the topic has lost, stay where they are. New objects have the current ID, so
// store.locate gives them another key if a lost range began at the same offset.

func labelID(topicID [16]byte) string { return fmt.Sprintf("%x", topicID) }

// topicID returns the ID with which the new objects of p are labelled.
func (s *sink) topicID(p connect.TopicPartition) string { return labelID(s.resumed[p].TopicID) }

// ancestor returns the ancestor of p that has the ID of a label.
func (s *sink) ancestor(p connect.TopicPartition, id string) (connect.Ancestor, bool) {
	for _, a := range extension.Ancestors(s.resumed[p]) {
		if labelID(a.TopicID) == id {
			return a, true
		}
	}
	return connect.Ancestor{}, false
}

// sharedEnd returns the end of the part of an archived range that p still has. related is false if
// the range is of another topic.
func (s *sink) sharedEnd(p connect.TopicPartition, r offsetRange) (end int64, related bool) {
	if a, found := s.ancestor(p, r.TopicID); found {
		return min(r.End, a.End), true
	}
	return r.End, r.TopicID == s.topicID(p)
}

// reportLost reports the records of an archived range that only the bucket has, if any.
func (s *sink) reportLost(p connect.TopicPartition, r offsetRange) {
	if a, found := s.ancestor(p, r.TopicID); found {
		s.task.TranslateOffset(s.resumed[p], a.TopicID, r.End)
	}
}

// newReplay returns the replay of what p still has of an archived range.
func (s *sink) newReplay(p connect.TopicPartition, l label, stem string) *replay {
	r := &replay{label: l, stem: stem}
	r.End, _ = s.sharedEnd(p, l.offsetRange)
	r.byPresence = r.End < l.End || (extension.IsStale(s.resumed[p]) && l.TopicID != s.topicID(p))
	return r
}

// findByKey returns the archived range whose object has the first key of a new batch, or nil.
func (s *sink) findByKey(ctx context.Context, b *batch) (*replay, error) {
	var ids []string
	for _, a := range extension.Ancestors(s.resumed[b.partition]) {
		if b.Start < a.End {
			ids = append(ids, labelID(a.TopicID))
		}
	}
	o := b.objects[0]
	for _, id := range append(ids, b.TopicID) {
		s.keepAlive()
		_, existing, err := s.store.locate(ctx, o.stem, o.view.extension, id)
		if err != nil {
			return nil, err
		}
		if existing != nil {
			existing.TopicID = id // the key has it, even if a copy has dropped the metadata
			return s.newReplay(b.partition, *existing, o.stem), nil
		}
	}
	return nil, nil
}
