package streamstest

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams"
	"odradek/streams/internal/flow"
)

// InputTopic writes to a topic that the topology reads. Keys are partitioned as by Java's
// producer, and null keys go to partition 0.
type InputTopic[K, V any] struct {
	d      *Driver
	topic  string
	codecs flow.Codecs[K, V]
}

// Input returns a writer. Its codecs may differ from the topology's, to test malformed records.
func Input[K, V any](
	d *Driver, topic string, key streams.Codec[K], value streams.Codec[V],
) *InputTopic[K, V] {
	d.t.Helper()
	if !d.driver.IsInput(topic) {
		d.t.Fatalf("streamstest: topic %q is not an input of %v", topic, d.driver.Graph())
	}
	return &InputTopic[K, V]{d, topic, flow.Codecs[K, V]{Key: key, Value: value}}
}

// Pipe processes a record whose time is [Driver.Now].
func (in *InputTopic[K, V]) Pipe(key K, value V) {
	in.d.t.Helper()
	in.PipeRecord(streams.Record[K, V]{Key: key, Value: value})
}

// PipeAt processes a record with the given time.
func (in *InputTopic[K, V]) PipeAt(key K, value V, at time.Time) {
	in.d.t.Helper()
	in.PipeRecord(streams.Record[K, V]{Key: key, Value: value, Time: at})
}

// PipeRecord processes a complete record. A zero Time means [Driver.Now].
func (in *InputTopic[K, V]) PipeRecord(r streams.Record[K, V]) {
	in.d.t.Helper()
	in.d.check(in.TryPipe(r))
}

// TryPipe is PipeRecord, but returns the error, such as the [*streams.RecordError] that would
// stop the application. The failed record is rolled back and discarded, so the test can continue.
func (in *InputTopic[K, V]) TryPipe(r streams.Record[K, V]) error {
	if r.Time.IsZero() {
		r.Time = in.d.Now()
	}
	raw, err := encodeRecord(in.codecs, r)
	if err != nil {
		return fmt.Errorf("encode a record for topic %s: %w", in.topic, err)
	}
	to := gateway.TopicPartition{Topic: in.topic}
	if key := flow.PartitionKey(in.codecs.Key, raw.Key); key != nil {
		to.Partition = gateway.Partition(key, max(in.d.driver.Topic(in.topic).Partitions, 1))
	}
	return publicError(in.d.driver.Pipe(to, raw))
}

// OutputTopic reads a topic from its beginning. Each reader returns each record once.
type OutputTopic[K, V any] struct {
	d      *Driver
	topic  string
	codecs flow.Codecs[K, V]
	id     [16]byte // of the topic that next refers to
	next   []int    // by partition: the index in the topic's log at which to continue
}

// Output returns a reader of an output, dead-letter, repartition or changelog topic. If the
// topology chooses topics per record, the topic need not exist yet.
func Output[K, V any](
	d *Driver, topic string, key streams.Codec[K], value streams.Codec[V],
) *OutputTopic[K, V] {
	d.t.Helper()
	if d.driver.Topic(topic).Partitions == 0 {
		d.t.Fatalf("streamstest: there is no topic %q in %v", topic, d.driver.Graph())
	}
	return &OutputTopic[K, V]{d: d, topic: topic, codecs: flow.Codecs[K, V]{Key: key, Value: value}}
}

// partitions returns the topic's partition count. If an upgrade has replaced the topic, the reader
// returns to its beginning.
func (out *OutputTopic[K, V]) partitions() int32 {
	if t := out.d.driver.Topic(out.topic); out.next == nil || t.ID != out.id {
		out.id, out.next = t.ID, make([]int, max(t.Partitions, 1))
	}
	return int32(len(out.next))
}

// Read returns the unread records of all partitions, in the order in which they were written.
func (out *OutputTopic[K, V]) Read() []streams.Record[K, V] {
	out.d.t.Helper()
	return out.read(0, out.partitions())
}

// ReadValues is Read for the values alone.
func (out *OutputTopic[K, V]) ReadValues() (values []V) {
	out.d.t.Helper()
	for _, r := range out.Read() {
		values = append(values, r.Value)
	}
	return values
}

// ReadPartition returns the unread records of one partition.
func (out *OutputTopic[K, V]) ReadPartition(partition int32) []streams.Record[K, V] {
	out.d.t.Helper()
	if partition < 0 || partition >= out.partitions() {
		out.d.t.Fatalf("streamstest: topic %q has no partition %d; set DriverConfig.Partitions",
			out.topic, partition)
	}
	return out.read(partition, partition+1)
}

// read reads the partitions in [from, to).
func (out *OutputTopic[K, V]) read(from, to int32) (records []streams.Record[K, V]) {
	out.d.t.Helper()
	log := out.d.driver.Log(out.topic)
	for i := slices.Min(out.next[from:to]); i < len(log); i++ {
		if p := log[i].Partition; from <= p && p < to && i >= out.next[p] {
			r, err := decodeRecord(out.codecs, log[i].Record)
			if err != nil {
				out.d.t.Fatalf("streamstest: decode %s-%d at %d: %v", out.topic, p, log[i].Offset, err)
			}
			records = append(records, r)
		}
	}
	for p := from; p < to; p++ {
		out.next[p] = len(log)
	}
	return records
}

func encodeRecord[K, V any](c flow.Codecs[K, V], r streams.Record[K, V]) (gateway.Record, error) {
	raw := gateway.Record{Timestamp: r.Time.UnixMilli()}
	var keyErr, valueErr error
	if !r.NullKey && !flow.NullOf[K]().Is(r.Key) {
		raw.Key, keyErr = c.Key.Append([]byte{}, r.Key)
	}
	if !r.NullValue && !flow.NullOf[V]().Is(r.Value) {
		raw.Value, valueErr = c.Value.Append([]byte{}, r.Value)
	}
	for _, h := range r.Headers {
		raw.Headers = append(raw.Headers, gateway.Header{Key: h.Key, Value: bytes.Clone(h.Value)})
	}
	return raw, errors.Join(keyErr, valueErr)
}

func decodeRecord[K, V any](c flow.Codecs[K, V], raw gateway.Record) (streams.Record[K, V], error) {
	r := streams.Record[K, V]{Time: time.UnixMilli(raw.Timestamp).UTC()}
	raw = c.InlineIDs(raw)
	var keyErr, valueErr error
	if r.NullKey = raw.Key == nil; !r.NullKey {
		r.Key, keyErr = c.Key.Decode(raw.Key)
	}
	if r.NullValue = raw.Value == nil; !r.NullValue {
		r.Value, valueErr = c.Value.Decode(raw.Value)
	}
	for _, h := range raw.Headers {
		r.Headers = append(r.Headers, streams.Header{Key: h.Key, Value: bytes.Clone(h.Value)})
	}
	return r, errors.Join(keyErr, valueErr)
}
