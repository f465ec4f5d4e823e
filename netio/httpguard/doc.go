// Package httpguard has the defences that Odradek's HTTP servers share: against other web sites,
// password guessing and too many connections.
//
// It knows nothing about Kafka.
package httpguard
