// Package authorize applies wire.Rights to requests. A Guard stands between a request and its
// handler: it takes out what the caller may not ask, lets the handler answer the rest, takes out of
// the answer what the caller may not see, and adds the refusals in Kafka's form. Produce, Fetch and
// OffsetCommit, which have no handler, ask a Connection about each resource.
//
// It must never wait, except within the handler that it is given, nor pass a topic id that it
// could not resolve to a name: the handler may have newer metadata, and find the topic.
//
// Invariants: a handler sees nothing that was refused. A caller who may not describe a resource
// gets the same answer for its name whether it exists or not. An API without a row in the table, or
// without code here for that row, is refused.
//
// Read guard.go first. docs/authorization.md teaches it.
package authorize
