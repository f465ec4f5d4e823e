package recordjson

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// input is Record in a form that distinguishes an absent field from null.
type input struct {
	Key, KeyBase64, Value, ValueBase64 field
	Partition                          *int32
	Timestamp                          *int64
	Headers                            []struct{ Name, NameBase64, Value, ValueBase64 field }
	KeySchema, ValueSchema             *Schema
	// These describe the original record and cannot be produced.
	Topic, TimestampType string
	Offset, LeaderEpoch  int64
	PartitionCount       int32
}

// Origin describes where a parsed record came from.
type Origin struct {
	Schemas
	// PartitionCount is that of the record's topic, or 0 if unknown.
	PartitionCount int32
}

// Parse is the inverse of From for the key, value, headers, timestamp and partition. Only the value
// is required; without a partition, Partition is -1. Unknown fields are rejected, so that other
// JSON is not mistaken for a record, and only an explicit null value results in a tombstone.
//
// It is also the inverse of FromDecoded: a part is a document if the record names its schema. It is
// also one, with a zero Schema, if it is allowed to be and is neither a string nor null.
func Parse(line []byte, allowed Documents) (kgo.Record, Origin, error) {
	in, err := decode(line)
	if err != nil {
		return kgo.Record{}, Origin{}, err
	}
	var schemas Schemas
	schemas.Key = in.Key.quoteDocument(in.KeyBase64, in.KeySchema, allowed.Key)
	schemas.Value = in.Value.quoteDocument(in.ValueBase64, in.ValueSchema, allowed.Value)
	r, err := in.record()
	return r, Origin{schemas, in.PartitionCount}, err
}

func (in *input) record() (r kgo.Record, err error) {
	r.Partition = -1
	if r.Key, err = optional("key", in.Key, in.KeyBase64); err != nil {
		return r, err
	}
	if r.Value, err = required("value", in.Value, in.ValueBase64); err != nil {
		return r, err
	}
	if in.Partition != nil {
		if r.Partition = *in.Partition; r.Partition < 0 {
			return r, errors.New(`"partition" is negative`)
		}
	}
	if in.Timestamp != nil {
		r.Timestamp = time.UnixMilli(*in.Timestamp)
	}
	for i, h := range in.Headers {
		if !h.NameBase64.isNull() {
			h.Name = nil // an approximation for display
		}
		name, nameErr := required("name", h.Name, h.NameBase64)
		value, valueErr := required("value", h.Value, h.ValueBase64)
		if name == nil && nameErr == nil {
			nameErr = errors.New(`"name" is null`)
		}
		if err := cmp.Or(nameErr, valueErr); err != nil {
			return r, fmt.Errorf("header %d: %w", i+1, err)
		}
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: string(name), Value: value})
	}
	return r, nil
}

func decode(line []byte) (*input, error) {
	switch line = bytes.TrimSpace(line); {
	case bytes.HasPrefix(line, []byte("EXPORT INCOMPLETE")):
		return nil, errors.New("the export failed here and must be repeated")
	case bytes.HasPrefix(line, []byte("partition,offset,")):
		return nil, errors.New("a CSV export cannot be imported; export as JSON Lines")
	case !bytes.HasPrefix(line, []byte("{")):
		return nil, errors.New("expected a JSON object")
	case !utf8.Valid(line):
		return nil, errors.New("invalid UTF-8")
	}
	var in input
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(&in)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return nil, fmt.Errorf("unexpected %s in %q", wrong.Value, strings.ToLower(wrong.Field))
	}
	if err == nil && decoder.InputOffset() < int64(len(line)) {
		err = errors.New("text follows the JSON object")
	}
	return &in, err
}

// field is an undecoded JSON value, or nil if it is absent.
type field []byte

// UnmarshalJSON implements json.Unmarshaler.
func (f *field) UnmarshalJSON(data []byte) error {
	if *f != nil {
		return errors.New("a field is repeated")
	}
	*f = bytes.Clone(data)
	return nil
}

func (f field) isNull() bool { return f == nil || string(f) == "null" }

// escapes matches a JSON escape, or a pair of surrogates. It captures an unpaired surrogate, which
// encoding/json silently replaces.
var escapes = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]..|(\\ud[89a-f]..)|\\.`)

// text decodes a string, or returns nil for null.
func (f field) text(name string) ([]byte, error) {
	if f.isNull() {
		return nil, nil
	}
	var text string
	if json.Unmarshal(f, &text) != nil {
		return nil, fmt.Errorf("%q must be a string or null", name)
	}
	if strings.Contains(text, "\ufffd") {
		for _, match := range escapes.FindAllSubmatch(f, -1) {
			if match[1] != nil {
				return nil, fmt.Errorf("%q has the unpaired surrogate %s", name, match[1])
			}
		}
	}
	return []byte(text), nil
}

// required is like optional, but rejects a field that is absent in both forms.
func required(name string, text, encoded field) ([]byte, error) {
	if text == nil && encoded.isNull() {
		return nil, fmt.Errorf("%q is missing", name)
	}
	return optional(name, text, encoded)
}

// optional is the inverse of TextOrBase64.
func optional(name string, text, encoded field) ([]byte, error) {
	if encoded.isNull() {
		return text.text(name)
	}
	if !text.isNull() {
		return nil, fmt.Errorf("both %q and %q are set", name, name+"Base64")
	}
	data, err := encoded.text(name + "Base64")
	if err != nil {
		return nil, err
	}
	if data, err = base64.StdEncoding.AppendDecode([]byte{}, data); err != nil {
		return nil, fmt.Errorf("%q: %w", name+"Base64", err)
	}
	return data, nil
}
