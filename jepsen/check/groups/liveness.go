package groups

import (
	"odradek/core/kafka"
)

// livenessInvariants cover the progress required after all faults have healed.
func livenessInvariants() []Invariant {
	return []Invariant{
		{"GL-Converges", "Within a time limit after all faults have healed, every group converges: it " +
			"consists of exactly its live members, and each partition is assigned to one of them.",
			checkConverges},
		{"GL-UnseenZero", "Within a time limit after all faults have healed, every group has consumed " +
			"every record, skipping only deleted ones.", checkUnseenZero},
		{"GL-CoordinatorLoads", "Within a time limit after a restart, the coordinator serves every " +
			"group.", checkCoordinatorLoads},
	}
}

func checkConverges(v *view) []finding {
	var all []finding
	for _, s := range v.settlements {
		if s.Settled < 0 || s.Settled > s.Healed+s.Bound {
			all = append(all, found(nil, "the group has not converged %v after all faults healed: %s",
				s.Bound,
				s.Story))
		}
	}
	return all
}

func checkUnseenZero(v *view) []finding {
	read := map[kafka.TopicPartition]*ranges{}
	starts := map[kafka.TopicPartition]kafka.Offset{}
	for _, s := range v.settlements {
		for _, end := range s.Ends {
			starts[end.Partition] = max(starts[end.Partition], end.LogStart)
		}
	}
	var all []finding
	for _, t := range v.takes {
		if read[t.Partition] == nil {
			read[t.Partition] = new(ranges)
		}
		start, known := starts[t.Partition]
		if t.Skipped && known && t.To > start {
			all = append(all, found([]int{t.ID}, "%s: %s skipped offsets %d to %d because they were "+
				"reported as deleted, but the log start offset is %d", v.partitionName(t.Partition),
				t.Member, t.From, t.To-1, start))
		}
		read[t.Partition].add(t.From, t.To)
	}
	for _, s := range v.settlements {
		if s.Finished < 0 || s.Finished > s.Healed+s.Bound {
			all = append(all, found(nil, "the group has not consumed and committed every record %v after "+
				"all faults healed: %s", s.Bound, s.Story))
			continue
		}
		for _, end := range s.Ends {
			if read[end.Partition] == nil {
				read[end.Partition] = new(ranges)
			}
			if gap, left := read[end.Partition].gap(end.LogStart, end.End); left {
				all = append(all, found(nil, "%s: no member consumed offset %d, but the log spans offsets %d "+
					"to %d", v.partitionName(end.Partition), gap, end.LogStart, end.End))
			}
		}
	}
	return all
}

func checkCoordinatorLoads(v *view) []finding {
	var all []finding
	for _, l := range v.loads {
		if l.Served < 0 || l.Served > l.Began+l.Bound {
			all = append(all, found(nil, "%v after a restart, the coordinator still returns %v",
				l.Bound, l.Code))
		}
	}
	return all
}
