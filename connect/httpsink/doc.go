// Package httpsink sends records to an HTTP endpoint, at least once.
//
// A repeated request has the same body and idempotency key, even after a crash. Batches therefore
// must not depend on how records were fetched. Before sending the records in a range of offsets,
// the sink commits the end of the range as offset metadata. It then divides the range into batches
// based only on the records.
//
// Read sink.go first, then retry.go, client.go and restore.go. See docs/guides/connectors/http.md.
package httpsink
