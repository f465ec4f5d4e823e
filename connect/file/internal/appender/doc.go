// Package appender appends records to a file exactly once.
//
// Each append is first written to a journal next to the file, together with the resulting offsets.
// Recovery completes an interrupted append and never truncates the file, so it cannot remove data
// that a reader has seen or another program has written.
//
// The journal's offsets can be ahead of the consumer group's. The sink stores a random token in
// both the journal and the group's offset metadata, and uses the journal's offsets only while the
// tokens match. Resetting the group's offsets clears the token, and a task on another machine
// replaces it.
//
// The journal and the metadata also describe the file after the last append. Comparing the three
// reveals which of them was restored or replaced; see resume.go. restore.go follows a restored
// topic.
package appender
