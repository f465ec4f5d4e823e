// Package lines splits encoded text into UTF-8 lines, and groups lines into multi-line records. No
// state outlives a record, so a reader can resume at the end of any record. It also formats
// values as lines.
package lines
