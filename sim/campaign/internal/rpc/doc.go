// Package rpc builds the Kafka requests that several simulated clients send, and classifies error
// codes as definite, retriable or indeterminate. It has no state.
//
// Every history check depends on the classification in error_codes.go. See
// docs/internals/simulation.md.
package rpc
