// Package webconsole implements `odradek console`, and the --console flags of `odradek serve` and
// `odradek cluster start`.
//
// The package must never give the console a broker's own credentials or certificate, or connect it
// to an unauthenticated listener of a node whose clients authenticate.
//
// Read command.go first, then embedded.go. See also docs/guides/console.md.
package webconsole
