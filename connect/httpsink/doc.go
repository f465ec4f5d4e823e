// Package httpsink sends records to an HTTP endpoint, at least once.
//
// A repeated request has the same body and idempotency key, also after a crash. For that, a batch
// must not depend on how records were fetched: the sink commits a range of offsets before it sends
// any of them, and divides the range into batches by the records alone.
//
// Read sink.go first, then client.go. See docs/connectors/http.md.
package httpsink
