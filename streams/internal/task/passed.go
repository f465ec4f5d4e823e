package task

import (
	"encoding/binary"
	"slices"

	"odradek/client/gateway"
)

// passedHeader is the last header of a record that has passed filters before a relay topic, apart
// from the label. Its value is their number, as a varint.
const passedHeader = "__streams.passed"

// AddPassed returns the headers for a record that has passed the given number of filters.
func AddPassed(headers []gateway.Header, filters int) []gateway.Header {
	if filters == 0 {
		return headers
	}
	value := binary.AppendVarint(nil, int64(filters))
	return append(slices.Clip(headers), gateway.Header{Key: passedHeader, Value: value})
}

// CutPassed is the inverse of AddPassed.
func CutPassed(headers []gateway.Header) (rest []gateway.Header, filters int) {
	last := len(headers) - 1
	if last < 0 || headers[last].Key != passedHeader {
		return headers, 0
	}
	count, _ := binary.Varint(headers[last].Value)
	return headers[:last:last], int(max(count, 0))
}
