// Package oracle runs the request scripts of jepsen/oracle against a simulated broker without
// faults. Its tests compare the transcripts with Apache Kafka's and need no real port, process or
// disk.
//
// Neither this package nor the script client uses the broker's codecs: a Transport exchanges raw
// frames with the simulated network. Comparing responses is left to jepsen/oracle.
//
// Invariants: the same seed produces the same transcripts, and for any seed they match Kafka's
// except for the listed differences.
//
// Start with play.go, then transport.go. See docs/internals/simulation.md.
package oracle
