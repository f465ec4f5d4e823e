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
	"hash/crc32"
	"slices"
	"strings"

	"odradek/internal/schema"
)

// Origin says which schema the ID of a mirrored key or value has in the registry of its producer.
// The zero value means that the ID is the local registry's. A mirror stores it in a header:
//
//	"~" | checksum (8 hex digits) | fingerprint (16 hex digits) | context | ";"
//
// The checksum covers the ID and the payload, because applications pass headers on to other data.
type Origin struct {
	Fingerprint Fingerprint
	// Context is where the producer's schemas are expected after an import, such as ".east".
	Context string
}

const (
	originSuffix = ".origin"
	originStart  = '~'
	originEnd    = ';'
	originDigits = 24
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
		return KeyHeader + originSuffix
	}
	return ValueHeader + originSuffix
}

// ID returns the schema ID of a key or value, or 0. The header is the result of Header.
func ID(data, header []byte) int {
	if data != nil && header != nil {
		data = header
	}
	if len(data) == 0 || data[0] != magicID {
		return 0
	}
	name, _, _ := cutIdentifier(data) // zero after an error
	return name.id
}

// Append appends the value of the OriginHeader. The header is the result of Header.
func (o Origin) Append(dst, data, header []byte) []byte {
	var sum [4]byte
	binary.BigEndian.PutUint32(sum[:], checksum(data, header))
	dst = append(dst, originStart)
	dst = hex.AppendEncode(dst, sum[:])
	dst = hex.AppendEncode(dst, o.Fingerprint[:])
	dst = append(dst, o.Context...)
	return append(dst, originEnd)
}

// OriginOf returns the Origin of a record's key or value.
func OriginOf[H ~recordHeader](headers []H, key bool, data []byte) Origin {
	for _, h := range slices.Backward(headers) {
		if h := recordHeader(h); h.Key == OriginHeader(key) {
			return parseOrigin(h.Value, data, Header(headers, key))
		}
	}
	return Origin{}
}

// CutOrigin splits data in front of which a caller may have put the value of its OriginHeader.
func CutOrigin(data []byte) (_ Origin, rest []byte) {
	if len(data) == 0 || data[0] != originStart {
		return Origin{}, data
	}
	size := bytes.IndexByte(data, originEnd) + 1
	return parseOrigin(data[:size], data[size:], nil), data[size:]
}

func parseOrigin(text, data, header []byte) Origin {
	if len(text) < originDigits+2 {
		return Origin{}
	}
	var raw [originDigits / 2]byte
	text = text[1 : len(text)-1]
	_, err := hex.Decode(raw[:], text[:originDigits])
	if err != nil || binary.BigEndian.Uint32(raw[:]) != checksum(data, header) {
		return Origin{}
	}
	return Origin{Fingerprint(raw[4:]), string(text[originDigits:])}
}

func checksum(data, header []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(header), crc32.IEEETable, data)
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
			if err == nil && FingerprintOf(entry.source) == origin.Fingerprint {
				return entry, nil
			}
			if err != nil && !errors.Is(err, schema.ErrNotFound) && !schema.Outage(failure) {
				failure = err
			}
		}
		return nil, failure
	})
}
