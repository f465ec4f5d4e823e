package lab

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/internal/lab/bridge"
)

const (
	// feedInterval is the wait before the feeder retries, or checks again for due records.
	feedInterval = 50 * time.Millisecond
	// burstInterval is how often the records of a whole second are sent at once, so that a concurrent
	// application has several records of a partition in flight.
	burstInterval = 2 * time.Second
	// batchBytes is the producer's default batch.size.
	batchBytes = 16 << 10
)

// Feed starts to produce the input over the plan's duration, with acks=all and idempotence.
func (t *pipelineTest) Feed() {
	t.feedStart = t.cluster.Now()
	for _, p := range t.partitions {
		t.cluster.Go("feed the input", func(cl bridge.Client) {
			if err := t.feed(cl, p); err != nil && t.feedErr == nil {
				t.feedErr = fmt.Errorf("produce input record %d to %s-%d: %w", p.inputs[p.fed].index+1,
					t.plan.Input, p.number, err)
			}
		})
	}
}

// FeedErr returns the error that has stopped the input, if any.
func (t *pipelineTest) FeedErr() error { return t.feedErr }

func (t *pipelineTest) checkFed() error {
	for _, p := range t.partitions {
		if p.fed < len(p.inputs) {
			return fmt.Errorf("%s-%d accepts no records; check the broker settings and the injected faults",
				t.plan.Input, p.number)
		}
	}
	return nil
}

// due reports whether it is time for a record of a partition. The last one waits for the end of the
// faults, so its output shows that the application has recovered, and has repeated what it repeats.
func (t *pipelineTest) due(p *inputPartition, position int) bool {
	if t.healed || position >= len(p.inputs)-1 {
		return t.healed && position < len(p.inputs)
	}
	interval := t.plan.Duration / time.Duration(len(t.inputs))
	at := interval * time.Duration(p.inputs[position].index)
	if second := at.Truncate(time.Second); second%burstInterval == time.Second {
		at = second
	}
	return t.cluster.Now() >= t.feedStart+at
}

func (t *pipelineTest) feed(cl bridge.Client, p *inputPartition) error {
	if len(p.inputs) == 0 {
		return nil
	}
	producer, err := persist(cl, func() (int64, error) { return initProducer(cl) })
	if err != nil {
		return err
	}
	for p.fed < len(p.inputs) {
		if !t.due(p, p.fed) {
			cl.Task.Sleep(feedInterval)
			continue
		}
		b := t.nextBatch(p, kafka.ProducerID(producer))
		sentAt := t.cluster.Now()
		offset, err := persist(cl, func() (int64, error) { return t.produce(cl, p.number, b) })
		if err != nil {
			return err
		}
		for i, in := range p.inputs[p.fed:][:b.RecordCount()] {
			in.offset = offset + int64(i)
			in.fedAt = sentAt
		}
		p.fed += int(b.RecordCount())
		t.progressAt = t.cluster.Now()
	}
	return nil
}

// persist retries a request for as long as the faults last.
func persist(cl bridge.Client, attempt func() (int64, error)) (int64, error) {
	for {
		result, err := attempt()
		if !bridge.Retriable(err) {
			return result, err
		}
		cl.Task.Sleep(feedInterval)
	}
}

func (t *pipelineTest) nextBatch(p *inputPartition, producer kafka.ProducerID) batch.Batch {
	b := batch.NewBuilder().Producer(producer, 0, kafka.Sequence(p.fed))
	for i := p.fed; t.due(p, i); i++ {
		r := t.plan.Records[p.inputs[i].index]
		if i > p.fed && b.Size()+sizeOf(r) > batchBytes {
			break
		}
		b.Append(kafka.Timestamp(time.Now().UnixMilli()), r.Key, r.Value, r.Headers...)
	}
	return b.Build()
}

func initProducer(cl bridge.Client) (id int64, err error) {
	request := &kmsg.InitProducerIDRequest{Version: 4, ProducerID: -1, ProducerEpoch: -1}
	response, err := bridge.Send[*kmsg.InitProducerIDResponse](cl, cl.Any(cl.Task), request)
	if err != nil {
		return 0, err
	}
	return response.ProducerID, kerr.ErrorForCode(response.ErrorCode)
}

func (t *pipelineTest) produce(cl bridge.Client, partition int32, b batch.Batch) (
	offset int64, err error) {
	leader, _, err := t.cluster.LogEnd(t.plan.Input, partition)
	if err != nil {
		return 0, err
	}
	request := &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: t.plan.Input,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: b}}}}}
	response, err := bridge.Send[*kmsg.ProduceResponse](cl, cl.Broker(cl.Task, leader), request)
	if err != nil {
		return 0, err
	}
	result := response.Topics[0].Partitions[0]
	if result.ErrorCode == kerr.OutOfOrderSequenceNumber.Code {
		return 0, errInputLost
	}
	return result.BaseOffset, kerr.ErrorForCode(result.ErrorCode)
}
