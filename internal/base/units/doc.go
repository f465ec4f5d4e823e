// Package units formats and parses sizes, counts, rates, durations and timestamps.
package units
