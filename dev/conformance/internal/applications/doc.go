// Package applications tests `odradek sim serve` with real clients. It has only tests, which need
// the absolute path of a binary in $ODRADEK_BIN; `make applications` runs them.
//
// The simulator must find and explain each bug in the Python examples, and must pass each correct
// version, a filter and a Kafka Streams aggregation. kcat, librdkafka and Kafka's Java client must
// work through its faults, with both group protocols.
//
// Missing clients are installed. Java's comes from $KAFKA_CLASSPATH, or else from .ci/kafka.
package applications
