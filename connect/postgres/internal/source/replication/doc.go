// Package replication receives pgoutput's messages from a logical replication slot, and reports
// the confirmed position even while its caller is not receiving.
//
// It parses messages itself, because pglogrepl's parser allocates twice for each column and panics
// on truncated input.
package replication
