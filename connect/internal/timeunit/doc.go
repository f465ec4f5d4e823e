// Package timeunit defines what the integers of Kafka's and Debezium's time types count, so that
// converters, transforms and sinks agree on their meaning.
package timeunit
