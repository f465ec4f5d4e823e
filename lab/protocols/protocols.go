package protocols

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/metadata/config"
	"odradek/core/variant"
)

// Default is the name of the protocol that the broker implements.
const Default = "kafka-4"

// Protocol is how a run differs from Default.
type Protocol struct {
	// Name is as the scenario gives it.
	Name string
	variant.Rules
	// Settings precede the scenario's own broker settings.
	Settings []config.Entry
	// NoEpochBump makes producers use the transaction requests from before KIP-890.
	NoEpochBump bool
	// Waived lists the invariants that the protocol does not claim. They are not reported.
	Waived []string
}

// Has reports whether a protocol, which is nil for Default, includes the variant with this name.
func (p *Protocol) Has(name string) bool {
	if p == nil {
		return name == Default
	}
	return slices.Contains(strings.Split(p.Name, "+"), name)
}

// Variant is a named change of the protocol.
type Variant struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
	apply   func(*Protocol)
}

// All lists the variants.
func All() []Variant {
	return []Variant{
		{Default, "the broker's own rules", nil},
		{"truncate-to-hw", "followers truncate to their high watermark (before KIP-101)",
			truncateToHighWatermark},
		{"truncate-once", "followers trust the leader's end of an epoch (before KIP-279)", truncateOnce},
		{"no-elr", "no ELR, and no detection of unclean restarts (before KIP-966)", noELR},
		{"no-epoch-bump", "transactions share a producer epoch (before KIP-890)", noEpochBump},
		{"no-verification", "no-epoch-bump, and leaders do not verify transactions (Kafka 3.5)",
			noVerification},
		{"no-pre-vote", "voters start elections without a pre-vote (before KIP-996)", noPreVote},
		{"majority", "a majority commits, and the longest log is elected, as in Raft", majority},
		{"majority-any-epoch", "majority, with the mistake of Raft's figure 8", majorityAnyEpoch},
		{"majority-ack-only", "a majority commits, but any ISR member is elected", majorityAckOnly},
	}
}

// Find returns the protocol with the given variants, whose names are joined by "+". It returns nil
// for Default.
func Find(names string) (*Protocol, error) {
	if names == Default {
		return nil, nil
	}
	all := All()
	p := &Protocol{Name: names}
	for name := range strings.SplitSeq(names, "+") {
		i := slices.IndexFunc(all, func(v Variant) bool { return v.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown variant %.40q; the variants are:%s", name, describe(all))
		}
		if name == Default {
			return nil, fmt.Errorf("%s cannot be combined with a variant; remove it", Default)
		}
		all[i].apply(p)
	}
	return p, nil
}

func describe(all []Variant) string {
	var text strings.Builder
	for _, v := range all {
		fmt.Fprintf(&text, "\n  %-19s %s", v.Name, v.Summary)
	}
	return text.String()
}
