// Package registry implements `odradek registry`, and the --registry flags of `odradek serve` and
// `odradek cluster start`.
//
// An embedded registry has the identity of its node. The package must therefore never serve it
// without authentication on a node that restricts its clients, unless the operator asks for that.
//
// Read command.go first, then server.go and embedded.go. The state and the REST API are in
// internal/schema/registry. See also docs/guides/schemas.md.
package registry
