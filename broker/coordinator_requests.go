package broker

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// coordinatorHome is where the coordinator of a key is.
type coordinatorHome struct {
	partition kafka.TopicPartition
	// shard owns the partition.
	shard int
}

// coordinatorHome finds where the coordinator of a key is. ok is false before anybody has asked
// for a coordinator of the type.
func (s *Shard) coordinatorHome(kind *coordinatorType, key string) (home coordinatorHome, ok bool) {
	route := s.routes.byName[kind.topic]
	if route == nil || len(route.partitions) == 0 {
		return coordinatorHome{}, false
	}
	p := coordinatorPartition(key, len(route.partitions))
	return coordinatorHome{kafka.TopicPartition{Topic: route.id, Partition: p},
		route.partitions[p].shard}, true
}

// client is how a coordinator knows who asks.
func (q *request) client() coordinator.Client {
	return coordinator.Client{ID: q.caller.ClientID, Host: "/" + q.caller.Host}
}

// askCoordinator has the coordinator of a key answer a request about that key. It may wait for
// other clients.
func (s *Shard) askCoordinator(t *task.Task, q *request, kind *coordinatorType, key string) (
	response kmsg.Response) {
	home, ok := s.coordinatorHome(kind, key)
	if !ok {
		return kind.refuse(q.body, kafka.ErrNotCoordinator)
	}
	from := q.client()
	from.Topics = q.topicFilter()
	s.on(t, home.shard, kmsg.NameForKey(q.header.Key)+" at the coordinator",
		func(t *task.Task, owner *Shard) {
			response = owner.coordinate(t, kind, home.partition, from, q.body)
		})
	return response
}

// coordinate answers on the shard that owns the coordinator's partition.
func (s *Shard) coordinate(t *task.Task, kind *coordinatorType, id kafka.TopicPartition,
	from coordinator.Client, q kmsg.Request) kmsg.Response {
	c := s.coordinators[id]
	if c == nil {
		return kind.refuse(q, kafka.ErrNotCoordinator)
	}
	response, refused := c.Call(t, from, q)
	if refused != kafka.None {
		return kind.refuse(q, refused)
	}
	return response
}

// coordinatorPart is the part of a request of several keys that concerns one partition.
type coordinatorPart struct {
	home coordinatorHome
	// places are where its keys stand in the request.
	places   []int
	request  kmsg.Request
	response kmsg.Response
}

// askCoordinators divides a request of several keys among their coordinators, which answer at
// the same time. part makes the request of those at some places; taken is given each answer with
// the places of its keys. Before there is a coordinator, every part is refused.
func (s *Shard) askCoordinators(t *task.Task, q *request, kind *coordinatorType, keys []string,
	part func(places []int) kmsg.Request, taken func(response kmsg.Response, places []int)) {
	var parts []*coordinatorPart
	var shards []int
	for place, key := range keys {
		home, ok := s.coordinatorHome(kind, key)
		if !ok {
			places := []int{place}
			taken(kind.refuse(part(places), kafka.ErrNotCoordinator), places)
			continue
		}
		i := slices.IndexFunc(parts, func(p *coordinatorPart) bool { return p.home == home })
		if i < 0 {
			i = len(parts)
			parts = append(parts, &coordinatorPart{home: home})
		}
		parts[i].places = append(parts[i].places, place)
		if !slices.Contains(shards, home.shard) {
			shards = append(shards, home.shard)
		}
	}
	for _, p := range parts {
		p.request = part(p.places)
	}
	from := q.client()
	s.onEach(t, shards, kmsg.NameForKey(q.header.Key)+" at the coordinators",
		func(t *task.Task, owner *Shard) {
			for _, p := range parts {
				if p.home.shard == owner.index() {
					p.response = owner.coordinate(t, kind, p.home.partition, from, p.request)
				}
			}
		})
	for _, p := range parts {
		taken(p.response, p.places)
	}
}

// distinct drops names that have come before, and returns the rest with its places. A key that a
// request names many times is answered once: a few bytes each time would else have all of it
// told again, and one request fill the memory.
func distinct(names []string) (once []string, places []int) {
	named := make(map[string]bool, len(names))
	for place, name := range names {
		if !named[name] {
			named[name] = true
			once, places = append(once, name), append(places, place)
		}
	}
	return once, places
}

// at picks the elements at some places.
func at[T any](all []T, places []int) []T {
	picked := make([]T, len(places))
	for i, place := range places {
		picked[i] = all[place]
	}
	return picked
}
