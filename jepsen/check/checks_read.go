package check

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
)

// readChecks cover the contents of a single fetch response.
func readChecks() []Check {
	return []Check{
		{"fetch-contiguous", "A fetch returns consecutive offsets, starting with the batch that " +
			"contains the fetch offset.", checkFetchContiguous},
		{"committed-only", "A fetch returns no record at or above the high watermark in its response.",
			checkCommittedOnly},
		{"deleted-stays-deleted", "No fetch returns records after they were deleted.",
			checkDeletedStaysDeleted},
	}
}

func checkFetchContiguous(v *view) []finding {
	if v.rules.Compacted {
		return nil // a compacted log has legal gaps; the checks in compaction.go cover it
	}
	var all []finding
	for _, f := range v.fetches {
		if len(f.Records) == 0 {
			continue
		}
		if first := f.Records[0].Offset; first > f.Offset {
			all = append(all, found([]int{f.ID},
				"fetch %d requested offset %d, but the response starts at %d and skips %d",
				f.ID, f.Offset, first, first-f.Offset))
		} else if first < f.Offset && !v.sameBatch(f.Records[0], f.Offset) {
			all = append(all, found([]int{f.ID},
				"fetch %d requested offset %d, but the response starts at %d, in an earlier batch",
				f.ID, f.Offset, first))
		}
		for i := 1; i < len(f.Records); i++ {
			if before, at := f.Records[i-1].Offset, f.Records[i].Offset; at != before+1 {
				all = append(all, found([]int{f.ID},
					"fetch %d returned offset %d directly after %d", f.ID, at, before))
				break
			}
		}
	}
	return all
}

// sameBatch reports whether the record's batch extends to offset. It returns true for a record that
// was never produced, which another check reports.
func (v *view) sameBatch(record Record, offset kafka.Offset) bool {
	wrote, known := v.owners[record.Hash]
	if !known {
		return true
	}
	end := record.Offset - kafka.Offset(wrote.index) +
		kafka.Offset(len(v.produces[wrote.produce].Records))
	return offset < end
}

func checkCommittedOnly(v *view) []finding {
	var all []finding
	for _, f := range v.fetches {
		for _, record := range f.Records {
			if record.Offset >= f.HighWatermark {
				all = append(all, found([]int{f.ID},
					"fetch %d returned offset %d, but its high watermark is %d",
					f.ID, record.Offset, f.HighWatermark))
				break
			}
		}
	}
	return all
}

func checkDeletedStaysDeleted(v *view) []finding {
	if v.rules.StaleFetch {
		return nil
	}
	var deletes []*DeleteRecords
	for _, d := range v.deletes {
		if d.Outcome == OK {
			deletes = append(deletes, d)
		}
	}
	slices.SortFunc(deletes, func(a, b *DeleteRecords) int { return cmp.Compare(a.Return, b.Return) })
	fetches := slices.Clone(v.fetches)
	slices.SortFunc(fetches, func(a, b *Fetch) int { return cmp.Compare(a.Call, b.Call) })
	var all []finding
	// the deletion with the highest log start offset that completed before the fetch began
	var furthest *DeleteRecords
	next := 0
	for _, f := range fetches {
		for ; next < len(deletes) && deletes[next].Return < f.Call; next++ {
			if furthest == nil || deletes[next].LogStart > furthest.LogStart {
				furthest = deletes[next]
			}
		}
		if furthest != nil && len(f.Records) > 0 && f.Offset < furthest.LogStart {
			all = append(all, found([]int{furthest.ID, f.ID},
				"operation %d deleted the records before offset %d, but the later fetch %d at offset %d "+
					"returned records", furthest.ID, furthest.LogStart, f.ID, f.Offset))
		}
	}
	return all
}
