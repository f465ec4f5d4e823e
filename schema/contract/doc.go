// Package contract interprets the metadata and the rules of a schema, which Confluent calls its
// data contract. It compares and merges them as Confluent's registry does, and finds the rules that
// a client must not skip. It executes no rule.
//
// The values stay JSON, so that members which this package does not know are kept. An absent value
// is nil, and differs from an empty object.
package contract
