package share

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/persister"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/sharepartition"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/internal/protocol/wiretag"
)

// AddRoutes intercepts the requests with wiretag.LiveCounts. It wraps the route of package groups.
func (h *Handler) AddRoutes(routes session.Routes) {
	stored := routes[wire.KeyDescribeShareGroupOffsets]
	session.Route(routes, func(t *task.Task, q *session.Request,
		body *kmsg.DescribeShareGroupOffsetsRequest) kmsg.Response {
		live := false
		body.UnknownTags.Each(func(tag uint32, _ []byte) { live = live || tag == wiretag.LiveCounts })
		if !live || !h.View(h.Image).ShareGroupsEnabled() {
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
		for i, key := range keys {
			t.Pace(1)
			if owner.Partitions.Owns(key.Partition) {
				owner.describe(key, results[i])
			}
		}
	})
	return response
}

func (h *Handler) describe(key persister.Key, result *describedPartition) {
	_, code := h.leading(key.Partition)
	if result.ErrorCode = int16(code); code != kafka.None {
		return
	}
	var c sharepartition.Counts
	if p, ok := h.loaded.Get(key); ok && p.state != nil {
		c, result.StartOffset = p.state.Counts(), int64(p.state.InFlight().First)
	}
	var value []byte
	for _, count := range [...]int64{c.Acquired, c.Delayed, c.Archiving} {
		value = binary.BigEndian.AppendUint64(value, uint64(count))
	}
	result.UnknownTags.Set(wiretag.LiveCounts, value)
}
