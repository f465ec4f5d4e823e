// Package offsets reads and encodes the compacted topic of source offsets.
//
// The format is Kafka Connect's, so a worker can take over a Java worker's topic. A key is the JSON
// array [connector, source partition], and a value is the offset as a JSON object, or null.
// Keys with the connector name "" are Odradek's own, and other readers skip them.
package offsets
