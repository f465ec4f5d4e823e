package wire

import (
	"encoding/binary"
	"errors"
	"math"

	"odradek/core/assert"
)

// ErrUnknownKey is returned for an unsupported API. The connection is closed, because the broker
// cannot encode a response that the client would understand.
var ErrUnknownKey = errors.New("unknown API key")

// ErrUnsupportedVersion is returned for an unsupported API version. The connection is closed,
// except for ApiVersions; see ParseRequestHeader.
var ErrUnsupportedVersion = errors.New("unsupported API version")

// lengthBytes is the size of a frame's length prefix.
const lengthBytes = 4

// frameBytesMax limits the part of a frame that is held in memory, as opposed to records sent from
// files. The length field would allow 2 GiB, but the limit is lower because the in-memory part is
// copied when the frame is sent.
const frameBytesMax = 1 << 30

// RequestHeader is the header of a request.
type RequestHeader struct {
	// Key and Version identify the API and its version.
	Key, Version int16
	// CorrelationID is chosen by the client and echoed in the response.
	CorrelationID int32
	// ClientID is the client's client.id, or nil for null. It may alias the frame.
	ClientID []byte
}

// ParseRequestHeader parses the header of a frame without its length prefix, and returns the body.
//
//	 0       2           4               8                 10
//	+-------+-----------+---------------+-----------------+----------+--------+
//	| key   | version   | correlationID | client_id length| client_id| [tags] |
//	+-------+-----------+---------------+-----------------+----------+--------+
//
// The client ID is a classic string even in flexible versions (KIP-482), so that a broker can parse
// the header of an unknown ApiVersions version.
//
// On ErrUnknownKey and ErrUnsupportedVersion, h holds the fields read so far and the caller must
// close the connection. The exception is an unknown ApiVersions version: h is complete, and the
// caller must respond with UNSUPPORTED_VERSION in version 0.
func ParseRequestHeader(frame []byte) (h RequestHeader, body []byte, err error) {
	r := reader{data: frame}
	h.Key = r.int16()
	h.Version = r.int16()
	h.CorrelationID = r.int32()
	if r.failed {
		return h, nil, ErrMalformed
	}
	api := lookup(h.Key)
	if api == nil {
		return h, nil, ErrUnknownKey
	}
	supported := api.Serves(h.Version)
	if !supported && h.Key != KeyAPIVersions {
		return h, nil, ErrUnsupportedVersion
	}
	h.ClientID = DecodeText(r.nullable(r.textLength(false)))
	if api.Flexible(h.Version) {
		r.skipTags()
	}
	if r.failed {
		return h, nil, ErrMalformed
	}
	if !supported {
		return h, nil, ErrUnsupportedVersion
	}
	return h, frame[r.at:], nil
}

// AppendResponseHeader appends the correlation ID and, in flexible versions, empty tagged fields.
// The ApiVersions header never has tagged fields (KIP-511).
func AppendResponseHeader(dst []byte, key, version int16, correlationID int32) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(correlationID))
	api := lookup(key)
	if api != nil && key != KeyAPIVersions && api.Flexible(version) {
		dst = append(dst, 0)
	}
	return dst
}

// BeginFrame appends a placeholder for a frame's length. Pass the previous len(dst) to EndFrame as
// start.
func BeginFrame(dst []byte) []byte { return append(dst, 0, 0, 0, 0) }

// EndFrame fills in the length of the frame dst[start:]. splicedBytes is the size of the records
// that belong to the frame but are sent from files. A frame that is too long to send gets length
// -1; see TooLong.
func EndFrame(dst []byte, start int, splicedBytes int64) {
	length := int64(len(dst)-start-lengthBytes) + splicedBytes
	assert.That(length >= 0, "the frame length is not negative")
	if length > math.MaxInt32 || len(dst)-start > frameBytesMax {
		length = -1
	}
	binary.BigEndian.PutUint32(dst[start:], uint32(length))
}

// TooLong reports whether EndFrame marked frame as too long to send.
func TooLong(frame []byte) bool { return len(frame) > 0 && frame[0]&0x80 != 0 }
