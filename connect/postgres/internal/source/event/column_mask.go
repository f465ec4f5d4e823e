package event

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha3"
	"crypto/sha512"
	"encoding/binary"
	"encoding/hex"
	"hash"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/source/catalog"
)

// MaskHashes has the algorithms for HashMask, by their Java names in upper case and without
// hyphens.
var MaskHashes = map[string]func() hash.Hash{"MD5": md5.New, "SHA1": sha1.New,
	"SHA224": sha256.New224, "SHA256": sha256.New, "SHA384": sha512.New384, "SHA512": sha512.New,
	"SHA3256": func() hash.Hash { return sha3.New256() },
	"SHA3512": func() hash.Hash { return sha3.New512() }}

// Mask hides all or part of a column's values.
type Mask struct {
	// Parameter marks the schema of a masked column.
	Parameter data.Parameter
	// Apply maps a decoded value, which may be null.
	Apply func(any) any
}

var masked = data.Parameter{Name: "masked", Value: "true"}

// Truncates reports whether the mask leaves short values as they are.
func (m *Mask) Truncates() bool { return m != nil && m.Parameter != masked }

// IsCharacter reports whether AsteriskMask and HashMask apply to a type.
func IsCharacter(t catalog.Type) bool {
	return t.Kind == catalog.Enum ||
		slices.Contains([]string{"text", "varchar", "bpchar", "char", "name", "citext"}, t.Name)
}

// AsteriskMask replaces every value, even null, with n asterisks.
func AsteriskMask(n int) *Mask {
	var text any = strings.Repeat("*", n)
	return &Mask{masked, func(any) any { return text }}
}

// HashMask replaces strings with their salted hash in hexadecimal, cut to the length of the type.
// Debezium's first version hashes a string in its serialized form.
func HashMask(t catalog.Type, h hash.Hash, salt string, serialized bool) *Mask {
	length, _ := declaredSize(t)
	return &Mask{masked, func(v any) any {
		text, ok := v.(string)
		if !ok {
			return nil
		}
		if serialized {
			text = serializeLikeJava(text)
		}
		h.Reset()
		h.Write([]byte(salt + text))
		return hex.EncodeToString(h.Sum(nil))[:min(length, 2*h.Size())]
	}}
}

// serializeLikeJava returns an object stream with one string, which is in modified UTF-8.
func serializeLikeJava(text string) string {
	const magic, short, long = "\xac\xed\x00\x05", "\x74", "\x7c"
	var body []byte
	for _, c := range utf16.Encode([]rune(text)) {
		if utf16.IsSurrogate(rune(c)) {
			body = append(body, 0xed, 0x80|byte(c>>6)&0x3f, 0x80|byte(c)&0x3f)
		} else {
			body = utf8.AppendRune(body, rune(c))
		}
	}
	length := string(binary.BigEndian.AppendUint64(nil, uint64(len(body))))
	if len(body) > math.MaxUint16 {
		return magic + long + length + string(body)
	}
	return magic + short + length[6:] + string(body)
}

// CanTruncate reports whether a codec's values are text or bytes.
func CanTruncate(c ColumnCodec) bool {
	kind := data.TypeOf(c.Unavailable)
	return kind == data.TypeString || kind == data.TypeBytes
}

// TruncateMask keeps the first n bytes, or the whole characters in n UTF-16 code units. It returns
// nil unless the type has text or bytes that can be longer.
func TruncateMask(t catalog.Type, c ColumnCodec, n int) *Mask {
	if length, _ := declaredSize(t); length <= n || !CanTruncate(c) {
		return nil
	}
	return &Mask{data.Parameter{Name: "truncateLength", Value: strconv.Itoa(n)}, func(v any) any {
		switch d := v.(type) {
		case []byte:
			return d[:min(n, len(d))]
		case string:
			units := 0
			for i, r := range d {
				if units += utf16.RuneLen(r); units > n {
					return d[:i]
				}
			}
		}
		return v
	}}
}
