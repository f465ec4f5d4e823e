// Package pipeline validates the whole configuration of a connector, and runs
// its converters, transforms and predicates. It does no I/O.
//
// Read spec.go first, then pipeline.go. See docs/reference/transforms.md.
package pipeline
