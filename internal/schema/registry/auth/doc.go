// Package auth lets the brokers decide who may use the schema registry. It presents a request's
// credentials to a broker, and asks that broker which operations they permit on a topic. It never
// evaluates an ACL itself.
//
// Subjects follow the ACLs of topics, because Apache Kafka's nodes could not read the ACLs of a new
// resource type.
//
// Invariants:
//   - A broker's decision is used for at most Lifetime.
//   - An outage is never reported as a rejection or a denial.
//   - Only a salted hash identifies cached credentials. No password or token is logged.
//
// Read authenticator.go first, then permissions.go. See docs/guides/schemas.md.
package auth
