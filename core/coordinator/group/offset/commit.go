package offset

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Committer identifies the sender of an offset commit.
type Committer struct {
	MemberID        string
	GroupInstanceID *string
	// GenerationOrEpoch is a classic generation, a KIP-848 member epoch, or -1 for a non-member.
	GenerationOrEpoch int32
	// Transactional is set for a TxnOffsetCommit.
	Transactional bool
	// Version is the version of the OffsetCommit, or of the one that is equivalent to the
	// TxnOffsetCommit.
	Version int16
}

// StaleEpochError returns the error for an outdated member epoch. TxnOffsetCommit has
// STALE_MEMBER_EPOCH only from version 6 (KIP-1319).
func (c Committer) StaleEpochError() kafka.ErrorCode {
	if c.Transactional && c.Version < 10 {
		return kafka.ErrIllegalGeneration
	}
	return kafka.ErrStaleMemberEpoch
}

// IsNobody reports whether a request names neither a member nor a generation.
func (c Committer) IsNobody() bool {
	return c.GenerationOrEpoch < 0 && c.MemberID == "" && c.GroupInstanceID == nil
}

// CommitterOf returns the sender of an OffsetCommit.
func CommitterOf(q *kmsg.OffsetCommitRequest) Committer {
	return Committer{MemberID: q.MemberID, GroupInstanceID: q.InstanceID,
		GenerationOrEpoch: q.Generation, Version: q.Version}
}

// Commit is an OffsetCommit with its topics resolved.
type Commit struct {
	pace  coordinator.Pace
	group string
	// retentionMillis is the retention that the client requested (versions 2 to 4), or -1.
	retentionMillis int64
	// Topics lists the request's topics and partitions that exist.
	Topics []CommitTopic
	// results holds the response topics. NewCommit adds the errors for unknown topics and partitions,
	// and buildResponse adds the other results. resultIndex maps each topic to its index in results,
	// and is nil if all topics and partitions are known.
	results     []kmsg.OffsetCommitResponseTopic
	resultIndex map[topicKey]int
	version     int16

	// Most commits have one partition. These inline buffers keep such a commit and its response in one
	// allocation.
	oneTopic     [1]CommitTopic
	response     kmsg.OffsetCommitResponse
	oneResult    [1]kmsg.OffsetCommitResponseTopic
	onePartition [1]kmsg.OffsetCommitResponseTopicPartition
}

// topicKey identifies a topic by name or, from version 10, by ID.
type topicKey struct {
	name string
	id   kafka.TopicID
}

// CommitTopic is an existing topic with its existing partitions. Partitions may alias the request
// and must not be modified.
type CommitTopic struct {
	Name       string
	ID         kafka.TopicID
	Partitions []kmsg.OffsetCommitRequestTopicPartition
}

// NewCommit resolves the topics of an OffsetCommit by name or, from version 10, by ID. Unknown
// topics and partitions get an error without being checked against the group.
func NewCommit(topics Topics, q *kmsg.OffsetCommitRequest) *Commit {
	return newCommit(topics, q, nil)
}

// NewCommit is like the function NewCommit, but the commit reports its work to Pace.
func (s *Store) NewCommit(topics Topics, q *kmsg.OffsetCommitRequest) *Commit {
	return newCommit(topics, q, s.Pace)
}

func newCommit(topics Topics, q *kmsg.OffsetCommitRequest, pace coordinator.Pace) *Commit {
	c := &Commit{pace: pace, group: q.Group, retentionMillis: q.RetentionTimeMillis,
		version: q.Version}
	c.Topics = c.oneTopic[:0]
	for i := range q.Topics {
		t := &q.Topics[i]
		pace.Work(1)
		name, id, known := t.Topic, kafka.TopicID(t.TopicID), false
		unknown := kafka.ErrUnknownTopicOrPartition
		if q.Version >= 10 {
			name, known = topics.TopicName(id)
			unknown = kafka.ErrUnknownTopicID
		} else {
			id, known = topics.TopicID(name)
		}
		count := int32(0)
		if known {
			count = topics.PartitionCount(id)
			unknown = kafka.ErrUnknownTopicOrPartition
		}
		c.classify(t, CommitTopic{Name: name, ID: id}, count, unknown)
	}
	return c
}

// classify adds a topic's existing partitions to Topics, and errors for the others to results.
func (c *Commit) classify(t *kmsg.OffsetCommitRequestTopic, topic CommitTopic, count int32,
	unknown kafka.ErrorCode) {
	absent := func(p kmsg.OffsetCommitRequestTopicPartition) bool {
		return p.Partition < 0 || p.Partition >= count
	}
	if count > 0 && len(t.Partitions) > 0 && !slices.ContainsFunc(t.Partitions, absent) {
		topic.Partitions = t.Partitions
		c.Topics = append(c.Topics, topic)
		return
	}
	var rejected []kmsg.OffsetCommitResponseTopicPartition
	for _, p := range t.Partitions {
		c.pace.Work(1)
		if absent(p) {
			rejected = append(rejected, committed(p.Partition, unknown))
			continue
		}
		topic.Partitions = append(topic.Partitions, p)
	}
	if len(topic.Partitions) > 0 {
		c.Topics = append(c.Topics, topic)
	}
	if len(rejected) > 0 || count == 0 {
		c.add(topic, rejected)
	}
}

// Reject returns a response that fails every existing partition with code.
func (c *Commit) Reject(code kafka.ErrorCode) *kmsg.OffsetCommitResponse {
	return c.buildResponse(
		func(*kmsg.OffsetCommitRequestTopicPartition) kafka.ErrorCode { return code })
}

// Write adds the commit's records to d and returns the response. Call exactly one of Write and
// Reject on a Commit.
func (c *Commit) Write(settings Settings, wall kafka.Timestamp,
	d *coordinator.Decision) *kmsg.OffsetCommitResponse {
	expires := kafka.NoTimestamp
	if c.retentionMillis != -1 {
		expires = wall + kafka.Timestamp(c.retentionMillis)
	}
	for i := range c.Topics {
		t := &c.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			c.pace.Work(1)
			if tooLong(p.Metadata, settings) {
				continue
			}
			value := &record.OffsetCommitValue{
				Offset: kafka.Offset(p.Offset), LeaderEpoch: kafka.LeaderEpoch(p.LeaderEpoch),
				CommitTimestamp: wall, ExpireTimestamp: expires, TopicID: t.ID,
			}
			if p.Metadata != nil {
				value.Metadata = *p.Metadata
			}
			d.Write(&record.OffsetCommit{Group: c.group, Topic: t.Name,
				Partition: kafka.Partition(p.Partition), Value: value})
		}
	}
	return c.buildResponse(func(p *kmsg.OffsetCommitRequestTopicPartition) kafka.ErrorCode {
		if tooLong(p.Metadata, settings) {
			return kafka.ErrOffsetMetadataTooLarge
		}
		return kafka.None
	})
}

// buildResponse calls code to get the result of each existing partition, and returns the response.
// As in Kafka, topics with unknown partitions come first, and duplicate topics are merged only if
// the request has an unknown topic or partition.
func (c *Commit) buildResponse(
	code func(*kmsg.OffsetCommitRequestTopicPartition) kafka.ErrorCode) *kmsg.OffsetCommitResponse {
	noErrors := len(c.results) == 0
	if noErrors {
		c.results = c.oneResult[:0]
	}
	for i := range c.Topics {
		t := &c.Topics[i]
		var partitions []kmsg.OffsetCommitResponseTopicPartition
		if i == 0 {
			partitions = c.onePartition[:0]
		}
		for j := range t.Partitions {
			p := &t.Partitions[j]
			c.pace.Work(1)
			partitions = append(partitions, committed(p.Partition, code(p)))
		}
		if noErrors {
			c.results = append(c.results, kmsg.OffsetCommitResponseTopic{
				Topic: t.Name, TopicID: t.ID, Partitions: partitions})
			continue
		}
		c.add(*t, partitions)
	}
	c.response = kmsg.NewOffsetCommitResponse()
	c.response.Version, c.response.Topics = c.version, c.results
	return &c.response
}

func committed(partition int32, code kafka.ErrorCode) kmsg.OffsetCommitResponseTopicPartition {
	result := kmsg.NewOffsetCommitResponseTopicPartition()
	result.Partition, result.ErrorCode = partition, int16(code)
	return result
}

// add adds partition results to the topic's entry.
func (c *Commit) add(topic CommitTopic, partitions []kmsg.OffsetCommitResponseTopicPartition) {
	key := topicKey{name: topic.Name}
	if c.version >= 10 {
		key = topicKey{id: topic.ID}
	}
	if c.resultIndex == nil {
		c.resultIndex = map[topicKey]int{}
	}
	i, ok := c.resultIndex[key]
	if !ok {
		i = len(c.results)
		c.resultIndex[key] = i
		result := kmsg.NewOffsetCommitResponseTopic()
		result.Topic, result.TopicID = topic.Name, topic.ID
		c.results = append(c.results, result)
	}
	c.results[i].Partitions = append(c.results[i].Partitions, partitions...)
}

// tooLong reports whether metadata exceeds offset.metadata.max.bytes or does not fit in a record.
// Kafka counts that setting in UTF-16 code units. A string has no more code units than bytes, so
// short metadata needs no counting.
func tooLong(metadata *string, settings Settings) bool {
	limit := int(settings.OffsetMetadataMaxBytes)
	if metadata == nil || len(*metadata) <= min(limit, record.StringBytesMax) {
		return false
	}
	if len(*metadata) > record.StringBytesMax {
		return true
	}
	length := 0
	for _, r := range *metadata {
		if length++; r > 0xffff {
			length++
		}
	}
	return length > limit
}
