// Package store keeps connection profiles in the user's configuration directory:
//
//	odradek/profiles/NAME.properties   Kafka client properties
//	odradek/profiles/current           the name of the current profile
//
// Only the owner can read the files, and each is replaced atomically. Package connection
// interprets them. Start with store.go.
package store
