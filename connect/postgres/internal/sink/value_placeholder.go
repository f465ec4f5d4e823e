package sink

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/connect/data"
)

// placeholder recognizes the marker that Debezium sends instead of an unchanged TOAST value, in the
// form that it takes for each column type.
type placeholder struct {
	bytes   []byte
	strings []string
	uuid    string
}

// newPlaceholder parses the marker, which is text or "hex:" and hexadecimal digits.
func newPlaceholder(setting string) (p placeholder, err error) {
	p.bytes = []byte(setting)
	if digits, ok := strings.CutPrefix(setting, "hex:"); ok {
		p.bytes, err = hex.DecodeString(digits)
	}
	if err != nil || len(p.bytes) == 0 {
		return p, errors.New(`expected text, or "hex:" and pairs of hexadecimal digits`)
	}
	p.strings = []string{string(p.bytes), hex.EncodeToString(p.bytes),
		base64.StdEncoding.EncodeToString(p.bytes), base64.URLEncoding.EncodeToString(p.bytes),
		fmt.Sprintf("{%q:%[1]q}", p.bytes)}
	id := md5.Sum(p.bytes) // in a UUID array, the marker is its version 3 UUID
	id[6], id[8] = id[6]&0x0f|0x30, id[8]&0x3f|0x80
	p.uuid = fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
	return p, nil
}

// Matches reports whether a field's value is the marker.
func (p *placeholder) Matches(value any) bool {
	switch v := value.(type) {
	case string:
		return slices.Contains(p.strings, v)
	case []byte:
		return slices.Equal(v, p.bytes)
	case data.Map:
		return len(v) == 1 && p.Matches(v[0].Key) && p.Matches(v[0].Value)
	case []any:
		if len(v) == 1 && (v[0] == p.uuid || p.Matches(v[0])) {
			return true
		}
		return slices.EqualFunc(v, p.bytes, func(element any, b byte) bool {
			n, ok := integer(element)
			return ok && n == int64(int8(b))
		})
	}
	return false
}
