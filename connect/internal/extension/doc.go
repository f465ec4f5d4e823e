// Package extension has what the worker and the built-in connectors share beyond the public API of
// package connect:
//
//   - evidence.go lets a sink store the worker's state together with the offsets in its target.
//   - restored.go has the rules for a sink's partition after a restore.
//   - verbatim.go lets a source hand keys and values to the worker as bytes.
package extension
