// Package rotation knows how log rotation names and orders the generations of a file. It does no
// I/O, so its results are candidates that the caller confirms by content.
package rotation
