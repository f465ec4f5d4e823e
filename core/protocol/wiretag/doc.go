// Package wiretag is the table of the private tagged fields (KIP-482) that Odradek adds to Kafka's
// messages. Apache Kafka ignores unknown tags, so every reader must handle an absent field.
//
// A number must be unique within one structure of a message. It is part of the inter-node protocol,
// and must never change or be reused. Private tags start at 10,000, far above Kafka's own.
package wiretag
