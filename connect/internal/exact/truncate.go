package exact

import (
	"slices"

	"odradek/connect"
)

// Truncate is the header that identifies a truncate event, even after a transform has removed its
// envelope. Its value is schema.table, or empty if the topic's deleted rows are merely marked.
const Truncate = "__odradek.truncate"

// HasTruncate reports whether the headers include Truncate.
func HasTruncate(headers []connect.Header) bool {
	return slices.ContainsFunc(headers, func(h connect.Header) bool { return h.Key == Truncate })
}
