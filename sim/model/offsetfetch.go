package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Short names for the parts of an OffsetFetch response.
type (
	fetchedGroup     = kmsg.OffsetFetchResponseGroup
	fetchedTopic     = kmsg.OffsetFetchResponseGroupTopic
	fetchedPartition = kmsg.OffsetFetchResponseGroupTopicPartition
)

// offsetFetch returns committed offsets of one group up to version 7, and of several from version
// 8. From version 10 topics are identified by ID. An unknown group or partition has no offset and
// is not an error.
func (k *Kafka) offsetFetch(x *Exchange, q *kmsg.OffsetFetchRequest) kmsg.Response {
	response := kmsg.NewPtrOffsetFetchResponse()
	seen, _ := x.Seen.(*kmsg.OffsetFetchResponse)
	if seen == nil {
		return response
	}
	if q.Version < 8 {
		requested := kmsg.OffsetFetchRequestGroup{Group: q.Group}
		if q.Topics != nil {
			requested.Topics = []kmsg.OffsetFetchRequestGroupTopic{}
		}
		for _, t := range q.Topics {
			requested.Topics = append(requested.Topics,
				kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, Partitions: t.Partitions})
		}
		one := k.fetchGroup(x, q, &requested, asGroupResult(seen))
		response.ErrorCode = one.ErrorCode
		for _, t := range one.Topics {
			topic := kmsg.OffsetFetchResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseTopicPartition(p))
			}
			response.Topics = append(response.Topics, topic)
		}
		return response
	}
	for i := range q.Groups {
		observed := &fetchedGroup{Group: q.Groups[i].Group}
		before := 0 // earlier occurrences of the group in the request
		for _, g := range q.Groups[:i] {
			if g.Group == observed.Group {
				before++
			}
		}
		for j := range seen.Groups {
			if seen.Groups[j].Group != observed.Group {
				continue
			}
			observed = &seen.Groups[j]
			if before--; before < 0 {
				break
			}
		}
		response.Groups = append(response.Groups, k.fetchGroup(x, q, &q.Groups[i], observed))
	}
	response.Groups = arrange(response.Groups, seen.Groups,
		func(g *fetchedGroup) string { return g.Group })
	return response
}

// asGroupResult converts a response older than version 8 to the per-group form.
func asGroupResult(seen *kmsg.OffsetFetchResponse) *fetchedGroup {
	one := &fetchedGroup{ErrorCode: seen.ErrorCode}
	for _, t := range seen.Topics {
		topic := fetchedTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, fetchedPartition(p))
		}
		one.Topics = append(one.Topics, topic)
	}
	return one
}

// fetchGroup returns one group's requested offsets, with unknown topic IDs last. If the topic list
// is null, it returns all of the group's offsets.
func (k *Kafka) fetchGroup(x *Exchange, q *kmsg.OffsetFetchRequest,
	requested *kmsg.OffsetFetchRequestGroup, seen *fetchedGroup) fetchedGroup {
	if !k.checksGroup(x, requested.Group) {
		return *seen
	}
	result := fetchedGroup{Group: requested.Group}
	g := k.group(requested.Group)
	if g != nil && g.Consumers != nil && q.Version >= 9 {
		code := g.Consumers.mayFetch(requested.MemberID, requested.MemberEpoch)
		if code != kafka.None {
			result.ErrorCode = int16(code)
			return result
		}
	}
	stable := q.Version >= 7 && q.RequireStable
	if requested.Topics == nil {
		result.Topics = k.fetchAll(q.Version, stable, g, seen)
		return result
	}
	var unknown []fetchedTopic
	// returned holds the offsets with metadata that are already in the result. If the request lists
	// such a partition again, the broker may omit the repeat.
	var returned []GroupOffset
	for _, t := range requested.Topics {
		name, id := t.Topic, kafka.TopicID(t.TopicID)
		if q.Version >= 10 {
			topic := k.topicByID(id)
			if topic == nil {
				unknown = append(unknown, unknownTopic(&t))
				continue
			}
			name = topic.Name
		}
		one := fetchedTopic{Topic: name, TopicID: id}
		var next []fetchedPartition
		if len(result.Topics) < len(seen.Topics) {
			next = seen.Topics[len(result.Topics)].Partitions
		}
		for _, number := range t.Partitions {
			k.learnCommits(g, name, number, stable, observedOffset(seen, t.Topic, id, number))
			o := g.read(name, id, number)
			at := len(one.Partitions)
			if slices.Contains(returned, o) && (at >= len(next) || next[at].Partition != number) {
				continue
			}
			if o.Metadata != "" {
				returned = append(returned, o)
			}
			one.Partitions = append(one.Partitions, g.offsetResult(&o, stable))
		}
		result.Topics = append(result.Topics, one)
	}
	result.Topics = append(result.Topics, unknown...)
	return result
}

func unknownTopic(t *kmsg.OffsetFetchRequestGroupTopic) fetchedTopic {
	result := fetchedTopic{TopicID: t.TopicID}
	for _, number := range t.Partitions {
		one := (*Group)(nil).read("", kafka.TopicID{}, number)
		p := one.result()
		p.ErrorCode = int16(kafka.ErrUnknownTopicID)
		result.Partitions = append(result.Partitions, p)
	}
	return result
}

// read returns a group's offset for a partition, or offset -1. If id is set, offsets committed for
// an earlier topic of the same name are ignored.
func (g *Group) read(topic string, id kafka.TopicID, partition int32) GroupOffset {
	if g != nil {
		o := g.offset(topic, partition)
		if o != nil && (id.IsZero() || o.TopicID.IsZero() || o.TopicID == id) {
			return *o
		}
	}
	return GroupOffset{Topic: topic, Partition: partition, Offset: -1, LeaderEpoch: -1}
}

func (o *GroupOffset) result() fetchedPartition {
	return fetchedPartition{Partition: o.Partition, Offset: o.Offset, LeaderEpoch: o.LeaderEpoch,
		Metadata: &o.Metadata}
}

// fetchAll returns all offsets of a group in the observed order. From version 10, which identifies
// topics by ID, the offsets of deleted topics are omitted.
func (k *Kafka) fetchAll(version int16, stable bool, g *Group, seen *fetchedGroup) []fetchedTopic {
	if g == nil {
		return nil
	}
	for _, o := range slices.Clone(g.Open) {
		topic, id := o.Offset.Topic, kafka.TopicID{}
		if version >= 10 {
			topic, id = "", o.Offset.TopicID
		}
		k.learnCommits(g, o.Offset.Topic, o.Offset.Partition, stable,
			observedOffset(seen, topic, id, o.Offset.Partition))
	}
	var all []fetchedTopic
	for _, o := range g.Offsets {
		i := slices.IndexFunc(all, func(t fetchedTopic) bool { return t.Topic == o.Topic })
		if i < 0 {
			one := fetchedTopic{Topic: o.Topic}
			if version >= 10 {
				topic := k.topic(o.Topic)
				if topic == nil {
					continue
				}
				if topic.ID.IsZero() {
					return seen.Topics // topics with unknown IDs cannot be distinguished
				}
				one.TopicID = topic.ID
			}
			i, all = len(all), append(all, one)
		}
		all[i].Partitions = append(all[i].Partitions, g.offsetResult(o, stable))
	}
	all = arrange(all, seen.Topics, func(t *fetchedTopic) string {
		if version >= 10 {
			return string(t.TopicID[:])
		}
		return t.Topic
	})
	for i := range min(len(all), len(seen.Topics)) {
		all[i].Partitions = arrange(all[i].Partitions, seen.Topics[i].Partitions,
			func(p *fetchedPartition) int32 { return p.Partition })
	}
	return all
}
