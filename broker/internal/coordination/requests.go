package coordination

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Location is the partition and shard of a key's coordinator.
type Location struct {
	Partition kafka.TopicPartition
	// Shard owns the partition.
	Shard int
}

// Locate returns the location of a key's coordinator. ok is false until the internal topic exists.
func (r *Router) Locate(kind *Kind, key string) (location Location, ok bool) {
	route := r.partitions.TopicNamed(kind.Topic)
	if route == nil || len(route.Partitions) == 0 {
		return Location{}, false
	}
	p := coordinatorPartition(key, len(route.Partitions))
	return Location{kafka.TopicPartition{Topic: route.ID, Partition: p},
		route.Partitions[p].Shard}, true
}

// Send passes a request to a key's coordinator and returns the response.
func (r *Router) Send(t *task.Task, q *session.Request, kind *Kind, key string) (
	response kmsg.Response) {
	location, ok := r.Locate(kind, key)
	if !ok {
		return kind.Reject(q.Body, kafka.ErrNotCoordinator)
	}
	from := q.Client()
	from.Topics = q.TopicFilter()
	r.shards.On(t, location.Shard, kmsg.NameForKey(q.Header.Key)+" at the coordinator",
		func(t *task.Task, owner *Router) {
			response = owner.Call(t, kind, location.Partition, from, q.Body)
		})
	return response
}

// SendAndRelease is Send for a request that may wait minutes for other clients, whose requests need
// the memory that it holds. It calls release as soon as the coordinator has read the request.
func (r *Router) SendAndRelease(t *task.Task, q *session.Request, kind *Kind, key string,
	release func()) (response kmsg.Response) {
	code := kafka.ErrNotCoordinator
	location, ok := r.Locate(kind, key)
	if !ok {
		return kind.Reject(q.Body, code)
	}
	from := q.Client()
	from.Topics = q.TopicFilter()
	name := kmsg.NameForKey(q.Header.Key) + " at the coordinator"
	var await func(*task.Task) (kmsg.Response, kafka.ErrorCode)
	r.shards.On(t, location.Shard, name, func(t *task.Task, owner *Router) {
		if c := owner.coordinators[location.Partition]; c != nil {
			await = c.Start(t, from, q.Body)
		}
	})
	if await != nil {
		release()
		r.shards.On(t, location.Shard, name, func(t *task.Task, _ *Router) {
			response, code = await(t)
		})
	}
	if code != kafka.None {
		return kind.Reject(q.Body, code)
	}
	return response
}

// Call passes a request to a partition's coordinator. It must run on the shard that owns the
// partition.
func (r *Router) Call(t *task.Task, kind *Kind, id kafka.TopicPartition,
	from coordinator.Client, q kmsg.Request) kmsg.Response {
	c := r.coordinators[id]
	if c == nil {
		return kind.Reject(q, kafka.ErrNotCoordinator)
	}
	response, rejected := c.Call(t, from, q)
	if rejected != kafka.None {
		return kind.Reject(q, rejected)
	}
	return response
}

// coordinatorPart is the part of a multi-key request that goes to one partition.
type coordinatorPart struct {
	location Location
	// indexes are the positions of its keys in the request.
	indexes  []int
	request  kmsg.Request
	response kmsg.Response
}

// SendEach splits a multi-key request by coordinator and runs the shards concurrently. part builds
// the request for the keys at some indexes, and merge receives each response with those indexes. If
// the internal topic does not exist, every part is rejected.
func (r *Router) SendEach(t *task.Task, q *session.Request, kind *Kind, keys []string,
	part func(indexes []int) kmsg.Request, merge func(response kmsg.Response, indexes []int)) {
	var parts []*coordinatorPart
	var shards []int
	byLocation := map[Location]int{}
	for index, key := range keys {
		t.Pace(1)
		location, ok := r.Locate(kind, key)
		if !ok {
			indexes := []int{index}
			merge(kind.Reject(part(indexes), kafka.ErrNotCoordinator), indexes)
			continue
		}
		i, found := byLocation[location]
		if !found {
			i = len(parts)
			byLocation[location] = i
			parts = append(parts, &coordinatorPart{location: location})
		}
		parts[i].indexes = append(parts[i].indexes, index)
		if !slices.Contains(shards, location.Shard) {
			shards = append(shards, location.Shard)
		}
	}
	for _, p := range parts {
		p.request = part(p.indexes)
		t.Pace(len(p.indexes))
	}
	from := q.Client()
	r.shards.OnEach(t, shards, kmsg.NameForKey(q.Header.Key)+" at the coordinators",
		func(t *task.Task, owner *Router) {
			for _, p := range parts {
				if p.location.Shard == owner.Index() {
					p.response = owner.Call(t, kind, p.location.Partition, from, p.request)
				}
			}
		})
	for _, p := range parts {
		merge(p.response, p.indexes)
		t.Pace(len(p.indexes))
	}
}

// Distinct returns the first occurrence of each name and its index. Handlers use it so that a small
// request with many duplicates cannot exhaust memory.
func Distinct(names []string) (unique []string, indexes []int) {
	seen := make(map[string]bool, len(names))
	for index, name := range names {
		if !seen[name] {
			seen[name] = true
			unique, indexes = append(unique, name), append(indexes, index)
		}
	}
	return unique, indexes
}

// Pick returns the elements at the given indexes.
func Pick[T any](all []T, indexes []int) []T {
	picked := make([]T, len(indexes))
	for i, index := range indexes {
		picked[i] = all[index]
	}
	return picked
}
