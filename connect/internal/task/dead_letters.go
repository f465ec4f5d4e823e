package task

import (
	"errors"
	"fmt"
	"strconv"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/pipeline"
)

// headerCharactersMax bounds the error message in a dead letter's headers, since the message may
// quote the whole record.
const headerCharactersMax = 2000

// deadLetter is a consumed record and the reason why it was rejected.
type deadLetter struct {
	connect.Origin
	cause   error
	written bool // the record was passed to the sink
}

// deadLetters writes a sink's rejected records to their topic, at least once.
type deadLetters struct {
	*runner
	partitions int32 // 0 without a dead-letter topic
	producer   gateway.Producer
}

func (d *deadLetters) createTopic() error {
	policy := d.Spec.Errors
	if policy.DeadLetterTopic == "" {
		return nil
	} else if err := d.checkWritable(policy.DeadLetterTopic); err != nil {
		return connect.Halt(fmt.Errorf("errors.deadletterqueue.topic.name: %w", err))
	}
	topic, err := d.ensureTopic(gateway.TopicSpec{Name: policy.DeadLetterTopic,
		Partitions: 1, ReplicationFactor: int16(policy.DeadLetterReplicas)}, 1)
	if err != nil {
		return fmt.Errorf("dead-letter topic (see errors.deadletterqueue.topic.*): %w", err)
	}
	d.partitions = topic.Partitions
	return nil
}

// write produces the dead letters and waits until they are durable, because a sink may store
// offsets past them at any time.
func (d *deadLetters) write(letters []deadLetter) (err error) {
	if d.partitions == 0 {
		return nil
	}
	if d.producer == nil {
		if d.producer, err = d.newProducer(""); err != nil {
			return err
		}
	}
	largest := letters[0].Origin
	for _, l := range letters {
		to := gateway.TopicPartition{
			Topic: d.Spec.Errors.DeadLetterTopic, Partition: gateway.Partition(l.Key, d.partitions)}
		d.producer.Send(to, gateway.Record{
			Key: l.Key, Value: l.Value, Headers: d.headers(l), Timestamp: l.Time.UnixMilli()})
		if len(l.Key)+len(l.Value) > len(largest.Key)+len(largest.Value) {
			largest = l.Origin
		}
	}
	err = d.producer.Commit(gateway.Generation{}, nil).Err
	if errors.Is(err, gateway.ErrRecordTooLarge) {
		err = fmt.Errorf("%w; raise the topic's max.message.bytes and %s", err, recordLimitSetting)
	}
	if err != nil {
		return fmt.Errorf("write the dead letter of %v: %w", largest, err)
	}
	return nil
}

func (d *deadLetters) headers(l deadLetter) (headers []gateway.Header) {
	for _, h := range l.Headers {
		headers = append(headers, gateway.Header(h))
	}
	if !d.Spec.Errors.ContextHeaders {
		return headers
	}
	stage, class := "TASK_PUT", d.Spec.Plugin.Name
	if failed, ok := errors.AsType[*pipeline.Error](l.cause); ok {
		stage, class = failed.Stage, failed.Class
	}
	const exception = "org.apache.kafka.connect.errors.DataException"
	message := fmt.Sprintf("%.*s", headerCharactersMax, d.Redact(fmt.Sprint(l.cause)))
	for _, h := range [][2]string{
		{"topic", l.Topic},
		{"partition", strconv.Itoa(int(l.Partition))},
		{"offset", strconv.FormatInt(l.Offset, 10)},
		{"connector.name", d.Task.Connector},
		{"task.id", strconv.Itoa(d.Task.Index)},
		{"stage", stage},
		{"class.name", class},
		{"exception.class.name", exception},
		{"exception.message", message},
		{"exception.stacktrace", exception + ": " + message},
	} {
		headers = append(headers, gateway.Header{Key: "__connect.errors." + h[0], Value: []byte(h[1])})
	}
	return headers
}

func (d *deadLetters) close() {
	if d.producer != nil {
		d.producer.Close()
	}
}
