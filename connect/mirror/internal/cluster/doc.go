// Package cluster inspects the topics and logs of a Kafka cluster. Its operations on several topics
// or partitions return an error for each, so that one that is offline or unauthorized does not
// affect the others.
//
// Read log.go first.
package cluster
