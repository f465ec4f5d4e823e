// Package hiding keeps masks and exclusions attached to the tables and columns that they have
// matched. It does no I/O.
//
// Settings have names, but a table is its OID and a column its number. The registry stores the
// names that each has had, and an entry that matches any of them applies. Where that leaves a
// doubt, the result is an error, never a visible value.
//
// Read rules.go first, then table.go, registry.go and lookup.go.
package hiding
