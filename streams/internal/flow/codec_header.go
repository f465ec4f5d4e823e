package flow

import (
	"slices"

	"odradek/client/gateway"
	"odradek/schema"
)

// Prefixed is a codec whose data begins with a schema ID, which producers can move to a header.
type Prefixed interface{ SchemaHeader(key bool) string }

// idHeaders are the names of those headers. A name is empty unless the codec is Prefixed.
type idHeaders struct {
	key, value string
	// A mirror adds these headers to data whose ID is that of another registry.
	keyOrigin, valueOrigin string
}

func idHeadersOf(keyCodec, valueCodec any) (names idHeaders) {
	if prefixed, ok := As[Prefixed](keyCodec); ok {
		names.key = prefixed.SchemaHeader(true)
		names.keyOrigin = names.key + schema.OriginSuffix
	}
	if prefixed, ok := As[Prefixed](valueCodec); ok {
		names.value = prefixed.SchemaHeader(false)
		names.valueOrigin = names.value + schema.OriginSuffix
	}
	return names
}

// InlineIDs returns the record with the schema IDs of its headers in front of its key and value.
func (c Codecs[K, V]) InlineIDs(r gateway.Record) gateway.Record {
	names := idHeadersOf(c.Key, c.Value)
	r.Key, r.Value = inline(names.key, r.Headers, r.Key), inline(names.value, r.Headers, r.Value)
	r.Value = inlineOrigin(names.valueOrigin, r.Headers, r.Value)
	return r
}

// CheckRecord is CheckKey for a result of InlineIDs, whose key can have another registry's ID.
func (c Codecs[K, V]) CheckRecord(r gateway.Record) error {
	if len(r.Headers) > 0 {
		r.Key = inlineOrigin(idHeadersOf(c.Key, nil).keyOrigin, r.Headers, r.Key)
	}
	return c.CheckKey(r.Key)
}

// inlineOrigin is inline for an origin header, unless that describes other data. A codec cannot
// check this, because a Wrapper passes it only a part of the data.
func inlineOrigin(name string, headers []gateway.Header, data []byte) []byte {
	inlined := inline(name, headers, data)
	if !schema.OriginDescribes(inlined[:len(inlined)-len(data)], data, nil) {
		return data
	}
	return inlined
}

// inline prepends the last header with the name to data, unless that is null.
func inline(name string, headers []gateway.Header, data []byte) []byte {
	for i := len(headers) - 1; i >= 0 && name != "" && data != nil; i-- {
		if h := headers[i]; h.Key == name {
			return append(append([]byte{}, h.Value...), data...)
		}
	}
	return data
}

// strip returns the headers without the named ones. Consumers prefer such a header to a prefix, so
// it must not outlive the bytes that it describes.
func (names *idHeaders) strip(headers []gateway.Header) []gateway.Header {
	if len(headers) == 0 || (names.key == "" && names.value == "") {
		return headers
	}
	named := func(h gateway.Header) bool {
		switch h.Key {
		case names.key, names.value, names.keyOrigin, names.valueOrigin:
			return h.Key != ""
		}
		return false
	}
	if !slices.ContainsFunc(headers, named) {
		return headers
	}
	return slices.DeleteFunc(slices.Clone(headers), named)
}
