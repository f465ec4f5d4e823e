package record

import (
	"bytes"

	"odradek/core/wire/fields"
)

// OtherGroup is the group epoch record of a share or streams group, with only the group ID decoded.
// The coordinator does not use this type, because Parse decodes these records in full.
type OtherGroup struct {
	Group string
	// Type is "share" or "streams".
	Type       string
	key, value []byte
}

// Gone reports whether the record is a tombstone.
func (r *OtherGroup) Gone() bool { return r.value == nil }

// AppendKey implements Record.
func (r *OtherGroup) AppendKey(dst []byte) []byte { return append(dst, r.key...) }

// AppendValue implements Record.
func (r *OtherGroup) AppendValue(dst []byte) []byte {
	if r.value == nil {
		return nil
	}
	return append(dst, r.value...)
}

// ParseOther reads an OtherGroup. It returns nil for any other record type.
func ParseOther(key, value []byte) *OtherGroup {
	c := fields.Reader(key)
	var k kind
	fields.Int16(&c, &k)
	r := &OtherGroup{key: bytes.Clone(key), value: bytes.Clone(value)}
	c.Text(&r.Group)
	switch {
	case c.Err() != nil:
		return nil
	case k == kindShareGroupMetadata:
		r.Type = "share"
	case k == kindStreamsGroupMetadata:
		r.Type = "streams"
	default:
		return nil
	}
	return r
}
