// Package ancestry relates a restored topic to the topics that it continues.
//
// A restore loses the records that were not uploaded, and new records reuse their offsets. The
// topic therefore gets a new ID, and the cluster remembers where each earlier ID's records end:
//
//	ID a   | 0 ... 69 | 70 ... 99 (lost)
//	ID b   | 0 ... 69 | 70 ... 119 | 120 ... 124 (lost)
//	ID c   | 0 ... 69 | 70 ... 119 | 120 ...               ancestors: a up to 70, b up to 120
//
// A program that has stored a position with a topic ID calls [Topic.Shared] to learn whether the
// position is still valid. [Topic.Origin] identifies a record across restores.
//
// Brokers send the ancestry in tagged fields of Metadata, so it needs only the Describe permission.
// Apache Kafka sends none, which reads as a cluster that was never restored.
package ancestry
