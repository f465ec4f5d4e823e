// Package state defines where a streams application keeps the local copy of its
// stores, and provides the default backend, [Memory]. Package pebblestore
// provides a backend for state that exceeds memory.
//
// The changelog topic is the durable copy of a store. A backend receives only
// committed changes, each batch together with the changelog position that it
// reaches. It may therefore lose its latest batches in a crash, but must never
// keep part of a batch, or a batch without all earlier ones. The application
// replays the changelog from the checkpoint that survives.
//
// Read backend.go first.
package state
