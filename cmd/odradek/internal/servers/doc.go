// Package servers runs the web console and the schema registry: alone, as `odradek console` and
// `odradek registry`, or embedded, with --console and --registry of `odradek serve` and
// `odradek cluster start`.
//
//	console*.go        the console, whose pages are in package console
//	registry*.go       the registry, whose state and REST API are in schema/registry
//	http_listener.go   the flags that their listeners share
//	node*.go           how an embedded server connects to the node in its process
//
// The package must never give the console a broker's own credentials or certificate, or connect it
// to an unauthenticated listener of a node whose clients authenticate. An embedded registry does
// have the identity of its node. The package must therefore never serve it without authentication
// on a node that restricts its clients, unless the operator asks for that.
//
// Read console.go or registry.go first. See docs/guides/console.md and docs/guides/schemas.md.
package servers
