// Package model is an in-memory reference model of Kafka, written for clarity rather than speed. It
// follows one client's requests and determines the correct responses: errors, offsets, record
// bytes, epochs, configs and limits.
//
// A Kafka value is one possible cluster state, as observable by that client. Respond returns the
// response that Apache Kafka 4.4 would send in that state and applies the request. Where Kafka is
// nondeterministic (random IDs, timestamps, fetch sizes), the model accepts any valid observed
// value.
//
// A request without a response may have been applied, may never be, or may be applied later. Such a
// request is called late. Background events, such as timeouts and retention, also happen at unknown
// times. A Checker therefore tracks all possible states. Each response eliminates the states
// inconsistent with it; if none remain, the Checker reports the mismatch.
//
// The model requires exclusive access: the client's topics, groups and transactional IDs have a
// unique prefix, and other resources are not checked. jepsen/check verifies ordering across
// clients.
//
// The model must never use broker code, except for the basic types (core/kafka) and the config
// table (core/metadata/config). It is tested against Apache Kafka's recorded responses to the
// jepsen/oracle scripts.
//
// Read kafka.go first, then topics.go and checker.go. sim/model/generate generates the requests.
// See also docs/internals/simulation.md.
package model
