// Package objectformat encodes the objects of the S3 sink.
//
// Records are buffered as plain bytes, and compressed only when their object is
// complete. Memory use therefore follows the buffered bytes, not the number of
// partitions and columns.
package objectformat
