// Package wire implements the Kafka wire protocol: request and response headers, the table of
// supported API versions, and the codecs.
//
// Produce and Fetch have dedicated, allocation-free codecs: a parsed request aliases its frame,
// and record batches are never copied into a response. OffsetCommit has a dedicated decoder
// that fills a reused kmsg struct. All other APIs are decoded by kmsg, after a bounds check
// that rejects malicious input.
//
// The package performs no I/O, keeps no state outside the caller's structs, never panics on
// client input, and does not interpret requests.
//
// # Invariants
//
//   - Every length and count is checked against the remaining bytes before any allocation or
//     loop, and the number of entries per request is limited (RequestEntriesMax,
//     KmsgElementsMax, UnknownTagsMax).
//   - Lookup reports only versions that both these codecs and kmsg support, so tests can use
//     kmsg as an independent implementation.
//   - Names, client IDs and batches in a parsed request are valid until the frame is released.
//
// # Frame format
//
//	request  := length:int32 key:int16 version:int16 correlation:int32
//	            client_id:nullable_string [tags]                   body
//	response := length:int32 correlation:int32 [tags]              body
//
// The bracketed tagged fields are present in flexible versions (KIP-482). The ApiVersions
// response header never has them, because a client sends ApiVersions before it knows which
// versions the broker supports (KIP-511).
//
// Read versions.go first, then header.go and produce_request.go. See
// docs/internals/architecture.md.
package wire
