// Package mirror copies topics and consumer group offsets from another Kafka cluster to the
// worker's cluster. Its connectors take the class names and settings of MirrorMaker 2.
//
// It never writes to the source cluster, and never moves a group past a mirrored record that the
// group has not read. It follows a restore from a bucket (restore.go). If either log of a partition
// loses records otherwise, that partition stops until an operator changes its offset.
//
// Read source.go first, then start.go and checkpoint.go. See docs/guides/connectors/mirror.md.
package mirror
