// Package recordjson defines the JSON form of a record, which the CLI prints and imports, and the
// web console exports.
//
// The files named internal decode the records of __consumer_offsets, __transaction_state and
// __share_group_state for display, mostly with the field names of kafka-dump-log. They use the
// coordinators' own parsers. The package must never import the broker.
//
// Read record.go first.
package recordjson
