package remote

import (
	"encoding/json"
	"errors"
	"fmt"

	"odradek/core/assert"
	"odradek/core/base/textsum"
	"odradek/core/kafka"
)

// format is the version of the bucket's layout and objects.
const format = 1

// Errors of stored objects.
var (
	// ErrCorrupt means that an object is not what was written.
	ErrCorrupt = errors.New("the object is corrupt")
	// ErrFormat means that a later release has written an object.
	ErrFormat = errors.New("the object has an unknown format; upgrade Odradek")
)

// envelope is the JSON form of every object other than a segment.
type envelope struct {
	Checksum string `json:"checksum"`
	Format   int    `json:"format"`
	// Key detects an object that was copied to another place.
	Key string `json:"key"`
	// Token is random, so that a writer can recognize its own write, and no version ever repeats.
	Token uint64          `json:"token,string"`
	Value json.RawMessage `json:"value"`
}

func encodeDocument(key string, token uint64, value any) []byte {
	inner, err := json.Marshal(value)
	assert.That(err == nil, "a document has only plain fields")
	text, err := json.Marshal(envelope{textsum.Placeholder, format, key, token, inner})
	assert.That(err == nil, "an envelope has only plain fields")
	return textsum.Seal(append(text, '\n'))
}

// DecodeDocument checks the object with a key and decodes it into value. It does not check that the
// value makes sense.
func DecodeDocument(key string, data []byte, value any) error {
	text, status := textsum.Verify(data)
	if status != textsum.Intact && status != textsum.Corrected {
		return fmt.Errorf("%w: checksum mismatch", ErrCorrupt)
	}
	var e envelope
	// A later format may change the types of the other fields.
	switch err := json.Unmarshal(text, &e); {
	case err != nil && e.Format <= format:
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	case e.Format != format:
		return fmt.Errorf("%w: format %d", ErrFormat, e.Format)
	case e.Key != key:
		return fmt.Errorf("%w: it was written as %q", ErrCorrupt, e.Key)
	}
	if err := json.Unmarshal(e.Value, value); err != nil {
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return nil
}

// ID is a topic ID or a directory ID, which JSON shows in Kafka's notation.
type ID kafka.TopicID

// MarshalText implements encoding.TextMarshaler.
func (id ID) MarshalText() ([]byte, error) { return []byte(kafka.TopicID(id).String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *ID) UnmarshalText(text []byte) error {
	parsed, err := kafka.ParseTopicID(string(text))
	*id = ID(parsed)
	return err
}
