// Package connectapi holds the request and response bodies of Kafka Connect's REST API, and a
// client that works with both Odradek's and Apache Kafka's workers.
//
// It must never follow a redirect, or include a password in an error.
//
// Read bodies.go first. The page is docs/guides/connect.md.
package connectapi
