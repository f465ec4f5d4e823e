package offset

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// VerifyReload asserts that a store that was loaded from the log has the same committed and pending
// offsets. It is for tests and the simulator.
//
// A pre-0.9 offset that Kafka or release 0.4 has deleted is exempt until the next DeleteLegacy.
func (s *Store) VerifyReload(topics Topics, loaded *Store) {
	for at := range s.legacy.Entries() {
		if s.Get(at.group, at.key) == nil {
			loaded.remove(at.group, at.key)
		}
	}
	live := *s
	live.Pace = nil
	groups := slices.Collect(s.Groups(""))
	coordinator.AssertSame("the groups that have offsets", groups, slices.Collect(loaded.Groups("")))
	for _, group := range groups {
		want := s.contents(group)
		got := loaded.contents(group)
		if !slices.Equal(want, got) {
			coordinator.AssertSame("a group's offsets", want, got)
		}
		coordinator.AssertSameResponse("OffsetFetch", live.probe(topics, group),
			loaded.probe(topics, group))
	}
}

// content is a committed or pending offset. Value is zero if it has been superseded.
type content struct {
	Key      Key
	Producer kafka.ProducerID
	Value    record.OffsetCommitValue
}

func (s *Store) contents(group string) (all []content) {
	add := func(key Key, producer kafka.ProducerID, value *record.OffsetCommitValue) {
		c := content{Key: key, Producer: producer}
		if value != nil {
			c.Value = *value
		}
		all = append(all, c)
	}
	for key, value := range s.Of(group) {
		add(key, kafka.NoProducerID, value)
	}
	if byKey, ok := s.open.groups.Get(group); ok {
		for key, pending := range byKey.Entries() {
			for _, o := range pending {
				add(key, o.producer, o.value)
			}
		}
	}
	return all
}

// probe fetches all stable offsets of a group.
func (s *Store) probe(topics Topics, group string) kmsg.Response {
	const version = 10
	result := s.Fetch(topics, version, &kmsg.OffsetFetchRequestGroup{Group: group}, true)
	return FetchResponse(version, []kmsg.OffsetFetchResponseGroup{result})
}
