// Package records is the console's record browser: pages, search, live tail, single records, export
// and produce.
//
// The server keeps nothing between requests. A search and a live tail are sequences of short
// requests for pages, so they hold no connection and stop when the browser does. The package must
// never join a group, commit an offset or create a topic.
//
// Package scan reads the records, display formats and searches them, and filter selects them by
// field. schema_decoder.go and schema_encoder.go use the schema registry. Start with list.go.
package records
