package serde

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/schema"
)

// Origin says which schema the ID of a mirrored key or value has in the registry of its producer.
// The zero value means that the ID is the local registry's. A mirror stores it in a header:
//
//	"~" | checksum (8 hex digits) | fingerprint (16 hex digits) | context | ";"
//
// The checksum covers the ID and the payload; see schema.SealOrigin.
type Origin struct {
	Fingerprint Fingerprint
	// Context is where the producer's schemas are expected after an import, such as ".east".
	Context string
}

const (
	keyOrigin   = KeyHeader + schema.OriginSuffix
	valueOrigin = ValueHeader + schema.OriginSuffix
	originEnd   = ';'
)

// Fingerprint identifies a schema with its imports. Unlike a GUID, it is the same in each context.
type Fingerprint [8]byte

// FingerprintOf ignores the layout of the texts. It is stored in records, so it uses no parser.
func FingerprintOf(source schema.Source) Fingerprint {
	texts := []string{withoutLayout(source.Text)}
	for _, imported := range source.Imports {
		texts = append(texts, imported.Name+"="+withoutLayout(imported.Text))
	}
	slices.Sort(texts[1:])
	sum := sha256.Sum256([]byte(string(source.Type) + "\n" + strings.Join(texts, "\n")))
	return Fingerprint(sum[:])
}

func withoutLayout(text string) string {
	var document any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&document) != nil {
		return strings.Join(strings.Fields(text), " ")
	}
	sorted, _ := json.Marshal(document) // decoded JSON can be encoded
	return string(sorted)
}

// OriginHeader returns the name of the header with the Origin of a key or value.
func OriginHeader(key bool) string {
	if key {
		return keyOrigin
	}
	return valueOrigin
}

// ID returns the schema ID of a key or value, or 0. The header is the result of Header.
func ID(data, header []byte) int {
	if data != nil && header != nil {
		data = header
	}
	if len(data) < 5 || data[0] != magicID {
		return 0
	}
	return int(int32(binary.BigEndian.Uint32(data[1:])))
}

// Fits reports whether a key or value with a prefix can be decoded with a schema.
func Fits(s schema.Schema, format schema.Type, data []byte) bool {
	var indexes []int
	_, rest, err := cutIdentifier(data)
	if err == nil && format == schema.Protobuf {
		indexes, rest, err = cutIndexes(rest)
	}
	if err != nil {
		return false
	}
	message, err := s.MessageAt(indexes)
	if err == nil {
		_, err = message.Decode(nil, rest)
	}
	return err == nil
}

// Fingerprint returns the fingerprint of the entry's schema.
func (e *Entry) Fingerprint() Fingerprint { return FingerprintOf(e.source) }

// Append appends the value of the OriginHeader. The header is the result of Header.
func (o Origin) Append(dst, data, header []byte) []byte {
	start := len(dst)
	dst = append(dst, schema.UnsealedOrigin...)
	schema.SealOrigin(dst[start:], data, header)
	dst = hex.AppendEncode(dst, o.Fingerprint[:])
	dst = append(dst, o.Context...)
	return append(dst, originEnd)
}

// OriginOf returns the Origin of a record's key or value.
func OriginOf[H ~recordHeader](headers []H, key bool, data []byte) Origin {
	value := lastHeader(headers, OriginHeader(key))
	if value == nil || !schema.OriginDescribes(value, data, Header(headers, key)) {
		return Origin{}
	}
	origin, _ := CutOrigin(value)
	return origin
}

// DecodedOrigin is OriginOf for a key or value that has been replaced by its JSON.
func DecodedOrigin[H ~recordHeader](headers []H, key bool) Origin {
	origin, _ := CutOrigin(lastHeader(headers, OriginHeader(key)))
	return origin
}

// IsStaleOrigin reports whether one of a record's headers is the OriginHeader of other data.
func IsStaleOrigin[H ~recordHeader](header H, headers []H, key, value []byte) bool {
	switch h := recordHeader(header); h.Key {
	case keyOrigin:
		return !schema.OriginDescribes(h.Value, key, Header(headers, true))
	case valueOrigin:
		return !schema.OriginDescribes(h.Value, value, Header(headers, false))
	}
	return false
}

// CutOrigin splits data in front of which a caller may have put the value of its OriginHeader. That
// caller verifies the checksum.
func CutOrigin(data []byte) (origin Origin, rest []byte) {
	const start = len(schema.UnsealedOrigin)
	const end = start + 2*len(origin.Fingerprint)
	if len(data) < end || data[0] != schema.UnsealedOrigin[0] {
		return Origin{}, data
	}
	name, rest, found := bytes.Cut(data[end:], []byte{originEnd})
	if _, err := hex.Decode(origin.Fingerprint[:], data[start:end]); err != nil || !found {
		return Origin{}, data
	}
	origin.Context = string(name)
	return origin, rest
}

// ByOrigin is like ByID for an ID that a mirror may have copied.
func (s *Serde) ByOrigin(
	ctx context.Context, origin Origin, subject string, id int,
) (*Entry, error) {
	return s.original(ctx, subject, identifier{id: id}, origin)
}

// original returns the schema that an ID has at its origin, from the subject's context or else from
// the origin's.
func (s *Serde) original(
	ctx context.Context, subject string, name identifier, origin Origin,
) (*Entry, error) {
	if origin == (Origin{}) {
		return s.identified(ctx, subject, name)
	}
	k := key{owner: s.options, subject: subject, identifier: name, origin: origin}
	return s.cache.get(ctx, k, func(*Entry) (*Entry, error) {
		failure := fmt.Errorf("%s of a mirrored record is another registry's, and was %w; copy that "+
			"registry with `odradek schemas export --context .` and `odradek schemas import --context %s`",
			name, schema.ErrNotFound, origin.Context)
		for _, scope := range []string{subject, schema.JoinSubject(origin.Context, "")} {
			entry, err := s.identified(ctx, scope, name)
			if err == nil && entry.Fingerprint() == origin.Fingerprint {
				return entry, nil
			}
			if err != nil && !errors.Is(err, schema.ErrNotFound) && !schema.Outage(failure) {
				failure = err
			}
		}
		return nil, failure
	})
}
