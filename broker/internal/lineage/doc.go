// Package lineage identifies the history of a metadata log, so that two quorums with the same
// cluster ID can be told apart.
//
// A Lineage is derived from committed records alone. Nothing is added to the log, so it can also be
// computed for a log written by Apache Kafka or by any Odradek release. Package quorum compares a
// node's Lineage with those of its peers. See docs/operate/membership.md.
package lineage
