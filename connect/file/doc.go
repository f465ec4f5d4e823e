// Package file has a source that follows log files and a sink that appends lines to a file.
// See docs/guides/connectors/file.md.
package file
