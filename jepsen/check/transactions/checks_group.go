package transactions

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// groupChecks cover offsets that are committed in transactions.
func groupChecks() []Check {
	return []Check{
		{"T-OffsetsToo", "A group's committed offset is the one from the last committed transaction.",
			checkOffsetsToo},
		{"T-ExactlyOnce", "A consume-transform-produce group has produced exactly one record, in " +
			"order, for each input record below its committed offset, and none for any other.",
			checkExactlyOnce},
	}
}

func checkOffsetsToo(v *view) []finding {
	var all []finding
	for _, p := range v.Progress {
		// Several offsets can be legal: if a transaction has an unknown outcome and sent no records to a
		// scanned partition, nothing shows whether it committed.
		legal, last := []kafka.Offset{kafka.NoOffset}, "no transaction"
		for _, t := range v.transactions {
			for _, o := range t.Offsets {
				if o.Group != p.Group || o.Partition != p.Partition {
					continue
				}
				if t.committed() {
					legal, last = []kafka.Offset{o.Offset}, t.Name
				} else if t.Outcome == check.Unknown && t.sent == 0 {
					legal = append(legal, o.Offset)
				}
			}
		}
		if !slices.Contains(legal, p.Committed) && !v.Rules.Loses {
			all = append(all, found("group "+p.Group, nil, "the group has committed offset %d of %s, but "+
				"the last commit, by %s, was %d", p.Committed, v.name(p.Partition), last, legal[0]))
		}
	}
	return all
}

func checkExactlyOnce(v *view) []finding {
	var all []finding
	for i := range v.Progress {
		p := &v.Progress[i]
		s := v.scans[p.Partition]
		if s == nil || !p.Transforms {
			continue
		}
		if diff := v.compareDerived(p, s.Records[:s.from(p.Committed)]); diff != "" {
			all = append(all, found("group "+p.Group, nil, "the group has committed offset %d of %s, but %s",
				p.Committed, v.name(p.Partition), diff))
		}
	}
	return all
}

// compareDerived compares a group's output with its input. It describes the first difference, or
// returns "".
func (v *view) compareDerived(p *Progress, read []check.Record) string {
	for i := range max(len(read), len(p.Derived)) {
		switch {
		case i >= len(read):
			return fmt.Sprintf("produced an extra record for offset %d", p.Derived[i].Offset)
		case i < len(p.Derived) && p.Derived[i] == read[i]:
			continue
		case v.Rules.Loses:
			return ""
		case i >= len(p.Derived):
			return fmt.Sprintf("produced no record for offset %d", read[i].Offset)
		}
		return fmt.Sprintf("produced a record for offset %d instead of offset %d",
			p.Derived[i].Offset, read[i].Offset)
	}
	return ""
}
