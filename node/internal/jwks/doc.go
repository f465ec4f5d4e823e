// Package jwks loads and refreshes the JSON Web Key Sets that verify OAUTHBEARER tokens.
//
// The package must never block a shard, fetch keys from another machine without TLS, or log the
// credentials in a URL.
//
// Read keys.go first. See also docs/operate/security.md.
package jwks
