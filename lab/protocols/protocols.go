package protocols

import "odradek/core/variant"

// Default is the name of the protocol that the broker implements.
const Default = "kafka-4"

// Protocol is how a run differs from Default.
type Protocol struct {
	variant.Rules
	// Settings are broker settings that come with the protocol, each as NAME=VALUE. A scenario's own
	// settings take precedence.
	Settings []string
	// NoEpochBump makes producers use the transaction requests from before KIP-890.
	NoEpochBump bool
	// Waived lists the invariants that the protocol does not claim, such as "I-StrongISR". They are
	// not reported. docs/reference/simulation-rules.md describes them.
	Waived []string
}

// Variant is a named change of the protocol.
type Variant struct {
	// Name selects the variant. It has up to 40 ASCII letters, digits, dots, hyphens and underscores,
	// and starts with a letter or a digit. Names joined by "+" apply their variants in that order,
	// after all of their bases, and each only once. If two set the same rule, the one that is applied
	// later wins.
	Name string
	// Summary is an optional line for the lists of variants.
	Summary string
	// Base, if set, names the variants to apply first, joined by "+". Each is built in, or is listed
	// before this one.
	Base string
	// Apply makes the change. The runs of all seeds share the rules that it sets.
	Apply func(*Protocol)
}

// All lists the built-in variants. The first is Default, which has no Apply.
func All() []Variant {
	return []Variant{{
		Name: Default, Summary: "the broker's own rules",
	}, {
		Name: "truncate-to-hw", Apply: truncateToHighWatermark,
		Summary: "followers truncate to their high watermark (before KIP-101)",
	}, {
		Name: "truncate-once", Apply: truncateOnce,
		Summary: "followers trust the leader's end of an epoch (before KIP-279)",
	}, {
		Name: "no-elr", Apply: noELR,
		Summary: "no ELR, and no detection of unclean restarts (before KIP-966)",
	}, {
		Name: "no-epoch-bump", Apply: noEpochBump,
		Summary: "transactions share a producer epoch (before KIP-890)",
	}, {
		Name: "no-verification", Apply: noVerification,
		Summary: "no-epoch-bump, and leaders do not verify transactions (Kafka 3.5)",
	}, {
		Name: "no-pre-vote", Apply: noPreVote,
		Summary: "voters start elections without a pre-vote (before KIP-996)",
	}, {
		Name: "majority", Apply: majority,
		Summary: "a majority commits, and the longest log is elected, as in Raft",
	}, {
		Name: "majority-any-epoch", Apply: majorityAnyEpoch,
		Summary: "majority, with the mistake of Raft's figure 8",
	}, {
		Name: "majority-ack-only", Apply: majorityAckOnly,
		Summary: "a majority commits, but any ISR member is elected",
	}}
}
