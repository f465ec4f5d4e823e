// Command connectbench compares `odradek connect` with Debezium and MirrorMaker 2, and measures
// its memory during a million-row transaction. It runs in a checkout, starts its own brokers and
// databases, and needs Linux, PostgreSQL, Java, and the jars of Apache Kafka and Debezium.
//
//	go run ./dev/bench/connectbench --kafka-classpath 'kafka/libs/*' \
//		--debezium-classpath 'debezium/*'
//
// With --baseline, it compares two versions of odradek instead, and needs SeaweedFS but no Java.
// It never reports a round whose output differs from the expected output.
//
// Read compare.go first.
//
// # Method
//
// Each worker is new and distributed, with one task and its own identical source. Odradek is
// untuned, and Java polls 2,048 records without Debezium's context headers. A worker is paused
// while a backlog builds, and then runs until a read_committed consumer has all of it. The figures
// are the records per CPU second and the peak memory of the worker alone. The snapshot workload
// includes the connector's startup. With --baseline, a ratio is the median of alternating rounds,
// which can differ by 30%.
package main
