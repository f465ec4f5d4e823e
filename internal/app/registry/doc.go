// Package registry is the HTTP server of the schema registry. Package api has the routes, package
// auth the authentication, and internal/registry the state.
//
// It must never import the broker, or serve other machines without authentication unless the
// operator has asked for that.
//
// Read server.go first. See docs/schemas.md.
package registry
