package recordjson

import (
	"bytes"
	"encoding/json"
	"fmt"

	"odradek/core/kafka"
)

// InternalRecord is a decoded record of a coordinator's topic. It shares no memory with the encoded
// one.
type InternalRecord struct {
	// Type is Kafka's name for the record type, such as OffsetCommit.
	Type string
	Key  Object
	// Value is nil for a tombstone.
	Value Object
}

// InternalDecoder decodes the records of one topic. It returns nil and no error for a record that a
// coordinator skips as unknown, and an error for one that a coordinator cannot load.
type InternalDecoder func(key, value []byte) (*InternalRecord, error)

// InternalDecoderFor returns the decoder of a topic, or nil if it is not a coordinator's topic.
func InternalDecoderFor(topic string) InternalDecoder {
	switch topic {
	case kafka.ConsumerOffsetsTopic:
		return decodeOffsets
	case kafka.TransactionStateTopic:
		return decodeTransaction
	case kafka.ShareGroupStateTopic:
		return decodeShareState
	}
	return nil
}

// JSON returns the key, with the record type as its field "type", and the value. The value of a
// tombstone is nil.
func (r *InternalRecord) JSON() (key, value []byte, err error) {
	key, err = append(Object{{"type", r.Type}}, r.Key...).MarshalJSON()
	if err == nil && r.Value != nil {
		value, err = r.Value.MarshalJSON()
	}
	return key, value, err
}

// Object is an ordered list of fields.
type Object []Field

// Field is a named value: nil, a bool, an int64, a string, a units.Timestamp, an admin.Assignment,
// an Object, or a []any of these.
type Field struct {
	Name  string
	Value any
}

// MarshalJSON implements json.Marshaler.
func (o Object) MarshalJSON() ([]byte, error) {
	if o == nil {
		return []byte("null"), nil
	}
	out := bytes.NewBufferString("{")
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	for i, f := range o {
		if i > 0 {
			out.WriteByte(',')
		}
		fmt.Fprintf(out, "%q:", f.Name)
		if err := encoder.Encode(f.Value); err != nil {
			return nil, err
		}
		out.Truncate(out.Len() - 1) // Encode appends a line break
	}
	return append(out.Bytes(), '}'), nil
}
