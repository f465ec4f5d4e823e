// Package admin implements administrative operations that take several Kafka requests: cluster
// health, feature levels, reassignments, leader elections, voter changes, group descriptions and
// lag, offset reset plans and the search for hanging transactions.
//
// Functions take a franz-go client and return structs, and work with any Kafka-compatible broker.
// The package never prints and knows nothing about flags, so that every front end can share it.
package admin
