// Package jwks loads and refreshes the JSON Web Key Sets that verify OAUTHBEARER tokens.
//
// What it must never do: block a shard, fetch keys from another machine without TLS, or log the
// credentials in a URL.
//
// Read keys.go first. The page is docs/security.md.
package jwks
