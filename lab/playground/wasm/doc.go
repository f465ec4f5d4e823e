//go:build js

// Wasm is the playground's service as a WebAssembly program. `make site` builds it, and
// ../site/static/worker.js runs it.
package main
