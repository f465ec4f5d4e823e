// Package story describes a recorded run in readable form. It decodes network messages and selects
// the events that explain a failure.
//
// Events converts a recording into a timeline, and Of selects the entries relevant to a failure.
// Messages are summarized by reflection on Kafka's field names, so a new API needs no code here.
// The subscriptions and assignments of group members are decoded.
// Steps explains each change of a partition's leader, ISR and replicas.
//
// The package is used only after a run has ended and must not affect its verdict.
//
// Start with event.go, then message.go and pick.go. See docs/internals/simulation.md.
package story
