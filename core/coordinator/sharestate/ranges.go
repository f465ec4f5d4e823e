package sharestate

import (
	"slices"
	"sort"

	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
)

// precedence ranks the states of an offset. Where ranges overlap, the higher rank wins.
type precedence func(record.Range) int

// replayOrder ranks a range as Kafka does when it replays an update record: by delivery count, then
// by state.
func replayOrder(r record.Range) int { return int(r.DeliveryCount)<<8 + int(r.State) }

// writeOrder is like replayOrder, but ranks Available below all other states. A partition leader
// that has reloaded its state may reuse a delivery count, so its write of Acknowledged can have a
// lower count than an earlier write of Available (a release). If that release arrives late, it must
// not undo the acknowledgement.
func writeOrder(r record.Range) int {
	if r.State == record.Available {
		return replayOrder(r) - 1<<25
	}
	return replayOrder(r)
}

// normalize returns a sorted, disjoint and coalesced copy of ranges, without the invalid ones.
func normalize(ranges []record.Range, rank precedence) []record.Range {
	sorted := make([]record.Range, 0, len(ranges))
	for _, r := range ranges {
		if !r.ValidOffsets() {
			continue
		}
		if n := len(sorted); n > 0 && r.First <= sorted[n-1].Last {
			half := len(ranges) / 2
			return merge(sorted[:0], normalize(ranges[:half], rank), normalize(ranges[half:], rank), rank)
		}
		sorted = appendRange(sorted, r)
	}
	return sorted
}

// merge appends the union of two normalized lists to dst, which must be empty.
func merge(dst, a, b []record.Range, rank precedence) []record.Range {
	// Offsets below next are already in dst.
	for next := kafka.Offset(0); len(a)+len(b) > 0; {
		if len(a) == 0 || len(b) > 0 && b[0].First < a[0].First {
			a, b = b, a
		}
		r := a[0]
		r.First = max(r.First, next)
		switch {
		case len(b) == 0:
		case b[0].First > r.First:
			r.Last = min(r.Last, b[0].First-1)
		default:
			if rank(b[0]) > rank(r) {
				r.State, r.DeliveryCount = b[0].State, b[0].DeliveryCount
			}
			if b[0].Last <= r.Last {
				r.Last, b = b[0].Last, b[1:]
			}
		}
		if a[0].Last == r.Last {
			a = a[1:]
		}
		dst, next = appendRange(dst, r), r.Last+1
	}
	return dst
}

// appendRange appends r, or extends the last range if r continues it.
func appendRange(ranges []record.Range, r record.Range) []record.Range {
	if n := len(ranges); n > 0 && continues(ranges[n-1], r) {
		ranges[n-1].Last = r.Last
		return ranges
	}
	return append(ranges, r)
}

func continues(a, b record.Range) bool {
	return a.Last+1 == b.First && a.State == b.State && a.DeliveryCount == b.DeliveryCount
}

// mergeInPlace merges the normalized list changes into stored, ranking overlaps by replayOrder. It
// visits only the stored ranges that overlap or adjoin the offsets from the first change to the
// last.
func mergeInPlace(stored, changes []record.Range) []record.Range {
	if len(changes) == 0 {
		return stored
	}
	from := search(stored, changes[0].First-1)
	end := min(search(stored, changes[len(changes)-1].Last+1)+1, len(stored))
	var buffer [8]record.Range
	merged := merge(buffer[:0], stored[from:end], changes, replayOrder)
	return slices.Replace(stored, from, end, merged...)
}

// ordersDisagree reports whether replay order and write order would merge two normalized lists
// differently.
func ordersDisagree(stored, changes []record.Range) bool {
	for _, change := range changes {
		for _, r := range stored[search(stored, change.First):] {
			if r.First > change.Last {
				break
			}
			if (replayOrder(r) < replayOrder(change)) != (writeOrder(r) < writeOrder(change)) {
				return true
			}
		}
	}
	return false
}

// trim removes the offsets below start from a normalized list, in place.
func trim(ranges []record.Range, start kafka.Offset) []record.Range {
	if ranges = ranges[search(ranges, start):]; len(ranges) == 0 {
		return nil
	}
	ranges[0].First = max(ranges[0].First, start)
	return ranges
}

// search returns the index of the first range that ends at or after offset.
func search(ranges []record.Range, offset kafka.Offset) int {
	return sort.Search(len(ranges), func(i int) bool { return ranges[i].Last >= offset })
}
