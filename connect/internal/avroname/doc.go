// Package avroname implements Debezium's modes that adjust schema and field names to Avro's rules.
package avroname
