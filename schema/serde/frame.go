package serde

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"odradek/schema"
)

// The record headers that can name a schema.
const (
	KeyHeader   = "__key_schema_id"
	ValueHeader = "__value_schema_id"
)

// HeaderName returns the name of the header that can name the schema of a key or value.
func HeaderName(key bool) string {
	if key {
		return KeyHeader
	}
	return ValueHeader
}

// recordHeader is the underlying type of each library's record header.
type recordHeader = struct {
	Key   string
	Value []byte
}

// Header returns the value of the last header with that name, or nil.
func Header[H ~recordHeader](headers []H, key bool) []byte {
	return lastHeader(headers, HeaderName(key))
}

func lastHeader[H ~recordHeader](headers []H, name string) []byte {
	for _, h := range slices.Backward(headers) {
		if h := recordHeader(h); h.Key == name {
			return h.Value
		}
	}
	return nil
}

const (
	magicID   = 0
	magicGUID = 1
)

// ErrNoSchema means that a key or value is in none of the wire formats.
var ErrNoSchema = errors.New("the data does not begin with a schema ID (unknown magic byte)")

// identifier names a schema by GUID, or by ID if guid is empty.
type identifier struct {
	id   int
	guid string
}

func (i identifier) String() string {
	if i.guid != "" {
		return "schema " + i.guid
	}
	return fmt.Sprint("schema ", i.id)
}

func cutIdentifier(b []byte) (identifier, []byte, error) {
	switch {
	case len(b) >= 5 && b[0] == magicID:
		return identifier{id: int(int32(binary.BigEndian.Uint32(b[1:])))}, b[5:], nil
	case len(b) >= 17 && b[0] == magicGUID:
		guid := fmt.Sprintf("%x-%x-%x-%x-%x", b[1:5], b[5:7], b[7:9], b[9:11], b[11:17])
		return identifier{guid: guid}, b[17:], nil
	}
	return identifier{}, nil, ErrNoSchema
}

// Guess is how likely it is that a key or value has a schema ID.
type Guess int

// The results of GuessID.
const (
	NoID Guess = iota
	// IDOrInteger is for data that can also be a 64-bit integer.
	IDOrInteger
	LikelyID
)

// GuessID inspects a key or value and its Header without a registry. It ignores IDs that a registry
// is unlikely to have assigned, and prefixes with a GUID, which any binary data can resemble.
func GuessID(data, header []byte) Guess {
	const likelyIDMax, integerBytes = 1<<24 - 1, 8
	if _, _, err := cutIdentifier(header); err == nil && data != nil {
		return LikelyID
	}
	prefix, _, err := cutIdentifier(data)
	switch {
	case err != nil || prefix.id < 1 || prefix.id > likelyIDMax:
		return NoID
	case len(data) == integerBytes:
		return IDOrInteger
	}
	return LikelyID
}

var errIndexes = errors.New("the Protobuf message indexes are invalid")

func cutIndexes(b []byte) ([]int, []byte, error) {
	count, n := binary.Varint(b)
	if n <= 0 || count < 0 || count > schema.NestingMax {
		return nil, nil, errIndexes
	}
	b = b[n:]
	indexes := make([]int, max(count, 1))
	for i := range count {
		index, n := binary.Varint(b)
		if n <= 0 || index < 0 || index > schema.TextBytesMax {
			return nil, nil, errIndexes
		}
		indexes[i], b = int(index), b[n:]
	}
	return indexes, b, nil
}

// AppendPrefix appends what precedes a payload of message m in the schema with the given ID.
func AppendPrefix(dst []byte, id int, m schema.Message) []byte {
	dst = binary.BigEndian.AppendUint32(append(dst, magicID), uint32(id))
	indexes := m.Indexes()
	switch {
	case len(indexes) == 0:
		return dst
	case len(indexes) == 1 && indexes[0] == 0:
		return append(dst, 0)
	}
	dst = binary.AppendVarint(dst, int64(len(indexes)))
	for _, index := range indexes {
		dst = binary.AppendVarint(dst, int64(index))
	}
	return dst
}
