package model

import (
	"slices"
	"unicode/utf16"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// metadataCharsMax is offset.metadata.max.bytes, which Kafka counts in UTF-16 code units.
const metadataCharsMax = 4096

// offsetCommit handles OffsetCommit:
//   - An unknown topic or partition fails individually.
//   - If any partitions remain, the coordinator validates the committer's member ID and generation.
//     If that fails, all remaining partitions get the error.
//   - Oversized metadata fails individually. The rest is committed, creating the group if
//     necessary.
//   - All offsets go into one batch. If it exceeds message.max.bytes, nothing is committed.
//
// Unknown partitions come first in the response.
func (k *Kafka) offsetCommit(x *Exchange, q *kmsg.OffsetCommitRequest) kmsg.Response {
	if !k.tracks(q.Group) {
		return x.Seen
	}
	c := committing{k: k, x: x, q: q}
	c.validate = func(topics []kmsg.OffsetCommitRequestTopic) kafka.ErrorCode {
		return k.mayCommit(x, q, topics)
	}
	return c.run()
}

// committing is the state of one offset commit.
type committing struct {
	k *Kafka
	x *Exchange
	q *kmsg.OffsetCommitRequest
	// within is the commit's transaction, or nil.
	within *Transaction
	// validate validates the committer, given the topics that exist.
	validate func(topics []kmsg.OffsetCommitRequestTopic) kafka.ErrorCode
}

func (c *committing) run() *kmsg.OffsetCommitResponse {
	k, x, q := c.k, c.x, c.q
	response := kmsg.NewPtrOffsetCommitResponse()
	response.Version = q.Version
	var left []kmsg.OffsetCommitRequestTopic
	for _, requested := range q.Topics {
		topic, unknown := k.resolveTopic(q.Version >= 10, requested.Topic, requested.TopicID)
		there := requested
		there.Partitions = nil
		rejected := committedTopic(&requested)
		for _, p := range requested.Partitions {
			if topic != nil && topic.has(p.Partition) {
				there.Partitions = append(there.Partitions, p)
				continue
			}
			rejected.Partitions = append(rejected.Partitions, committedPartition(p.Partition, unknown))
		}
		if len(rejected.Partitions) > 0 || topic == nil {
			addCommitted(response, rejected)
		}
		if len(there.Partitions) > 0 {
			left = append(left, there)
		}
	}
	if len(left) == 0 {
		return response
	}
	// A topic that the request lists twice gets two response entries. If any partition was rejected
	// above, each topic's entries are merged instead.
	apart := len(response.Topics) == 0
	code := c.validate(left)
	if code == kafka.None && k.commitTooLarge(x, q, left) {
		code = kafka.ErrUnknownServerError
	}
	for _, requested := range left {
		one := committedTopic(&requested)
		for _, p := range requested.Partitions {
			one.Partitions = append(one.Partitions, committedPartition(p.Partition,
				c.commit(&requested, &p, code)))
		}
		if apart {
			response.Topics = append(response.Topics, one)
			continue
		}
		addCommitted(response, one)
	}
	return response
}

// mayCommit validates the committer:
//   - A client without a generation is not a member, and may commit only if the group is empty.
//   - A member may commit in the current generation, except in CompletingRebalance. The commit
//     renews its session.
func (k *Kafka) mayCommit(x *Exchange, q *kmsg.OffsetCommitRequest,
	topics []kmsg.OffsetCommitRequestTopic) kafka.ErrorCode {
	g := k.group(q.Group)
	switch {
	case g == nil && q.Generation < 0:
		return kafka.None // a non-member's commit creates the group
	case g == nil && q.Version >= 9:
		return kafka.ErrGroupIDNotFound
	case g == nil:
		return kafka.ErrIllegalGeneration
	case g.Consumers != nil:
		return g.Consumers.mayCommit(q, k.partsOf(q, topics))
	case q.Generation < 0 && g.State == Empty:
		return kafka.None
	case q.Generation < 0 && q.MemberID == "" && q.InstanceID == nil:
		return kafka.ErrUnknownMemberID
	}
	if code := g.validateMember(q.MemberID, q.InstanceID); code != kafka.None {
		return code
	}
	switch {
	case q.Generation != g.Generation:
		return kafka.ErrIllegalGeneration
	case g.State == CompletingRebalance:
		return kafka.ErrRebalanceInProgress
	}
	g.member(q.MemberID).renewSession(x.Called)
	return kafka.None
}

// partsOf returns the partitions of a commit.
func (k *Kafka) partsOf(q *kmsg.OffsetCommitRequest,
	topics []kmsg.OffsetCommitRequestTopic) (parts []Part) {
	for _, t := range topics {
		topic, _ := k.resolveTopic(q.Version >= 10, t.Topic, t.TopicID)
		for _, p := range t.Partitions {
			parts = append(parts, Part{topic.ID, p.Partition})
		}
	}
	return parts
}

// committedOverheadMost is the largest size of an offset commit record without its strings.
const committedOverheadMost = 70

// commitTooLarge reports whether a commit may exceed the batch size limit and was rejected. Kafka
// rejects such a commit, and Odradek splits it, so the observed response decides.
func (k *Kafka) commitTooLarge(x *Exchange, q *kmsg.OffsetCommitRequest,
	topics []kmsg.OffsetCommitRequestTopic) bool {
	most := int64(batchHeaderBytes)
	for _, t := range topics {
		topic, _ := k.resolveTopic(q.Version >= 10, t.Topic, t.TopicID)
		for _, p := range t.Partitions {
			if p.Metadata != nil && isMetadataTooLong(*p.Metadata) {
				continue
			}
			texts := len(q.Group) + len(topic.Name)
			if p.Metadata != nil {
				texts += len(*p.Metadata)
			}
			most += int64(texts + committedOverheadMost)
		}
	}
	limit := k.Number(&Topic{}, "max.message.bytes")
	seen, responded := x.Seen.(*kmsg.OffsetCommitResponse)
	return responded && slices.ContainsFunc(seen.Topics, hasServerError) && most > limit
}

func hasServerError(t kmsg.OffsetCommitResponseTopic) bool {
	return slices.ContainsFunc(t.Partitions, func(p kmsg.OffsetCommitResponseTopicPartition) bool {
		return kafka.ErrorCode(p.ErrorCode) == kafka.ErrUnknownServerError
	})
}

func isMetadataTooLong(text string) bool {
	return len(utf16.Encode([]rune(text))) > metadataCharsMax
}

// commit commits one offset, unless code is already an error or the metadata is too long.
func (c *committing) commit(t *kmsg.OffsetCommitRequestTopic,
	p *kmsg.OffsetCommitRequestTopicPartition, code kafka.ErrorCode) kafka.ErrorCode {
	k, x, q := c.k, c.x, c.q
	if code != kafka.None {
		return code
	}
	one := GroupOffset{Partition: p.Partition, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch,
		KeptMillis: -1}
	if q.Version <= 4 {
		one.KeptMillis = q.RetentionTimeMillis
	}
	if p.Metadata != nil {
		one.Metadata = *p.Metadata
	}
	if isMetadataTooLong(one.Metadata) {
		return kafka.ErrOffsetMetadataTooLarge
	}
	topic, _ := k.resolveTopic(q.Version >= 10, t.Topic, t.TopicID)
	one.Topic, one.TopicID = topic.Name, topic.ID
	g := k.groupOrNew(x, q.Group)
	g.MayBeNew = g.MayBeNew || g.idle()
	if q.Version < 6 {
		one.LeaderEpoch = -1 // versions before 6 have no leader epoch
	}
	if c.within != nil {
		g.commitOpen(c.within.ID, one)
		return kafka.None
	}
	for _, o := range g.open(one.Topic, one.Partition) {
		o.Overtaken = true
	}
	g.put(one)
	return kafka.None
}

// resolveTopic finds a topic by name or ID. It also returns the error to use if the topic or one of
// its partitions is missing.
func (k *Kafka) resolveTopic(byID bool, name string, id [16]byte) (*Topic, kafka.ErrorCode) {
	if byID {
		t := k.topicByID(id)
		if t == nil {
			return nil, kafka.ErrUnknownTopicID
		}
		return t, kafka.ErrUnknownTopicOrPartition
	}
	return k.topic(name), kafka.ErrUnknownTopicOrPartition
}

// markOffsetsDeleted marks the offsets of deleted topics for removal.
func (k *Kafka) markOffsetsDeleted(deleted []*Topic) {
	for _, g := range k.Groups {
		for _, o := range g.Offsets {
			o.TopicDeleted = o.TopicDeleted || slices.ContainsFunc(deleted,
				func(t *Topic) bool { return t.Name == o.Topic })
		}
		for _, o := range g.Open {
			o.Offset.TopicDeleted = o.Offset.TopicDeleted || slices.ContainsFunc(deleted,
				func(t *Topic) bool { return t.Name == o.Offset.Topic })
		}
	}
}

// has reports whether the topic has a partition.
func (t *Topic) has(partition int32) bool {
	return partition >= 0 && int(partition) < len(t.Partitions)
}

// offset returns the group's committed offset for a partition, or nil.
func (g *Group) offset(topic string, partition int32) *GroupOffset {
	for _, o := range g.Offsets {
		if o.Topic == topic && o.Partition == partition {
			return o
		}
	}
	return nil
}

func committedTopic(q *kmsg.OffsetCommitRequestTopic) kmsg.OffsetCommitResponseTopic {
	result := kmsg.NewOffsetCommitResponseTopic()
	result.Topic, result.TopicID = q.Topic, q.TopicID
	return result
}

func committedPartition(number int32,
	code kafka.ErrorCode) kmsg.OffsetCommitResponseTopicPartition {
	result := kmsg.NewOffsetCommitResponseTopicPartition()
	result.Partition, result.ErrorCode = number, int16(code)
	return result
}

// addCommitted adds a topic's results to the response, merging them with an existing entry.
func addCommitted(response *kmsg.OffsetCommitResponse, more kmsg.OffsetCommitResponseTopic) {
	for i := range response.Topics {
		t := &response.Topics[i]
		if t.TopicID == more.TopicID && (response.Version >= 10 || t.Topic == more.Topic) {
			t.Partitions = append(t.Partitions, more.Partitions...)
			return
		}
	}
	response.Topics = append(response.Topics, more)
}
