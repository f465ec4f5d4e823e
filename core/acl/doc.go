// Package acl decides whether a principal may do an operation on a resource, by the rules of
// Kafka's StandardAuthorizer (KIP-801), and says which entry decided.
//
// It must never read a request, wait, or keep state: the entries are in an Index that belongs to
// the caller. The metadata image has one, and List makes one from a slice.
//
// Invariants: a decision depends on the set of entries, not on the order in which they were made.
// It searches the index a few times for each pattern that covers the resource, however many
// entries there are.
//
// Read authorizer.go first. docs/authorization.md teaches it.
package acl
