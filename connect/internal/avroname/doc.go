// Package avroname implements Debezium's modes for adjusting schema and field names to Avro's rules.
package avroname
