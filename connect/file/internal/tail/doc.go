// Package tail follows the files that match a pattern through rotation, truncation and
// compression.
//
// A cursor identifies its file by content, because paths and inodes are reused. It carries
// checksums of the first line and of the bytes before the position. Each scan assigns the cursors
// to the files that now hold their content, and each read verifies the checksums again. Everything
// that a scan needs is in the offsets, so rotation is handled the same way after a restart.
//
// Read source.go first, then scan.go.
package tail
