package check

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
)

// contentChecks cover which records are in the log, and at which offsets.
func contentChecks() []Check {
	return []Check{
		{"nothing-made-up", "Every record that is read was produced, byte for byte.",
			checkNoUnknownRecords},
		{"failure-without-effect", "A batch that was definitely rejected is never read.",
			checkFailureWithoutEffect},
		{"one-value-per-offset", "No two batches have the same offset, at any time, for " +
			"any reader.", checkOneValuePerOffset},
		{"place-as-told", "A batch is stored at the offset in its acknowledgement.",
			checkAcknowledgedOffset},
		{"no-duplicates", "An idempotent batch is in the log at most once, and any other batch at most " +
			"as often as it was sent.", checkNoDuplicates},
		{"acknowledged-kept", "Every record that was read, or acknowledged with acks=all, is in the " +
			"final log unless it was deleted.", checkKept},
		{"final-scan-whole", "The final scan returns one record for each offset in its range, and that " +
			"range reaches the last committed offset.", checkFinalScan},
	}
}

func checkNoUnknownRecords(v *view) []finding {
	var all []finding
	for _, s := range v.unknownRecords {
		all = append(all, found([]int{s.by.ID},
			"operation %d read a record at offset %d that was never produced: it is truncated, corrupt or "+
				"from another partition", s.by.ID, s.record.Offset))
	}
	return all
}

func checkFailureWithoutEffect(v *view) []finding {
	var all []finding
	for i := range v.places {
		at := &v.places[i]
		if p := v.of(at); p.Outcome == Failed {
			all = append(all, found([]int{p.ID, at.readBy},
				"produce %d was rejected, but operation %d read it at offset %d",
				p.ID, at.readBy, at.base))
		}
	}
	return all
}

func checkOneValuePerOffset(v *view) []finding {
	var all []finding
	sorted := v.sortedPlaces()
	var widest *place // the batch with the highest end offset so far
	for i := range sorted {
		at := &sorted[i]
		if widest != nil && at.base < v.end(widest) {
			all = append(all, found(slices.Concat(v.witnesses(widest), v.witnesses(at)),
				"offset %d was assigned twice: %s with %s, and %s", at.base, v.proof(widest),
				plural(len(v.of(widest).Records), "record"), v.proof(at)))
		}
		if widest == nil || v.end(at) > v.end(widest) {
			widest = at
		}
	}
	return all
}

func checkAcknowledgedOffset(v *view) []finding {
	var all []finding
	for i, p := range v.produces {
		if p.Outcome != OK || p.Acks == AcksNone || p.Base == kafka.NoOffset {
			continue
		}
		if p.Base < 0 {
			all = append(all, found([]int{p.ID},
				"produce %d was acknowledged at the invalid offset %d", p.ID, p.Base))
			continue
		}
		if !p.Idempotent() && p.Sends > 1 {
			continue // each retry may have appended another copy at a different offset
		}
		for j := v.firstPlace[i]; j >= 0; j = v.places[j].next {
			if at := &v.places[j]; at.base != p.Base && !v.mayHaveLostProducerState(at) {
				all = append(all, found([]int{p.ID, at.readBy},
					"produce %d was acknowledged at offset %d, but operation %d read it at %d",
					p.ID, p.Base, at.readBy, at.base))
			}
		}
	}
	return all
}

func checkNoDuplicates(v *view) []finding {
	var all []finding
	for i, p := range v.produces {
		allowed := max(p.Sends, 1)
		if p.Idempotent() {
			allowed = 1
		}
		if v.placeCount(i) <= allowed || p.Outcome == Failed {
			continue
		}
		places := v.placesOf(i)
		first, last := &places[0], &places[len(places)-1]
		rule := "it was sent only " + plural(allowed, "time")
		if p.Idempotent() {
			rule = "its producer is idempotent"
		}
		all = append(all, found(slices.Concat(v.witnesses(first), v.witnesses(last)),
			"produce %d is in the log %d times, at offset %d and again at %d, although %s",
			p.ID, len(places), first.base, last.base, rule))
	}
	return all
}

// checkKept verifies that the final scan contains every batch that was read or acknowledged with
// acks=all, except for deleted records.
func checkKept(v *view) []finding {
	if v.final == nil || v.rules.Compacted {
		return nil // checkLastValue in compaction.go covers compacted logs
	}
	present := v.finalPlaces()
	var all []finding
	for i := range v.places {
		at := &v.places[i]
		p := v.of(at)
		kept := max(at.base, v.final.LogStart)
		expected := int(max(v.end(at)-kept, 0))
		if p.Outcome == Failed || present[i] >= expected {
			continue
		}
		detail := "but it is missing from the final log"
		if v.end(at) > v.final.End {
			detail = fmt.Sprintf("but the final log ends at %d", v.final.End)
		} else if present[i] > 0 {
			detail = fmt.Sprintf("but the final log has only %d of its %s",
				present[i], plural(expected, "record"))
		}
		all = append(all, found(append(v.witnesses(at), v.final.ID), "%s, %s", v.proof(at), detail))
	}
	return append(all, v.lostWithoutPlace()...)
}

// finalPlaces returns, for each known batch position in v.places, how many of the batch's records
// are in the final scan.
func (v *view) finalPlaces() []int {
	counts := make([]int, len(v.places))
	for _, record := range v.final.Records {
		wrote, known := v.owners[record.Hash]
		if !known {
			continue
		}
		base := record.Offset - kafka.Offset(wrote.index)
		for i := v.firstPlace[wrote.produce]; i >= 0; i = v.places[i].next {
			if v.places[i].base == base {
				counts[i]++
			}
		}
	}
	return counts
}

// lostWithoutPlace finds batches that were acknowledged without an offset and never read. A broker
// may omit the offset when it acknowledges a retry of an old batch.
func (v *view) lostWithoutPlace() []finding {
	var all []finding
	for i, p := range v.produces {
		if p.Outcome != OK || p.Acks != AcksAll || v.firstPlace[i] >= 0 || p.Base < -1 {
			continue
		}
		if v.final.LogStart == 0 {
			all = append(all, found([]int{p.ID, v.final.ID},
				"produce %d was acknowledged, but is missing from the final log", p.ID))
			continue
		}
		v.open = append(v.open, fmt.Sprintf("produce %d was acknowledged without an offset, "+
			"and may have been among the records that were deleted", p.ID))
	}
	return all
}

func checkFinalScan(v *view) []finding {
	if v.final == nil {
		return nil
	}
	all := v.finalHoles()
	for _, mark := range v.marks() {
		if mark.end > v.final.End {
			all = append(all, found([]int{mark.by.ID, v.final.ID},
				"operation %d returned high watermark %d, but the final log ends at %d",
				mark.by.ID, mark.end, v.final.End))
		}
	}
	return all
}

// finalHoles finds offsets missing from the final scan of an uncompacted log.
func (v *view) finalHoles() (all []finding) {
	if v.rules.Compacted {
		return nil
	}
	next := v.final.LogStart
	for _, record := range v.final.Records {
		if record.Offset != next {
			all = append(all, found([]int{v.final.ID},
				"the final scan returned offset %d instead of %d", record.Offset, next))
		}
		next = record.Offset + 1
	}
	if next != v.final.End {
		all = append(all, found([]int{v.final.ID},
			"the final scan returned no records from offset %d on, but the reported end offset is %d",
			next, v.final.End))
	}
	return all
}
