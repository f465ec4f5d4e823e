package task

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/client/gateway"
)

// The headers of a dead letter. Kafka Streams uses the same names (KIP-1034).
const (
	HeaderTopic     = "__streams.errors.topic"
	HeaderPartition = "__streams.errors.partition"
	HeaderOffset    = "__streams.errors.offset"
	HeaderMessage   = "__streams.errors.message"
)

// The headers of a dead letter that had to be changed for its topic to accept it.
const (
	HeaderTruncated = "__streams.errors.truncated"
	HeaderReplaced  = "__streams.errors.replaced"
)

// messageBytesMax bounds the error text in a dead letter, since an error may quote its input.
const messageBytesMax = 1024

// tolerate records a failure that has been rolled back, and writes its dead letter.
func (t *Task) tolerate(f *Failure, r gateway.Record) {
	t.failures = append(t.failures, f)
	if t.output.deadLetters == nil {
		return
	}
	if r.Timestamp < 0 || r.Timestamp > TimeMax {
		r.Timestamp = max(t.step.Now, 0)
	}
	r.Headers, _ = CutPassed(r.Headers)
	sink, letter := t.output.deadLetters, deadLetter{failure: f, original: r}
	r = letter.record()
	for repairs := 0; t.mayReject(sink.topic); repairs++ {
		verdict := t.check(sink.topic, r, repairs)
		// A dead letter that cannot be repaired is sent, and its rejection stops the application.
		if verdict == nil || !letter.repair(verdict, max(t.step.Now, 0)) {
			break
		}
		r = letter.record()
	}
	sink.append(sink.partitionOf(letter.original.Key), &r)
}

// deadLetter is a failed record and the repairs that the dead-letter topic requires.
type deadLetter struct {
	failure  *Failure
	original gateway.Record

	key       []byte // if set, replaces a null key
	timestamp *int64 // if set, replaces the timestamp
	bytesMax  int    // if not zero, limits gateway.BatchBytes
}

// repair removes the cause of a verdict. It returns false if it has nothing left to change.
func (d *deadLetter) repair(verdict *Verdict, now int64) bool {
	switch f := d.failure; {
	case verdict.Cause == gateway.InvalidTimestamp:
		repaired := d.timestamp == nil
		d.timestamp = &now
		return repaired
	case verdict.Cause == gateway.InvalidRecord && d.original.Key == nil && d.key == nil:
		// The key is unique, so that compaction keeps the dead letter.
		d.key = fmt.Appendf(nil, "%s-%d-%d", f.Topic, f.Partition, f.Offset)
		return true
	}
	// Without a size in the verdict, the contents are at fault, and they are all removed.
	before := d.record()
	d.bytesMax = max(verdict.BytesMax, 1)
	after := d.record()
	return FingerprintOf(&before) != FingerprintOf(&after)
}

func (d *deadLetter) record() gateway.Record {
	f, r := d.failure, d.original
	added := []gateway.Header{
		{Key: HeaderTopic, Value: []byte(f.Topic)},
		{Key: HeaderPartition, Value: strconv.AppendInt(nil, int64(f.Partition), 10)},
		{Key: HeaderOffset, Value: strconv.AppendInt(nil, f.Offset, 10)},
		{Key: HeaderMessage, Value: validPrefix(f.Err.Error(), messageBytesMax)},
	}
	var replaced []string
	if d.key != nil {
		r.Key, replaced = d.key, append(replaced, "key=null")
	}
	if d.timestamp != nil {
		replaced = append(replaced, fmt.Sprint("timestamp=", r.Timestamp))
		r.Timestamp = *d.timestamp
	}
	if replaced != nil {
		added = append(added,
			gateway.Header{Key: HeaderReplaced, Value: []byte(strings.Join(replaced, " "))})
	}
	if d.bytesMax > 0 {
		return d.shorten(r, added)
	}
	r.Headers = slices.Concat(r.Headers, added)
	return r
}

// shorten returns as much of r as fits together with the added headers. The key has priority over
// the headers, and the headers over the value. A key or value never becomes null.
func (d *deadLetter) shorten(r gateway.Record, added []gateway.Header) gateway.Record {
	const (
		messageIndex = 3
		// prefixBytesMax allows for the growth of the length prefixes that a field affects.
		prefixBytesMax = 10
	)
	headerBytes := 0
	for _, h := range r.Headers {
		headerBytes += len(h.Key) + len(h.Value)
	}
	added = append(added, gateway.Header{Key: HeaderTruncated, Value: fmt.Appendf(nil,
		"key=%d value=%d headers=%d", len(d.original.Key), len(r.Value), headerBytes)})
	message := string(added[messageIndex].Value)
	added[messageIndex].Value = []byte{}
	free := d.bytesMax - gateway.BatchBytes(&gateway.Record{Headers: added}) - 4*prefixBytesMax
	take := func(data []byte, bytesMax int) []byte {
		data = data[:min(len(data), max(bytesMax, 0))]
		free -= len(data)
		return data
	}
	added[messageIndex].Value = take(validPrefix(message, max(free/2, 0)), free)
	if len(r.Key) > free {
		r.Key = take(r.Key, free/2)
	} else {
		free -= len(r.Key)
	}
	var kept []gateway.Header
	for _, h := range r.Headers {
		if size := len(h.Key) + len(h.Value) + prefixBytesMax; size <= free {
			kept, free = append(kept, h), free-size
		}
	}
	r.Value, r.Headers = take(r.Value, free), append(kept, added...)
	return r
}

// validPrefix returns at most n bytes of text, as valid UTF-8.
func validPrefix(text string, n int) []byte {
	return []byte(strings.ToValidUTF8(text[:min(len(text), n)], "?"))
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
