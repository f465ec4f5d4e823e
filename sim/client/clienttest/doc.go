// Package clienttest provides a simulated server for client tests. It decodes requests and sends
// the responses that the test supplies.
//
// It must use kmsg, as the clients do, and never the broker's codecs.
//
// Start with serve.go. See docs/internals/simulation.md.
package clienttest
