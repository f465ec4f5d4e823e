// Package authorize enforces the permissions in wire.Permissions. A Guard wraps a handler: it
// removes unauthorized resources from the request, filters the response, and adds Kafka's
// authorization errors. Produce, Fetch and OffsetCommit do not use a Guard: they check each
// resource with a Connection. A Control gives a shard its authorizer and audit log.
//
// A Guard blocks only in the wrapped handler. It never passes the handler a topic ID that it could
// not resolve, because the handler may have newer metadata and serve the topic without
// authorization.
//
// Invariants: a handler never sees a denied resource. A caller without Describe permission gets the
// same response for a name whether or not the resource exists. An API without a table entry or a
// check in this package is denied.
//
// A forwarded request is authorized by the active controller: first the forwarding node, then the
// client. A node's own requests, which allocate producer IDs and create internal topics, use a
// principal type that no client can authenticate as.
//
// Read guard.go first. Sources: KIP-290, KIP-430, KIP-590, KIP-801.
package authorize
