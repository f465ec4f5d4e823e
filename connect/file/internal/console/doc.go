// Package console copies lines from standard input and to standard output, as Kafka's file
// connectors do without a file. A stream cannot be read twice or taken back, so a crash of the
// process can lose input and repeat output.
package console
