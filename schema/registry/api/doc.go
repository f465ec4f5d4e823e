// Package api serves Confluent's REST API over package schema/registry. The auth files let
// the brokers decide who may use it, and authorize.go applies their decisions to requests.
//
// Invariants:
//   - Every failure is a JSON object with an error code and a message.
//   - With authentication, no response contains or describes a schema that its user may not read.
//
// Read routes.go first, then handler.go. See docs/reference/registry.md.
package api
