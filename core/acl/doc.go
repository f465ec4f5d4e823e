// Package acl decides whether a principal may perform an operation on a resource, following
// Kafka's StandardAuthorizer (KIP-801), and reports which ACL determined the result.
//
// It never parses requests, blocks or keeps state. The ACLs are in an Index that the caller
// owns: the metadata image provides one, and List builds one from a slice.
//
// Invariants: a decision depends on the set of ACLs, not on their creation order. Each decision
// takes a few index lookups for each pattern that matches the resource, regardless of the number of
// ACLs.
//
// Read authorizer.go first. See docs/operate/security.md.
package acl
