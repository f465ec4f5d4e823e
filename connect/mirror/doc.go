// Package mirror copies topics and consumer group offsets from another Kafka cluster to the
// worker's cluster. Its connectors take the class names and settings of MirrorMaker 2.
//
// It never writes to the source cluster, skips lost source records without failing the task, or
// moves a group past a mirrored record that the group has not read.
//
// Read source.go first, then checkpoint.go. See docs/connectors/mirror.md.
package mirror
