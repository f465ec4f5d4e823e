// Package s3 is a sink that archives topics in an S3-compatible store as JSON
// Lines or Parquet. It takes the settings of Confluent's S3 sink.
//
// Each object holds one range of offsets of one partition. The sink creates a multipart upload,
// commits the range and the upload ID as offset metadata, and only then uploads. This metadata is
// called the intent. A task that takes over and finds an intent completes or aborts that upload,
// which fences the previous task. If the object then exists, it continues after the range. A task
// never has to reproduce an object, so clocks and changes of configuration cause neither duplicates
// nor gaps.
//
// Read sink.go first, then store.go. See docs/connectors/s3.md.
package s3
