package requests

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// One out of oversizedOneIn probes exceeds the limit on a request's elements. Such a probe costs as
// much as hundreds of others.
const oversizedOneIn = 60

// oversized returns a well-formed request with too many topics, partitions or unknown tagged
// fields. versionMin is the first version that can encode it.
func oversized(op *chance.Stream) (request kmsg.Request, versionMin int16) {
	topics, partitions := wire.RequestEntriesMax+1, 0
	if op.OneIn(2) {
		topics, partitions = 1, wire.RequestEntriesMax
	}
	switch op.Below(6) {
	case 0:
		q := kmsg.NewPtrProduceRequest()
		q.Topics = make([]kmsg.ProduceRequestTopic, topics)
		q.Topics[0].Partitions = make([]kmsg.ProduceRequestTopicPartition, partitions)
		return q, 0
	case 1:
		q := kmsg.NewPtrFetchRequest()
		q.Topics = make([]kmsg.FetchRequestTopic, topics)
		q.Topics[0].Partitions = make([]kmsg.FetchRequestTopicPartition, partitions)
		return q, 0
	case 2:
		q := kmsg.NewPtrOffsetCommitRequest()
		q.Topics = make([]kmsg.OffsetCommitRequestTopic, topics+wire.KmsgElementsMax)
		if topics == 1 {
			q.Topics = q.Topics[:1]
			q.Topics[0].Partitions = make([]kmsg.OffsetCommitRequestTopicPartition, wire.KmsgElementsMax)
		}
		return q, 0
	case 3:
		q := kmsg.NewPtrFetchRequest()
		q.ForgottenTopics = make([]kmsg.FetchRequestForgottenTopic, topics)
		q.ForgottenTopics[0].Partitions = make([]int32, partitions)
		return q, 7
	case 4:
		q := kmsg.NewPtrMetadataRequest()
		for tag := range uint32(wire.UnknownTagsMax + 1) {
			q.UnknownTags.Set(tag, nil)
		}
		return q, 9
	}
	q := kmsg.NewPtrMetadataRequest()
	q.Topics = make([]kmsg.MetadataRequestTopic, wire.KmsgElementsMax+1)
	for i := range q.Topics {
		q.Topics[i].Topic = new(string)
	}
	return q, 0
}

// writeInternally produces to __consumer_offsets, which only brokers and their tools may do.
func (p *prober) writeInternally(t *task.Task, op *chance.Stream) {
	b, _ := p.Run.Builder.Build(client.Origin{}, client.Shape{Records: 1, ValueBytes: 20, Keys: true,
		Timestamp: p.World.Clock.Wall()}, client.Anonymous())
	q := harness.NewProduce(check.AcksAll)
	q.Add(&harness.Topic{Name: kafka.ConsumerOffsetsTopic}, 0, b)
	q.SetVersion(harness.DrawVersion(op, harness.ProduceVersionMin, harness.ProduceWithID-1))
	_, response := p.Call(t, &q.ProduceRequest)
	reply, responded := response.(*kmsg.ProduceResponse)
	if !responded {
		return
	}
	switch code := kafka.ErrorCode(reply.Topics[0].Partitions[0].ErrorCode); code {
	// INVALID_TOPIC_EXCEPTION is expected, unless the topic does not exist yet.
	case kafka.ErrInvalidTopicException, kafka.ErrUnknownTopicOrPartition:
	default:
		p.Fail("Produce to internal topic %s returned %v", kafka.ConsumerOffsetsTopic, code)
	}
}

// manyPartitions is an unusually large but legal partition count.
const manyPartitions = 10_000

// fetchMany fetches many partitions of a nonexistent topic and expects a result for each.
func (p *prober) fetchMany(t *task.Task) {
	q := kmsg.NewPtrFetchRequest()
	q.SetVersion(clients.FetchVersionMin)
	one := kmsg.NewFetchRequestTopic()
	one.Topic, one.Partitions = "!", make([]kmsg.FetchRequestTopicPartition, manyPartitions)
	for i := range one.Partitions {
		one.Partitions[i].Partition = int32(i)
	}
	q.Topics = append(q.Topics, one)
	_, response := p.Call(t, q)
	reply, responded := response.(*kmsg.FetchResponse)
	if !responded {
		return
	}
	if len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != manyPartitions {
		p.Fail("the response to a Fetch of %d partitions lists different partitions", manyPartitions)
	}
}

// versionOf chooses a supported version of a request.
func (p *prober) versionOf(op *chance.Stream, request kmsg.Request) int16 {
	for _, api := range p.apis {
		if api.Key == request.Key() {
			return harness.DrawVersion(op, api.ServedFrom, api.Max)
		}
	}
	return 0
}
