// Package authorize enforces the permissions in wire.Rights. A Guard wraps a handler: it removes
// unauthorized resources from the request, filters the response, and adds Kafka's authorization
// errors. Produce, Fetch and OffsetCommit have no such handler and check each resource with a
// Connection.
//
// It never waits, except in the wrapped handler. It never passes on a topic ID that it could not
// resolve, because the handler may have newer metadata and find the topic.
//
// Invariants: a handler never sees a denied resource. A caller without Describe permission gets the
// same response for a name whether or not the resource exists. An API without a table entry or a
// check in this package is denied.
//
// Read guard.go first, and see docs/authorization.md.
package authorize
