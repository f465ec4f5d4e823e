// Command oracle compares a broker's responses with Apache Kafka's. It runs the scripts of package
// jepsen/oracle over TCP, either to record Kafka's responses or to check another broker against the
// recordings.
//
// `oracle record` requires a fresh single-node Apache Kafka 4.4 with the settings printed by
// `oracle settings`. `oracle compare` requires a fresh broker with the same settings, and exits
// with status 1 if the comparison fails. Use a disposable broker: some scripts raise
// metadata.version to Kafka 4.4's, which cannot be undone and which Kafka 4.3 cannot run.
//
// The command must never start, stop or configure a broker, or depend on where one is installed.
//
// Read main.go first, then package jepsen/oracle; tcp.go is the transport.
// Package core/wire describes the wire protocol.
package main
