package harness

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// The oldest Produce version, the first that supports zstd, and the first that uses topic IDs.
const (
	ProduceVersionMin = 3
	produceZstd       = 7
	ProduceWithID     = 13
)

// Produce builds a request in a version that supports all its batches. It identifies temporary
// topics by ID, because their names get reused.
type Produce struct {
	kmsg.ProduceRequest
	versionMin int16
}

// NewProduce returns a request without batches.
func NewProduce(acks int16) *Produce {
	p := &Produce{ProduceRequest: kmsg.NewProduceRequest(), versionMin: ProduceVersionMin}
	p.Acks = acks
	p.TimeoutMillis = int32(client.RequestTimeout.Milliseconds()) / 2
	return p
}

// Add adds a batch for a partition.
func (p *Produce) Add(t *Topic, partition int32, b batch.Batch) {
	if t.Temporary {
		p.versionMin = ProduceWithID
	}
	if b.Codec() == batch.Zstd {
		p.versionMin = max(p.versionMin, produceZstd)
	}
	one := kmsg.NewProduceRequestTopicPartition()
	one.Partition, one.Records = partition, b
	for i := range p.Topics {
		if p.Topics[i].TopicID == t.ID {
			p.Topics[i].Partitions = append(p.Topics[i].Partitions, one)
			return
		}
	}
	group := kmsg.NewProduceRequestTopic()
	group.Topic, group.TopicID = t.Name, t.ID
	group.Partitions = append(group.Partitions, one)
	p.Topics = append(p.Topics, group)
}

// Finish sets a random version that supports all the batches, and returns the request.
func (p *Produce) Finish(op *chance.Stream) kmsg.Request {
	p.SetVersion(DrawVersion(op, p.versionMin, ProduceWithID))
	return &p.ProduceRequest
}

// ProduceResult returns a partition's part of a response, or nil.
func ProduceResult(
	r *kmsg.ProduceResponse, t *Topic, partition int32,
) *kmsg.ProduceResponseTopicPartition {
	for i := range r.Topics {
		group := &r.Topics[i]
		if r.Version >= ProduceWithID && kafka.TopicID(group.TopicID) != t.ID ||
			r.Version < ProduceWithID && group.Topic != t.Name {
			continue
		}
		for j := range group.Partitions {
			if group.Partitions[j].Partition == partition {
				return &group.Partitions[j]
			}
		}
	}
	return nil
}

// ProduceOne builds a request for one batch, in a version that identifies the topic by ID.
func ProduceOne(acks int16, t *Topic, partition int32, b batch.Batch) *kmsg.ProduceRequest {
	p := NewProduce(acks)
	p.Add(t, partition, b)
	p.SetVersion(ProduceWithID)
	return &p.ProduceRequest
}

// BuildBatch builds the actor's next batch, without idempotence and with the current time.
func (a *Actor) BuildBatch(s client.Shape) batch.Batch {
	a.Count++
	s.Timestamp = a.World.Clock.Wall()
	origin := client.Origin{Client: uint32(a.Process), Operation: a.Count}
	b, _ := a.Run.Builder.Build(origin, s, client.Anonymous())
	return slices.Clone(b)
}
