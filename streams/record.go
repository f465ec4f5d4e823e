package streams

import (
	"bytes"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/flow"
)

// Record is a decoded Kafka record.
//
// A null key or value appears as the zero value, with NullKey or NullValue set. A nil pointer,
// interface or []byte is null even without the flag. A null pointer need not be nil; see [Stream].
type Record[K, V any] struct {
	Key                K
	Value              V
	NullKey, NullValue bool
	// Time is the event time, in UTC and with millisecond precision.
	Time    time.Time
	Headers []Header
}

// Header is a record header.
type Header struct {
	Key   string
	Value []byte
}

// KeyValue is a result of [FlatMap].
type KeyValue[K, V any] struct {
	Key   K
	Value V
}

// publicRecord converts an internal record to a Record for a callback. It copies the headers, so
// that the callback cannot change the headers that other steps see.
func publicRecord[K, V any](r flow.Record[K, V]) Record[K, V] {
	headers := copyHeaders[Header](r.Headers)
	return Record[K, V]{r.Key, r.Value, r.NullKey, r.NullValue, timeOf(r.Time), headers}
}

func copyHeaders[To, From Header | gateway.Header](headers []From) []To {
	if len(headers) == 0 {
		return nil
	}
	copied := make([]To, len(headers))
	for i, h := range headers {
		copied[i] = To(Header{Header(h).Key, bytes.Clone(Header(h).Value)})
	}
	return copied
}

func timeOf(millis int64) time.Time { return time.UnixMilli(millis).UTC() }
