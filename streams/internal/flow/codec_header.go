package flow

import (
	"slices"

	"odradek/internal/client/gateway"
)

// Prefixed is a codec whose data begins with a schema ID, which producers can move to a header.
type Prefixed interface{ SchemaHeader(key bool) string }

// idHeaders are the names of those headers. A name is empty unless the codec is Prefixed.
type idHeaders struct {
	key, value string
	// A mirror adds these headers to data whose ID is that of another registry.
	keyOrigin, valueOrigin string
}

// originSuffix is that of serde.OriginHeader.
const originSuffix = ".origin"

func idHeadersOf(keyCodec, valueCodec any) (names idHeaders) {
	if prefixed, ok := As[Prefixed](keyCodec); ok {
		names.key = prefixed.SchemaHeader(true)
		names.keyOrigin = names.key + originSuffix
	}
	if prefixed, ok := As[Prefixed](valueCodec); ok {
		names.value = prefixed.SchemaHeader(false)
		names.valueOrigin = names.value + originSuffix
	}
	return names
}

// InlineIDs returns the record with the schema IDs of its headers in front of its key and value.
func (c Codecs[K, V]) InlineIDs(r gateway.Record) gateway.Record {
	names := idHeadersOf(c.Key, c.Value)
	r.Key, r.Value = inline(names.key, r.Headers, r.Key), inline(names.value, r.Headers, r.Value)
	r.Value = inline(names.valueOrigin, r.Headers, r.Value)
	return r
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
func (names idHeaders) strip(headers []gateway.Header) []gateway.Header {
	named := func(h gateway.Header) bool {
		switch h.Key {
		case names.key, names.value, names.keyOrigin, names.valueOrigin:
			return h.Key != ""
		}
		return false
	}
	if names == (idHeaders{}) || !slices.ContainsFunc(headers, named) {
		return headers
	}
	return slices.DeleteFunc(slices.Clone(headers), named)
}
