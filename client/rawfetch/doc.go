// Package rawfetch builds sessionless Fetch requests and decodes their responses, for clients that
// need more control than kgo's consumer offers. The caller finds the leader, sends the request and
// decides what to retry.
//
// Options.Records decodes all of a partition's data at once. Decoded records can be a hundred
// times larger than the response, so a caller that must bound its memory uses Split and a Decoder
// to decode one batch at a time.
//
// The simulator's clients and the conformance cases do not use this package, because they check
// responses independently.
package rawfetch
