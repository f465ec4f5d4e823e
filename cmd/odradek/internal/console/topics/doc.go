// Package topics serves the topic list and the pages that create, configure, repartition and delete
// a topic. Package records shows its content.
//
// A list needs one Metadata request; offsets and sizes are read only for the visible rows. A change
// that can delete records needs a confirmation, which is bound to the topic's ID.
//
// Start with topics.go. See docs/guides/console.md.
package topics
