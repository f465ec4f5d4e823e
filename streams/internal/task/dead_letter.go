package task

import (
	"slices"
	"strconv"
	"strings"

	"odradek/internal/gateway"
)

// The headers of a dead letter. Kafka Streams uses the same names (KIP-1034).
const (
	HeaderTopic     = "__streams.errors.topic"
	HeaderPartition = "__streams.errors.partition"
	HeaderOffset    = "__streams.errors.offset"
	HeaderMessage   = "__streams.errors.message"
)

// messageBytesMax bounds the error text in a dead letter, since an error may quote its input.
const messageBytesMax = 1024

// tolerate records a failure that has been rolled back, and writes its dead letter.
func (t *Task) tolerate(f *Failure, r gateway.Record) {
	t.failures = append(t.failures, f)
	if t.output.deadLetters == nil {
		return
	}
	message := f.Err.Error()
	message = strings.ToValidUTF8(message[:min(len(message), messageBytesMax)], "?")
	r.Headers = slices.Concat(r.Headers, []gateway.Header{
		{Key: HeaderTopic, Value: []byte(f.Topic)},
		{Key: HeaderPartition, Value: strconv.AppendInt(nil, int64(f.Partition), 10)},
		{Key: HeaderOffset, Value: strconv.AppendInt(nil, f.Offset, 10)},
		{Key: HeaderMessage, Value: []byte(message)},
	})
	if r.Timestamp < 0 || r.Timestamp > TimeMax {
		r.Timestamp = max(t.step.Now, 0)
	}
	t.output.deadLetters.Send(r.Key, r)
}

func (t *Task) reportFailures() {
	for _, f := range t.failures {
		if t.output.deadLetters != nil {
			t.counters.DeadLettered++
		} else {
			t.counters.Skipped++
		}
		if t.config.OnFailure != nil {
			t.config.OnFailure(f)
		}
	}
	t.failures = nil
}
