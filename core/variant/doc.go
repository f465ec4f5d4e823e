// Package variant declares the decisions of the replication protocol that a simulated run may
// replace: [Rules], and what each rule knows when it decides. It has no rules. Kafka's stay at the
// call sites, and [odradek/lab/protocols] has the others and explains how to add one.
//
// A rule is a pure function of its arguments. It may be called several times for one decision, and
// by parallel runs at once, so it must not keep state, read a clock or draw random numbers. It
// decides for every partition, including those of internal topics, and so must handle any number
// of replicas. A single node without a cluster does not replicate, and applies no Commit.
//
// A run stops with an error if a rule panics, returns a value that its field does not allow, or
// returns different values for the same arguments.
//
// A real node has nil Rules, and no setting or option changes that. Later releases may add fields
// to these structs, so name the fields in a literal.
package variant
