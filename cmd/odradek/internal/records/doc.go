// Package records implements the commands that write and read records:
//
//	produce*.go        `odradek produce` writes the lines of a file or of stdin as records
//	consume*.go        `odradek consume` prints records, alone or in a consumer group
//	transactions*.go   `odradek transactions` lists, describes and aborts transactions, and finds
//	                   hanging ones
//	decode.go          --decode converts the wire formats of a schema registry to JSON
//	*spellings.go      the flags of Kafka's console tools and of rpk
//
// Read produce.go or consume.go first.
package records
