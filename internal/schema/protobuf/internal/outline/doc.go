// Package outline parses .proto source into statements without judging what they mean. It accepts
// the syntax of Square's Wire, with which Confluent's registry and Karapace read schemas, and
// prints it in one form, including the options that no compiler could interpret.
//
// Read parse.go first.
package outline
