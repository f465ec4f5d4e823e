// Package overview serves the console's front page and the page of each node.
//
// Both show a snapshot of the cluster. Each session has a monitor that takes the snapshots, using
// the same checks as `odradek cluster health`. The monitor sends no requests while no page is open.
// A check that failed or was denied must never appear as healthy or as zero.
//
// Start with overview.go. See docs/guides/console.md.
package overview
