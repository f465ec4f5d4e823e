// Command streamsbench compares package streams with Kafka Streams on word count
// and five Nexmark queries, and measures Pebble's memory as state grows tenfold.
// It runs in a checkout, starts its own broker, and needs Linux, a JDK and the jars
// of Apache Kafka.
//
//	go run ./cmd/streamsbench --kafka-classpath 'kafka/libs/*'
//
// With --baseline-apps, it compares with an earlier version of package streams instead.
//
// It never reports a comparison whose two outputs differ.
//
// Read compare.go first. The methodology is described in docs/reference/measurements.md.
package main
