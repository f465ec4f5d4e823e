package offset

import (
	"slices"

	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/order"
)

// A transactional offset takes effect when its transaction commits. Until then the partition's
// offset is unstable, and a consumer that requires stable offsets must retry. The offset written
// last wins, regardless of the order in which transactions end:
//
//	a commits 5 in a transaction    open: a 5          committed: -
//	b commits 7 in a transaction    open: a 5, b 7     committed: -
//	b's transaction is committed    open: a -          committed: 7
//	a's transaction is committed    open: -            committed: 7
//
// Source: KIP-98, KIP-447; Kafka's OffsetMetadataManager.replayEndTransactionMarker.

// openOffset is an offset of an open transaction.
type openOffset struct {
	producer kafka.ProducerID
	// value is nil if a later commit has superseded it.
	value *record.OffsetCommitValue
}

// groupKey identifies one partition's offset in one group.
type groupKey struct {
	group string
	key   Key
}

// open holds the pending offsets of open transactions.
type open struct {
	// groups holds each partition's pending offsets in log order, at most one per producer.
	groups *order.Map[string, *order.Map[Key, []openOffset]]
	// producers lists the keys for which each producer wrote a pending offset. A key stays listed even
	// if a tombstone has since deleted that offset.
	producers map[kafka.ProducerID][]groupKey
	usage     *usage
}

func newOpen(u *usage) open {
	return open{groups: order.NewMap[string, *order.Map[Key, []openOffset]](compareGroups),
		producers: map[kafka.ProducerID][]groupKey{}, usage: u}
}

// ApplyOpen applies a record of a producer's open transaction. As in Kafka, a tombstone takes
// effect at once.
func (s *Store) ApplyOpen(producer kafka.ProducerID, r *record.OffsetCommit) {
	if r.Value == nil {
		s.Apply(r)
		return
	}
	at := groupKey{r.Group, Key{r.Topic, r.Partition}}
	others := slices.Clone(s.open.at(at))
	others = slices.DeleteFunc(others, func(o openOffset) bool { return o.producer == producer })
	if len(others) == len(s.open.at(at)) {
		s.open.producers[producer] = append(s.open.producers[producer], at)
	}
	s.open.put(at, append(others, openOffset{producer, r.Value}))
}

// End commits or aborts a producer's pending offsets.
func (s *Store) End(producer kafka.ProducerID, committed bool) {
	keys := s.open.producers[producer]
	delete(s.open.producers, producer)
	for _, at := range keys {
		s.Pace.Work(1)
		pending := slices.Clone(s.open.at(at))
		i := slices.IndexFunc(pending, func(o openOffset) bool { return o.producer == producer })
		if i < 0 {
			continue
		}
		value := pending[i].value
		if committed && value != nil {
			for older := range i {
				pending[older].value = nil
			}
			s.put(at.group, at.key, value)
		}
		s.open.put(at, slices.Delete(pending, i, i+1))
		if s.adoption.keys.Has(at) {
			s.adoption.nextPass = 0
		}
	}
}

// Unstable reports whether an open transaction has a pending offset for a partition.
func (s *Store) Unstable(group string, key Key) bool {
	return len(s.open.at(groupKey{group, key})) > 0
}

// supersede keeps a key's pending offsets from taking effect after a newer non-transactional
// record. After a commit it sets their values to nil, so the key stays unstable until their
// transactions end. After a tombstone (deleted is set) it removes them.
func (o *open) supersede(at groupKey, deleted bool) {
	if o.groups.Len() == 0 {
		return // the common case
	}
	pending := o.at(at)
	if len(pending) == 0 {
		return
	}
	left := make([]openOffset, 0, len(pending))
	for _, entry := range pending {
		if !deleted {
			left = append(left, openOffset{producer: entry.producer})
		}
	}
	o.put(at, left)
}

// hasTopicID reports whether a pending offset of the key belongs to the topic ID.
func (o *open) hasTopicID(at groupKey, topic kafka.TopicID) bool {
	return !topic.IsZero() && slices.ContainsFunc(o.at(at),
		func(entry openOffset) bool { return entry.value != nil && entry.value.TopicID == topic })
}

func (o *open) at(at groupKey) []openOffset {
	byKey, ok := o.groups.Get(at.group)
	if !ok {
		return nil
	}
	pending, _ := byKey.Get(at.key)
	return pending
}

// put replaces a key's pending offsets, and removes entries that become empty.
func (o *open) put(at groupKey, offsets []openOffset) {
	byKey, ok := o.groups.Get(at.group)
	if !ok {
		byKey = order.NewMap[Key, []openOffset](Key.Compare)
		o.groups.Put(at.group, byKey)
	}
	old, _ := byKey.Get(at.key)
	at.key.Topic = o.usage.add(at.group, at.key.Topic, pendingSize(offsets)-pendingSize(old))
	if len(offsets) > 0 {
		byKey.Put(at.key, offsets)
		return
	}
	byKey.Delete(at.key)
	if byKey.Len() == 0 {
		o.groups.Delete(at.group)
	}
}

// keys yields a group's partitions that have pending offsets. A topic other than "" limits it to
// that topic.
func (o *open) keys(group, topic string) func(yield func(Key) bool) {
	return func(yield func(Key) bool) {
		byKey, ok := o.groups.Get(group)
		if !ok {
			return
		}
		for key := range byKey.From(Key{topic, -1 << 31}) {
			if topic != "" && key.Topic != topic {
				return
			}
			if !yield(key) {
				return
			}
		}
	}
}

// pendingOnly is open.keys without the partitions that have a committed offset.
func (s *Store) pendingOnly(group, topic string) func(yield func(Key) bool) {
	return func(yield func(Key) bool) {
		for key := range s.open.keys(group, topic) {
			if s.Get(group, key) == nil && !yield(key) {
				return
			}
		}
	}
}
