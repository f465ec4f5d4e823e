// Package graph validates and copies the processor graph that a Kafka Streams application sends as
// its topology description. Source: KIP-1331.
package graph
