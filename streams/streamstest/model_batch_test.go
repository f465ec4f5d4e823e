package streamstest_test

// This file is the batch computation. It imports nothing of the library, and knows nothing of
// partitions, tasks, stores or stream time.

import (
	"fmt"
	"maps"
	"slices"
)

// modelRecord is a record of a stream. Values are positive, so the zero value is never a real one.
type modelRecord struct {
	key   string
	value int64 // or deleted
	time  int64
}

const (
	deleted = -1
	// absent stands for the missing side of a left or outer join.
	absent = -2
	// unknownKey is the key of a delete after a step that computes keys from values. No application
	// can write that record, so it must stop unless the delete has no effect.
	unknownKey = "(unknown)"
)

// rows is the contents of a table.
type rows map[string]int64

// flatMapValues applies f to each value, and passes each delete on. It also filters and maps.
func flatMapValues(in []modelRecord, f func(modelRecord) []int64) (out []modelRecord) {
	for _, r := range in {
		if r.value == deleted {
			out = append(out, r)
			continue
		}
		for _, value := range f(r) {
			out = append(out, modelRecord{r.key, value, r.time})
		}
	}
	return out
}

func filter(in []modelRecord, keep func(string, int64) bool) []modelRecord {
	return flatMapValues(in, func(r modelRecord) []int64 {
		return valueIf(keep(r.key, r.value), r.value)
	})
}

func valueIf(present bool, value int64) []int64 {
	if !present {
		return nil
	}
	return []int64{value}
}

func mapKeys(in []modelRecord, f func(string) string) (out []modelRecord) {
	for _, r := range in {
		if r.key != unknownKey {
			r.key = f(r.key)
		}
		out = append(out, r)
	}
	return out
}

// rekey repeats each record under each of its new keys.
func rekey(in []modelRecord, keys func(string, int64) []string) (out []modelRecord) {
	for _, r := range in {
		if r.value == deleted {
			out = append(out, modelRecord{unknownKey, deleted, r.time})
			continue
		}
		for _, key := range keys(r.key, r.value) {
			out = append(out, modelRecord{key, r.value, r.time})
		}
	}
	return out
}

func isDelete(r modelRecord) bool { return r.value == deleted }

func withoutDeletes(in []modelRecord) []modelRecord {
	return slices.DeleteFunc(slices.Clone(in), isDelete)
}

// until returns the records up to and including a time.
func until(in []modelRecord, time int64) []modelRecord {
	return slices.DeleteFunc(slices.Clone(in), func(r modelRecord) bool { return r.time > time })
}

// latest returns each key's last value.
func latest(in []modelRecord) rows {
	out := rows{}
	for _, r := range in {
		out[r.key] = r.value
	}
	maps.DeleteFunc(out, func(_ string, value int64) bool { return value == deleted })
	return out
}

// records returns the rows in the order of their keys.
func (t rows) records() (out []modelRecord) {
	for _, key := range slices.Sorted(maps.Keys(t)) {
		out = append(out, modelRecord{key: key, value: t[key]})
	}
	return out
}

// get returns a key's value, or absent.
func (t rows) get(key string) int64 {
	if value, found := t[key]; found {
		return value
	}
	return absent
}

// fold combines each key's values, starting from 0.
func fold(in []modelRecord, add func(total, value int64) int64) rows {
	out := rows{}
	for _, r := range withoutDeletes(in) {
		out[r.key] = add(out[r.key], r.value)
	}
	return out
}

// joinKind says which sides of a join may be absent.
type joinKind int

const (
	inner joinKind = iota
	left
	outer
)

func (k joinKind) String() string { return [...]string{"inner", "left", "outer"}[k] }

// lookUp joins each record with the value that find returns for it, which may be absent.
func lookUp(in []modelRecord, kind joinKind, find func(modelRecord) int64) []modelRecord {
	return flatMapValues(in, func(r modelRecord) []int64 {
		partner := find(r)
		return valueIf(partner != absent || kind != inner, combine(r.value, partner))
	})
}

// joinRows joins two tables by key.
func joinRows(l, r rows, kind joinKind) rows {
	out := latest(lookUp(l.records(), kind, func(row modelRecord) int64 { return r.get(row.key) }))
	for key, value := range r {
		if kind == outer && l.get(key) == absent {
			out[key] = combine(absent, value)
		}
	}
	return out
}

// joinWithin joins the pairs of records that have one key, and times at most reach apart.
func joinWithin(ls, rs []modelRecord, reach int64) (out []modelRecord) {
	for _, l := range withoutDeletes(ls) {
		for _, r := range withoutDeletes(rs) {
			if l.key == r.key && max(l.time-r.time, r.time-l.time) <= reach {
				out = append(out, modelRecord{l.key, combine(l.value, r.value), max(l.time, r.time)})
			}
		}
	}
	return out
}

// unmatched returns the records for which joinWithin finds no partner.
func unmatched(in, others []modelRecord, reach int64) []modelRecord {
	hasPartner := func(r modelRecord) bool {
		return len(joinWithin([]modelRecord{r}, others, reach)) > 0
	}
	return slices.DeleteFunc(withoutDeletes(in), hasPartner)
}

// window is the times from first to last, inclusive.
type window struct{ first, last int64 }

// windowing returns the windows for the sorted times of one key. Some may be empty or repeated.
type windowing func(times []int64) []window

func hopping(size, advance int64) windowing {
	return func(times []int64) (windows []window) {
		for _, time := range times {
			for start := time - time%advance; start+size > time; start -= advance {
				windows = append(windows, window{start, start + size - 1})
			}
		}
		return windows
	}
}

func sliding(size int64) windowing {
	return func(times []int64) (windows []window) {
		for _, time := range times {
			windows = append(windows, window{time - size, time}, window{time + 1, time + 1 + size})
		}
		return windows
	}
}

func sessions(gap int64) windowing {
	return func(times []int64) (windows []window) {
		for i, time := range times {
			if i == 0 || time-times[i-1] > gap {
				windows = append(windows, window{first: time})
			}
			windows[len(windows)-1].last = time
		}
		return windows
	}
}

// inWindows repeats each record for each of its windows, under the key that windowKey returns.
func inWindows(in []modelRecord, windowsOf windowing) (out []modelRecord) {
	in = withoutDeletes(in)
	times := map[string][]int64{}
	for _, r := range in {
		times[r.key] = append(times[r.key], r.time)
	}
	for _, r := range in {
		seen := map[window]bool{}
		for _, w := range windowsOf(slices.Sorted(slices.Values(times[r.key]))) {
			if !seen[w] && w.first <= r.time && r.time <= w.last {
				out = append(out, modelRecord{windowKey(r.key, w.first), r.value, r.time})
			}
			seen[w] = true
		}
	}
	return out
}

func windowKey(key string, start int64) string { return fmt.Sprint(key, "@", start) }
