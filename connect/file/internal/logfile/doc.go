// Package logfile knows what log files look like: how they are compressed, encoded and rotated. It
// never writes a file.
//
//   - content_*.go read the bytes of a plain or compressed file by position, and recognize them
//     again after the file has been renamed, copied or compressed.
//   - lines_*.go split encoded text into UTF-8 lines, group lines into multi-line records, and
//     format values as lines. No state outlives a record, so a reader can resume at the end of any
//     record.
//   - rotation_*.go name and order the generations of a file. They do no I/O, so their results are
//     candidates that the caller confirms by content.
//
// Read content_reader.go first.
package logfile
