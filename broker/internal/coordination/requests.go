package coordination

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Location is where the coordinator of a key is.
type Location struct {
	Partition kafka.TopicPartition
	// Shard owns the partition.
	Shard int
}

// Locate finds where the coordinator of a key is. ok is false before anybody has asked
// for a coordinator of the type.
func (s *Router) Locate(kind *Kind, key string) (location Location, ok bool) {
	route := s.partitions.TopicNamed(kind.Topic)
	if route == nil || len(route.Partitions) == 0 {
		return Location{}, false
	}
	p := coordinatorPartition(key, len(route.Partitions))
	return Location{kafka.TopicPartition{Topic: route.ID, Partition: p},
		route.Partitions[p].Shard}, true
}

// Send has the coordinator of a key answer a request about that key. It may wait for
// other clients.
func (s *Router) Send(t *task.Task, q *session.Request, kind *Kind, key string) (
	response kmsg.Response) {
	location, ok := s.Locate(kind, key)
	if !ok {
		return kind.Reject(q.Body, kafka.ErrNotCoordinator)
	}
	from := q.Client()
	from.Topics = q.TopicFilter()
	s.shards.On(t, location.Shard, kmsg.NameForKey(q.Header.Key)+" at the coordinator",
		func(t *task.Task, owner *Router) {
			response = owner.Call(t, kind, location.Partition, from, q.Body)
		})
	return response
}

// Call answers on the shard that owns the coordinator's partition.
func (s *Router) Call(t *task.Task, kind *Kind, id kafka.TopicPartition,
	from coordinator.Client, q kmsg.Request) kmsg.Response {
	c := s.coordinators[id]
	if c == nil {
		return kind.Reject(q, kafka.ErrNotCoordinator)
	}
	response, rejected := c.Call(t, from, q)
	if rejected != kafka.None {
		return kind.Reject(q, rejected)
	}
	return response
}

// coordinatorPart is the part of a request of several keys that concerns one partition.
type coordinatorPart struct {
	location Location
	// indexes are where its keys stand in the request.
	indexes  []int
	request  kmsg.Request
	response kmsg.Response
}

// SendEach divides a request of several keys among their coordinators, which answer at
// the same time. part makes the request of those at some places; taken is given each answer with
// the places of its keys. Before there is a coordinator, every part is refused.
func (s *Router) SendEach(t *task.Task, q *session.Request, kind *Kind, keys []string,
	part func(indexes []int) kmsg.Request, merge func(response kmsg.Response, indexes []int)) {
	var parts []*coordinatorPart
	var shards []int
	for index, key := range keys {
		location, ok := s.Locate(kind, key)
		if !ok {
			indexes := []int{index}
			merge(kind.Reject(part(indexes), kafka.ErrNotCoordinator), indexes)
			continue
		}
		i := slices.IndexFunc(parts, func(p *coordinatorPart) bool { return p.location == location })
		if i < 0 {
			i = len(parts)
			parts = append(parts, &coordinatorPart{location: location})
		}
		parts[i].indexes = append(parts[i].indexes, index)
		if !slices.Contains(shards, location.Shard) {
			shards = append(shards, location.Shard)
		}
	}
	for _, p := range parts {
		p.request = part(p.indexes)
	}
	from := q.Client()
	s.shards.OnEach(t, shards, kmsg.NameForKey(q.Header.Key)+" at the coordinators",
		func(t *task.Task, owner *Router) {
			for _, p := range parts {
				if p.location.Shard == owner.Index() {
					p.response = owner.Call(t, kind, p.location.Partition, from, p.request)
				}
			}
		})
	for _, p := range parts {
		merge(p.response, p.indexes)
	}
}

// Distinct drops names that have come before, and returns the rest with its places. A key that a
// request names many times is answered once: a few bytes each time would else have all of it
// told again, and one request fill the memory.
func Distinct(names []string) (unique []string, indexes []int) {
	named := make(map[string]bool, len(names))
	for index, name := range names {
		if !named[name] {
			named[name] = true
			unique, indexes = append(unique, name), append(indexes, index)
		}
	}
	return unique, indexes
}

// Pick picks the elements at some places.
func Pick[T any](all []T, indexes []int) []T {
	picked := make([]T, len(indexes))
	for i, index := range indexes {
		picked[i] = all[index]
	}
	return picked
}
