// Package join completes the settings of a node that joins a running cluster: the quorum's
// bootstrap servers, listeners and a node ID.
//
// The package must never override a setting that the user has given.
//
// Read join.go first, then node_id.go. See also docs/operate/cluster.md.
package join
