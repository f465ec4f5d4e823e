package model

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeTopicPartitions returns one page of the requested topics, or of all topics, sorted by
// name and without duplicates. A page that reaches the partition limit includes the cursor for the
// next request.
func (k *Kafka) describeTopicPartitions(x *Exchange,
	q *kmsg.DescribeTopicPartitionsRequest) kmsg.Response {
	p := &page{Kafka: k, response: kmsg.NewPtrDescribeTopicPartitionsResponse()}
	p.seen, _ = x.Seen.(*kmsg.DescribeTopicPartitionsResponse)
	if p.seen == nil {
		p.seen = kmsg.NewPtrDescribeTopicPartitionsResponse()
	}
	if q.Cursor != nil {
		p.first, p.firstPartition = q.Cursor.Topic, int(q.Cursor.Partition)
	}
	var names []string
	for _, t := range q.Topics {
		if t.Topic >= p.first {
			names = append(names, t.Topic)
		}
	}
	if len(q.Topics) == 0 {
		names = p.all()
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if p.firstPartition < 0 || q.Cursor != nil && len(q.Topics) > 0 &&
		(len(names) == 0 || names[0] != p.first) {
		for i := range q.Topics {
			one := kmsg.NewDescribeTopicPartitionsResponseTopic()
			one.Topic, one.ErrorCode = &q.Topics[i].Topic, int16(kafka.ErrInvalidRequest)
			p.response.Topics = append(p.response.Topics, one)
		}
		return p.response
	}
	p.remaining = int(max(1, min(k.Broker.number(config.MaxRequestPartitions),
		int64(q.ResponsePartitionLimit))))
	for _, name := range names {
		if p.response.NextCursor == nil {
			p.add(name)
		}
	}
	return p.response
}

// page is a response under construction.
type page struct {
	*Kafka
	seen, response *kmsg.DescribeTopicPartitionsResponse
	// first and firstPartition are where the page begins.
	first          string
	firstPartition int
	// remaining is the number of partitions that still fit.
	remaining int
}

// all returns the topic names for a request that lists none: the client's own topics from the
// cursor on, plus any topics of other clients that appear in the observed response.
func (p *page) all() []string {
	var names []string
	for _, t := range p.Topics {
		if t.Name >= p.first {
			names = append(names, t.Name)
		}
	}
	for i := range p.seen.Topics {
		if name := p.seen.Topics[i].Topic; name != nil && !p.Owns(*name) {
			names = append(names, *name)
		}
	}
	if next := p.seen.NextCursor; next != nil && !p.Owns(next.Topic) {
		names = append(names, next.Topic)
	}
	return names
}

// foreignTopic returns the observed entry for another client's topic, or nil.
func (p *page) foreignTopic(name string) *kmsg.DescribeTopicPartitionsResponseTopic {
	for i := range p.seen.Topics {
		if seen := &p.seen.Topics[i]; !p.Owns(name) && seen.Topic != nil && *seen.Topic == name &&
			seen.ErrorCode == int16(kafka.None) {
			return seen
		}
	}
	return nil
}

func (p *page) add(name string) {
	t, others := p.topic(name), p.foreignTopic(name)
	if others != nil && p.remaining > 0 {
		p.response.Topics = append(p.response.Topics, *others)
		p.remaining -= len(others.Partitions)
		if next := p.seen.NextCursor; next != nil && next.Topic == name {
			p.response.NextCursor = next
		}
		return
	}
	if p.remaining <= 0 {
		p.end(name, 0)
		return
	}
	one := kmsg.NewDescribeTopicPartitionsResponseTopic()
	one.Topic, one.AuthorizedOperations = &name, topicOperations
	if t == nil {
		one.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
		if validateName(name) != nil {
			one.ErrorCode = int16(kafka.ErrInvalidTopicException)
		}
		p.response.Topics = append(p.response.Topics, one)
		return
	}
	observed := kmsg.NewDescribeTopicPartitionsResponseTopic()
	for i := range p.seen.Topics {
		if seen := &p.seen.Topics[i]; seen.Topic != nil && *seen.Topic == name {
			observed = *seen
		}
	}
	one.TopicID = p.learnID(t, observed.TopicID)
	begin := 0
	if name == p.first {
		begin = min(p.firstPartition, len(t.Partitions))
	}
	end := min(begin+p.remaining, len(t.Partitions))
	for i := begin; i < end; i++ {
		one.Partitions = append(one.Partitions, p.partition(t.Partitions[i], observed.Partitions))
	}
	p.response.Topics = append(p.response.Topics, one)
	p.remaining -= end - begin
	if end < len(t.Partitions) {
		p.end(name, end)
	}
}

func (p *page) partition(own *Partition, seen []kmsg.DescribeTopicPartitionsResponseTopicPartition,
) kmsg.DescribeTopicPartitionsResponseTopicPartition {
	one := kmsg.NewDescribeTopicPartitionsResponseTopicPartition()
	one.Partition, one.LeaderID = int32(own.Number), int32(p.Broker.ID)
	one.Replicas, one.ISR = []int32{one.LeaderID}, []int32{one.LeaderID}
	one.EligibleLeaderReplicas, one.LastKnownELR = []int32{}, []int32{} // empty, not null
	for i := range seen {
		if seen[i].Partition == one.Partition {
			one.LeaderEpoch = own.learnEpoch(seen[i].LeaderEpoch)
		}
	}
	return one
}

func (p *page) end(name string, partition int) {
	next := kmsg.NewDescribeTopicPartitionsResponseNextCursor()
	next.Topic, next.Partition = name, int32(partition)
	p.response.NextCursor = &next
}
