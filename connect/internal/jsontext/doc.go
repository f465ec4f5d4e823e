// Package jsontext reads and writes JSON tokens. It writes the same bytes as Kafka's JSON
// converter, because the bytes of a key determine its partition.
package jsontext
