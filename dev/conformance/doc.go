// Command conformance runs real clients against a real broker and verifies that they read back the
// records that were written.
//
//	go run ./dev/conformance                            build and start a broker from this tree
//	go run ./dev/conformance -bootstrap 127.0.0.1:9092  use a running broker
//	go run ./dev/conformance -serve 'COMMAND {port}'    start another broker, such as Kafka
//	go run ./dev/conformance -run 'kcat.*zstd'          select cases
//	go run ./dev/conformance -kafka                     only the cases that need Kafka's jars
//	go run ./dev/conformance -long exactly-once         Connect and Streams under kill -9
//	go run ./dev/conformance -long migration            replace Kafka nodes; see package migration
//
// The clients are kcat (librdkafka), kafka-python, franz-go and the odradek CLI. kcat and
// kafka-python are installed with apt-get if missing. Kafka's Java tools require java and
// -kafka-classpath or $KAFKA_CLASSPATH, with the jars of Kafka 4.4 or 4.3; .ci/kafka fetches them
// and prints their class path. Unavailable clients are skipped and listed at the end. With -kafka,
// a skipped case fails the run.
//
// The command must never report a case as passed without running it, or modify broker data outside
// its own topics, which have the prefix conformance-.
//
// # Packages
//
//	internal/cases    the cases and the long checks; its documentation lists their families
//	internal/suite    runs cases and reports their results
//	internal/server   starts brokers and a KDC
//	internal/clients  drives the client libraries
//	internal/tools    installs and runs external programs, such as Kafka's tools
//
// Read main.go first, then internal/suite and internal/cases.
package main
