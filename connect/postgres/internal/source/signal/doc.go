// Package signal parses Debezium's signals, and reads them and the requests of the command
// `odradek connect snapshot` from Kafka topics.
//
// Read signal.go first.
package signal
