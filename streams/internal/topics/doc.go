// Package topics checks a topology against the topics of a cluster, and creates the missing
// internal, output and dead-letter topics. It never changes or deletes an existing topic.
package topics
