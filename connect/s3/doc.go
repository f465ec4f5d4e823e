// Package s3 is a sink that archives topics in an S3-compatible store as JSON
// Lines or Parquet. It takes the settings of Confluent's S3 sink.
//
// Each object holds one range of offsets of one partition. The sink creates a
// multipart upload, commits the range and the upload ID as offset metadata, and
// only then uploads. A successor that finds this intent completes or aborts the
// upload, which fences its predecessor, and continues after the range if the
// object exists. It never has to reproduce an object, so clocks and changes of
// configuration cause neither duplicates nor gaps.
//
// Read sink.go first, then store.go. See docs/connectors/s3.md.
package s3
