// Package units formats and parses sizes, counts, ranges, rates, durations and timestamps.
//
// Every flag and console form uses these parsers. They never guess: the error for an ambiguous
// value lists its unambiguous spellings, so callers show that error instead of their own. The
// syntax is documented in docs/start/cli.md.
package units
