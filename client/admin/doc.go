// Package admin implements the administrative operations of the CLI and the console: cluster
// health, quorum outages, feature levels, reassignments, leader elections, voter changes, group
// descriptions and lag, offsets and their resets, transactions, configs, users, ACLs and quotas.
//
// Functions take a franz-go client or its options and return structs, and work with any
// Kafka-compatible broker. The package never prints and knows nothing about flags, so that every
// front end can share it.
package admin
