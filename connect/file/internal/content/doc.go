// Package content reads the bytes of a plain or compressed file by position, and recognizes them
// again after the file has been renamed, copied or compressed. It never writes.
package content
