// Package bench implements `odradek bench`: load generators that measure the throughput and
// latency of any Kafka-compatible broker.
package bench
