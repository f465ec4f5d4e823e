// Package groupmetrics collects the members, offsets and lag of the groups that a node coordinates.
// It surveys all groups, selects those that fit the limits, copies their offsets, and requests each
// partition's end offset once. Every step yields.
//
// Invariant: a group is reported with all of its offsets or none, so that no sum is partial.
//
// Read collect.go first. See docs/operate/metrics.md.
package groupmetrics
