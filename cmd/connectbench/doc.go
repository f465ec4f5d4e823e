// Command connectbench compares `odradek connect` with Debezium and MirrorMaker 2, and measures
// its memory during a million-row transaction. It runs in a checkout, starts its own brokers and
// databases, and needs Linux, PostgreSQL, Java, and the jars of Apache Kafka and Debezium.
//
//	go run ./cmd/connectbench --kafka-classpath 'kafka/libs/*' --debezium-classpath 'debezium/*'
//
// With --baseline, it compares two versions of odradek instead, and needs SeaweedFS but no Java.
// It never reports a round whose output differs from the expected output.
//
// Read compare.go first. The methodology is described in docs/reference/measurements.md.
package main
