// Package spellings accepts the command and flag names that users of Kafka's tools and rpk type.
//
// A spelling is accepted only where it has the same meaning, and never replaces a name that a
// command defines itself. Other known spellings fail with the equivalent. KeepConnection adds the
// connection flags, however they were spelled, to suggested commands. kafka_tool*.go translate
// whole command lines of Kafka's shell tools.
//
// Start with table.go.
package spellings
