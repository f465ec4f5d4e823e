// Package corruption contains the scenarios that corrupt a node's disk: bit flips, truncated or
// missing files, invalid metadata records and appends by another program.
//
// A cluster must repair the corruption from another replica. A single node must recover or report
// it, and must not lose records silently. See docs/internals/integrity.md.
package corruption
