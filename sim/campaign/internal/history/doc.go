// Package history holds what clients have observed. The Recorder collects their operations for
// jepsen/check, and the Ledger tracks which topics and topic settings must or may exist.
//
// A request without a response may take effect at any later time, and both types must allow for
// that. The package sends no requests and never inspects a node.
package history
