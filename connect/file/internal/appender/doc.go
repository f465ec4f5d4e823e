// Package appender appends records to a file exactly once.
//
// Each append is first written, with the offsets after it, to a journal next to the file. Recovery
// completes an interrupted append and never truncates, so it cannot remove what a reader has seen
// or another program has written.
//
// The journal's offsets can be ahead of the consumer group's. They apply only while the group's
// offset metadata has the journal's token. Resetting the group's offsets clears the token, and a
// task on another machine replaces it.
package appender
