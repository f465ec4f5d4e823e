// Package internaltopic decodes the records of __consumer_offsets, __transaction_state and
// __share_group_state for display, mostly with the field names of kafka-dump-log.
//
// It uses the coordinators' own parsers, and must never import the broker. Start with record.go.
package internaltopic
