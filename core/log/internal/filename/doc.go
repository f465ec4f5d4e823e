// Package filename formats and parses the names of the files and directories in a log directory.
// They are Apache Kafka's names; package log shows the layout. It does no I/O.
package filename
