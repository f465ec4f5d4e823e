// Package records is the console's record browser: pages, search, live tail, single records, export
// and produce.
//
// The server keeps nothing between requests. A search and a live tail are sequences of short
// requests for pages, so they hold no connection and stop when the browser does. The package must
// never join a group, commit an offset or create a topic.
//
// scan_*.go read the records, display_*.go format and search them, filter_*.go select them by
// field, and schema_*.go use the schema registry. Start with list.go.
package records
