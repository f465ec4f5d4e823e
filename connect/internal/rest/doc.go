// Package rest serves Kafka Connect's REST API over control.Operations.
//
// It must never return a secret, store a masked value in place of a secret, or serve a request from
// another machine or web site without authentication.
//
// Read routes.go first, then guard.go and mask.go. See docs/guides/connect-workers.md.
package rest
