package share

import (
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/persister"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
	"odradek/core/sharepartition"
	"odradek/core/task"
	"odradek/core/wire"
)

// confirmTimeout limits how long a request for live counts waits for the share coordinator.
const confirmTimeout = 2 * time.Second

// AddRoutes intercepts the requests with wiretag.LiveCounts. It wraps the route of package groups.
func (h *Handler) AddRoutes(routes session.Routes) {
	stored := routes[wire.KeyDescribeShareGroupOffsets]
	session.Route(routes, func(t *task.Task, q *session.Request,
		body *kmsg.DescribeShareGroupOffsetsRequest) kmsg.Response {
		live := false
		body.UnknownTags.Each(func(tag uint32, _ []byte) { live = live || tag == wiretag.LiveCounts })
		if !live || !controller.ViewOf(h.Context).ShareGroupsEnabled() {
			return stored(t, q)
		}
		return h.liveCounts(t, body)
	})
}

type describedPartition = kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition

func (h *Handler) liveCounts(t *task.Task,
	body *kmsg.DescribeShareGroupOffsetsRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeShareGroupOffsetsResponse()
	var keys []persister.Key
	var results []*describedPartition
	for _, g := range body.Groups {
		group := kmsg.DescribeShareGroupOffsetsResponseGroup{GroupID: g.GroupID}
		for _, requested := range g.Topics {
			topic := kmsg.DescribeShareGroupOffsetsResponseGroupTopic{Topic: requested.Topic,
				Partitions: make([]describedPartition, len(requested.Partitions))}
			for i, index := range requested.Partitions {
				t.Pace(1)
				topic.Partitions[i] = describedPartition{Partition: index, StartOffset: -1, Lag: -1,
					LeaderEpoch: -1, ErrorCode: int16(kafka.ErrUnknownTopicOrPartition)}
				if id, ok := h.Partitions.PartitionNamed(topic.Topic, kafka.Partition(index)); ok {
					topic.TopicID = id.Topic
					keys = append(keys, persister.Key{Group: g.GroupID, Partition: id})
					results = append(results, &topic.Partitions[i])
				}
			}
			group.Topics = append(group.Topics, topic)
		}
		response.Groups = append(response.Groups, group)
	}
	h.shards.OnAll(t, "share counts", func(t *task.Task, owner *Handler) {
		deadline := t.Now().Plus(confirmTimeout)
		for i, key := range keys {
			t.Pace(1)
			if owner.Partitions.Owns(key.Partition) {
				owner.confirmExpired(t, key, deadline)
				owner.describe(key, results[i])
			}
		}
	})
	return response
}

// confirmExpired discards a count of expired records that a reset or deletion of the group has made
// void. Only a state read reveals those.
func (h *Handler) confirmExpired(t *task.Task, key persister.Key, deadline kafka.Instant) {
	p, ok := h.loaded.Get(key)
	if !ok || p.isClosed() || p.state == nil || p.expired() == 0 {
		return
	}
	number := p.reads.begun + 1
	p.requestRead(number)
	for !p.isClosed() && p.reads.done < number {
		if p.reads.signals[number%2].Wait(t, deadline, "a share state read") != nil {
			return
		}
	}
}

func (h *Handler) describe(key persister.Key, result *describedPartition) {
	_, code := h.leading(key.Partition)
	if result.ErrorCode = int16(code); code != kafka.None {
		return
	}
	var c sharepartition.Counts
	var expired int64
	if p, ok := h.loaded.Get(key); ok && p.state != nil {
		c, result.StartOffset = p.state.Counts(), int64(p.state.InFlight().First)
		expired = p.expired()
	}
	var value []byte
	for _, count := range [...]int64{c.Acquired, c.Delayed, c.Archiving, expired} {
		value = binary.BigEndian.AppendUint64(value, uint64(count))
	}
	result.UnknownTags.Set(wiretag.LiveCounts, value)
}

// expired counts the deleted records that the partition has skipped, or will skip next.
func (p *partition) expired() int64 {
	return p.skipped + p.state.AvailableBelow(p.hosted.Log.FlushedStartOffset())
}
