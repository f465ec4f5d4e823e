// Package serde encodes and decodes records in Confluent's wire formats, with the schemas of a
// registry:
//
//	prefix:  value  = 0x00, ID (4 bytes, big-endian), [indexes], payload
//	header:  header = 0x01, GUID (16 bytes), [indexes];  value = payload
//
// Either magic byte is accepted in both places. Only Protobuf has indexes: a count and the position
// of the message at each level, as zigzag varints. A count of 0 selects the first message.
//
// Lookups are cached, and repeated once a minute, so that a long-running process notices a new
// latest version or a replaced registry. During an outage the cached results stay in use.
//
// Read serde.go first.
package serde
