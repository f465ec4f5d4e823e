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
func (s *Router) Locate(kind *Kind, key string) (home Location, ok bool) {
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
	home, ok := s.Locate(kind, key)
	if !ok {
		return kind.Reject(q.Body, kafka.ErrNotCoordinator)
	}
	from := q.Client()
	from.Topics = q.TopicFilter()
	s.shards.On(t, home.Shard, kmsg.NameForKey(q.Header.Key)+" at the coordinator",
		func(t *task.Task, owner *Router) {
			response = owner.Call(t, kind, home.Partition, from, q.Body)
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
	response, refused := c.Call(t, from, q)
	if refused != kafka.None {
		return kind.Reject(q, refused)
	}
	return response
}

// coordinatorPart is the part of a request of several keys that concerns one partition.
type coordinatorPart struct {
	home Location
	// places are where its keys stand in the request.
	places   []int
	request  kmsg.Request
	response kmsg.Response
}

// SendEach divides a request of several keys among their coordinators, which answer at
// the same time. part makes the request of those at some places; taken is given each answer with
// the places of its keys. Before there is a coordinator, every part is refused.
func (s *Router) SendEach(t *task.Task, q *session.Request, kind *Kind, keys []string,
	part func(places []int) kmsg.Request, taken func(response kmsg.Response, places []int)) {
	var parts []*coordinatorPart
	var shards []int
	for place, key := range keys {
		home, ok := s.Locate(kind, key)
		if !ok {
			places := []int{place}
			taken(kind.Reject(part(places), kafka.ErrNotCoordinator), places)
			continue
		}
		i := slices.IndexFunc(parts, func(p *coordinatorPart) bool { return p.home == home })
		if i < 0 {
			i = len(parts)
			parts = append(parts, &coordinatorPart{home: home})
		}
		parts[i].places = append(parts[i].places, place)
		if !slices.Contains(shards, home.Shard) {
			shards = append(shards, home.Shard)
		}
	}
	for _, p := range parts {
		p.request = part(p.places)
	}
	from := q.Client()
	s.shards.OnEach(t, shards, kmsg.NameForKey(q.Header.Key)+" at the coordinators",
		func(t *task.Task, owner *Router) {
			for _, p := range parts {
				if p.home.Shard == owner.Index() {
					p.response = owner.Call(t, kind, p.home.Partition, from, p.request)
				}
			}
		})
	for _, p := range parts {
		taken(p.response, p.places)
	}
}

// Distinct drops names that have come before, and returns the rest with its places. A key that a
// request names many times is answered once: a few bytes each time would else have all of it
// told again, and one request fill the memory.
func Distinct(names []string) (once []string, places []int) {
	named := make(map[string]bool, len(names))
	for place, name := range names {
		if !named[name] {
			named[name] = true
			once, places = append(once, name), append(places, place)
		}
	}
	return once, places
}

// Pick picks the elements at some places.
func Pick[T any](all []T, places []int) []T {
	picked := make([]T, len(places))
	for i, place := range places {
		picked[i] = all[place]
	}
	return picked
}
