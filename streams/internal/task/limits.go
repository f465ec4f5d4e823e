package task

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"

	"odradek/client/gateway"
)

// Limits identifies output that the brokers would reject, before it is sent.
type Limits interface {
	// Rejects reports whether the records of a topic need a Check.
	Rejects(topic string) bool
	// Check returns nil if r should be sent.
	Check(topic string, r *gateway.Record, origin Origin) *Verdict
}

// Verdict explains why a record cannot be written.
type Verdict struct {
	Cause    gateway.RejectionCause
	BytesMax int   // if the record is too large, a smaller size of gateway.BatchBytes that may fit
	Err      error // names the cause and the remedy
}

// Origin identifies an output record when its step is repeated, even if a callback then returns
// other contents.
type Origin struct {
	Input gateway.Offset // the offset is gateway.NoOffset unless the step processes a record

	// The position of the record in the output of a RecordStep.
	outputs, failures int
	// Other steps cover different work when they are repeated, so the record's key stands in for its
	// position.
	key Fingerprint

	repairs int // how often a dead letter has been repaired
}

// Rejected holds the verdicts of a step, so that a replay without Limits has the same result.
type Rejected []rejectedOutput

type rejectedOutput struct {
	topic   string
	record  Fingerprint
	verdict *Verdict
}

// Fingerprint is a hash of a record's key, value, headers and timestamp.
type Fingerprint uint64

// FingerprintOf returns the fingerprint of r.
func FingerprintOf(r *gateway.Record) Fingerprint {
	hash := fnv.New64a()
	field := func(data []byte) {
		length := int64(len(data))
		if data == nil {
			length = -1
		}
		hash.Write(binary.AppendVarint(nil, length))
		hash.Write(data)
	}
	hash.Write(binary.AppendVarint(nil, r.Timestamp))
	field(r.Key)
	field(r.Value)
	for _, h := range r.Headers {
		field([]byte(h.Key))
		field(h.Value)
	}
	return Fingerprint(hash.Sum64())
}

// mayReject reports whether the current step must check its output to a topic.
func (t *Task) mayReject(topic string) bool {
	if t.config.Limits == nil {
		return len(t.step.Rejected) > 0
	}
	return t.config.Limits.Rejects(topic)
}

// check returns the verdict on an output record, or nil if it can be sent. Call mayReject first.
func (t *Task) check(topic string, r gateway.Record, repairs int) *Verdict {
	if t.config.Limits == nil {
		fingerprint := FingerprintOf(&r)
		for _, rejected := range t.step.Rejected {
			if rejected.topic == topic && rejected.record == fingerprint {
				return rejected.verdict
			}
		}
		return nil
	}
	verdict := t.config.Limits.Check(topic, &r, t.origin(&r, repairs))
	if verdict != nil {
		t.step.Rejected = append(t.step.Rejected, rejectedOutput{topic, FingerprintOf(&r), verdict})
	}
	return verdict
}

func (t *Task) origin(r *gateway.Record, repairs int) Origin {
	o := Origin{repairs: repairs}
	if t.step.Kind == RecordStep {
		o.Input.Topic, o.Input.Partition = t.step.Topic, t.config.Partition
		o.Input.Offset = t.step.Record.Offset
		o.outputs, o.failures = len(t.output.records), len(t.failures)
	} else {
		o.Input.TopicPartition, o.Input.Offset = t.inputs[0].TopicPartition, gateway.NoOffset
		o.key = FingerprintOf(&gateway.Record{Key: r.Key})
	}
	return o
}

// checkOutput fails the step if r would be rejected.
func (t *Task) checkOutput(topic string, r gateway.Record) {
	verdict := t.check(topic, r, 0)
	if verdict == nil {
		return
	}
	err := fmt.Errorf("write %s to topic %s: %w", DescribeKey(r.Key), topic, verdict.Err)
	if t.config.Policy.stops(rejectedError{err}) {
		err = fmt.Errorf("%w; to continue without such records, set ErrorPolicy.RejectedOutput "+
			"together with Skip or DeadLetterTopic", err)
	}
	t.fail(rejectedError{err})
}

// DescribeKey names an encoded key in an error.
func DescribeKey(key []byte) string {
	if key == nil {
		return "a null key"
	}
	return fmt.Sprintf("key %.64q", key)
}
