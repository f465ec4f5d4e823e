// Command headline regenerates the table and the chart at the top of
// docs/reference/measurements.md. It runs in the root of a checkout, and needs Linux, Java and the
// jars of Apache Kafka:
//
//	CLASSPATH='/opt/kafka/libs/*' make headline
//
// It runs `odradek bench` against Kafka, and stores the output of each benchmark in
// docs/reference/headline.json. The table and the chart depend only on that file, and show every
// figure that has a result, whichever broker wins.
//
// Read benchmarks.go first, then figures.go. docs/operate/benchmarks.md describes the options.
package main
