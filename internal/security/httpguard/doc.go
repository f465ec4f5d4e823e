// Package httpguard has the defences that the web console and the schema registry share: against
// other web sites, password guessing and too many connections.
//
// It knows nothing about Kafka.
package httpguard
