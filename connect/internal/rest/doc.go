// Package rest serves Kafka Connect's REST API over control.Operations.
//
// It must never return a secret, store the mask in place of one, or serve a request from another
// machine or web site without authentication.
//
// Read routes.go first, then guard.go and mask.go. The page is docs/connect.md.
package rest
