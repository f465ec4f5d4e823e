// Package franz implements package gateway with franz-go. Read gateway.go first.
//
// kgo provides connections, TLS, SASL, request routing, the producer and record decoding. Its group
// consumer is not used: it needs subscriptions in member metadata, hides the position and lag of a
// partition without new records, and decodes whole fetch responses ahead of time. The member and
// the reader send their requests through kgo instead, so kgo's consumer options have no effect, and
// readers always fetch from the leader.
//
// Restores and event-time ordering need that position and lag. The cost is that readers have
// neither fetch sessions nor truncation detection.
//
// Administration, commits and group membership are in package calls, which is simulated. This
// package is not. The contract test and "odradek jepsen streams" cover it.
package franz
