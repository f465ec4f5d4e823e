// Package rawload produces records over raw connections, for the packages bench and clusterbench.
// It costs the client less CPU than a client library, and does not retry or follow a leader change.
package rawload
