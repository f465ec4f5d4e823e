// Package nodefile reads, replaces and verifies the small files that hold a node's own state, such
// as meta.properties and quorum-state.
//
// A File keeps the contents that it last wrote, so the scrub can restore it from memory. It never
// interprets the contents. See docs/internals/integrity.md.
package nodefile
