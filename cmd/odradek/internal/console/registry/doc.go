// Package registry connects the console's sessions to a schema registry.
//
// Each session has its own client and cache, because ACLs give each user a different view. The
// package must never send a user's Kafka credentials to a server that has not asked for them as an
// Odradek registry.
package registry
