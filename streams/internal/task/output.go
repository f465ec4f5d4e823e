package task

import (
	"fmt"

	"odradek/client/gateway"
	"odradek/streams/internal/watermark"
)

// These limits bound the output buffers that a task keeps for reuse between steps.
const (
	outputChunkBytes         = 32 << 10
	retainedOutputRecordsMax = 1024
)

// output holds the records of the current step, which may yet be rolled back.
type output struct {
	records     []outputRecord
	chunk       []byte // holds the copies of the latest keys and values
	deadLetters *Sink
}

type outputRecord struct {
	to     gateway.TopicPartition
	record gateway.Record
}

// Sink writes to a topic.
type Sink struct {
	task       *Task
	topic      string
	partitions int32
	labeller   *watermark.Labeller // set for an ordered topic
}

func (t *Task) newSink(topic string) *Sink {
	partitions := t.config.Partitions[topic]
	if partitions <= 0 {
		t.fail(fmt.Errorf("output topic %q does not exist; create it", topic))
	}
	return &Sink{task: t, topic: topic, partitions: partitions}
}

// Send copies a record's key and value, and writes it to the partition of partitionKey. A nil
// partitionKey selects the task's own partition number, modulo the partition count.
func (s *Sink) Send(partitionKey []byte, r gateway.Record) {
	s.send(s.partitionOf(partitionKey), &r)
}

func (s *Sink) partitionOf(partitionKey []byte) int32 {
	switch {
	case partitionKey == nil:
		return s.task.config.Partition % s.partitions
	case s.partitions > 1:
		return gateway.Partition(partitionKey, s.partitions)
	}
	return 0
}

// SendTo is Send to a given partition.
func (s *Sink) SendTo(partition int32, r gateway.Record) { s.send(partition, &r) }

func (s *Sink) send(partition int32, r *gateway.Record) {
	s.task.checkTime(r.Timestamp)
	if partition >= s.partitions {
		s.task.fail(fmt.Errorf("topic %q has no partition %d", s.topic, partition))
	}
	if s.labeller != nil && s.task.step.Labelled {
		s.label(r)
	}
	if s.task.mayReject(s.topic) {
		s.task.checkOutput(s.topic, *r)
	}
	s.append(partition, r)
}

func (s *Sink) append(partition int32, r *gateway.Record) {
	o := &s.task.output
	o.records = append(o.records, outputRecord{})
	out := &o.records[len(o.records)-1] // filled in place, which saves two copies
	out.to.Topic, out.to.Partition = s.topic, partition
	out.record.Key, out.record.Value = o.copy(r.Key), o.copy(r.Value)
	out.record.Headers, out.record.Timestamp = r.Headers, r.Timestamp
}

func (o *output) copy(data []byte) []byte {
	switch {
	case data == nil:
		return nil
	case len(data) >= outputChunkBytes:
		return append([]byte(nil), data...)
	case len(data) >= cap(o.chunk)-len(o.chunk):
		o.chunk = make([]byte, 0, outputChunkBytes)
	}
	start := len(o.chunk)
	o.chunk = append(o.chunk, data...)
	return o.chunk[start:len(o.chunk):len(o.chunk)]
}

// SendFlushed sends the output that a flush has produced so far, so that it need not be buffered.
// Only a flush hook may call it, outside of Isolate. Sending early is safe because a task whose
// flush fails is never committed.
func (o *Operator) SendFlushed() {
	for _, s := range o.task.stores {
		if s.Err() != nil {
			return
		}
	}
	o.task.sendOutput()
}

func (t *Task) sendOutput() {
	o := &t.output
	for i := range o.records {
		t.config.Send(o.records[i].to, o.records[i].record)
	}
	t.counters.Produced += int64(len(o.records))
	clear(o.records)
	o.records, o.chunk = o.records[:0], o.chunk[:0]
	if cap(o.records) > retainedOutputRecordsMax {
		o.records = nil
	}
}
