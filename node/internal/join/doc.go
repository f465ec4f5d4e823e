// Package join completes the settings of a node that joins a running cluster: the quorum's
// bootstrap servers, listeners and a node ID.
//
// What it must never do: override a setting that the user has given.
//
// Read join.go first, then node_id.go. The page is docs/cluster.md.
package join
