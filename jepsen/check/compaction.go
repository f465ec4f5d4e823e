package check

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"
)

// compactionChecks replace the checks for missing records in a compacted log. Compaction keeps the
// newest record of each key, so a missing record is not lost if its key has a newer one:
//
//	offsets    0   1   2   3   4   5   6   7   8   9      high watermark 8
//	written    a   b   a   c   b   a   c   a | a   d
//	read           b       c       a           a          1 and 3 are stale: legal
//	                                                      4 is gone: C-LastValue
//	                                                      7 is gone, and only 8 is
//	                                                      newer: C-NotAboveHW
//
// A record with an unknown outcome that was never read may have been in the log for a while, so it
// also counts as a newer record of its key.
//
// Package core/log asserts the properties that clients cannot observe: the cleaner leaves the
// active segment alone (C-ActiveUntouched), and a pass ends below the high watermark that it was
// given (C-NotAboveHW again).
func compactionChecks() []Check {
	return []Check{
		{"C-SubsetOrder", "A compacted log contains a subset of the produced records, in order and at " +
			"their original offsets.", checkSubsetOrder},
		{"C-LastValue", "Compaction removes a record only if its key has a newer one, and a deleted " +
			"key does not reappear.", checkLastValue},
		{"C-NotAboveHW", "Compaction never removes a record in favor of an uncommitted one.",
			checkNotAboveHighWatermark},
		{"C-TombstoneGrace", "A tombstone that is its key's latest record is retained for " +
			"delete.retention.ms.", checkTombstoneGrace},
		{"C-KeepLastSeq", "Compaction retains the last batch of each idempotent producer, and the " +
			"log's last batch ends at the log end offset.", checkKeepLastSeq},
		{"C-ControlKept", "A transaction marker is retained as long as any batch of its transaction is.",
			checkControlKept},
		{"C-CrashAtomic", "Between two scans of a compacted log, even across a crash, every key keeps " +
			"its record or gets a newer one.", checkCrashAtomic},
	}
}

// Batch describes a possibly empty batch that a scan found.
type Batch struct {
	Base, Last kafka.Offset
	ProducerID kafka.ProducerID
	// Control is set for a transaction marker, and Transactional for any batch of a transaction.
	Control, Transactional bool
}

// version is one record of a key.
type version struct {
	offset    kafka.Offset
	tombstone bool
}

// keys indexes the records of a compacted partition by key.
type keys struct {
	// versions holds each key's records, sorted by offset.
	versions map[Hash][]version
	// unseen covers the batches that may have been in the log although no client read them. It maps a
	// key to the call event of the first such batch that contains the key.
	unseen map[Hash]Event
	places []place
}

// keyed returns the key index, which it builds on first use.
func (v *view) keyed() *keys {
	if v.keyIndex != nil {
		return v.keyIndex
	}
	k := &keys{versions: map[Hash][]version{}, unseen: map[Hash]Event{}, places: v.sortedPlaces()}
	for i := range k.places {
		at := &k.places[i]
		p := v.of(at)
		for j, key := range p.Keys {
			k.versions[key] = append(k.versions[key],
				version{at.base + kafka.Offset(j), p.Tombstones[j]})
		}
	}
	for _, all := range k.versions {
		order.Sort(all, func(a, b version) int { return cmp.Compare(a.offset, b.offset) })
	}
	for i, p := range v.produces {
		if v.unseen(i) == 0 {
			continue
		}
		for _, key := range p.Keys {
			if first, known := k.unseen[key]; !known || p.Call < first {
				k.unseen[key] = p.Call
			}
		}
	}
	v.keyIndex = k
	return k
}

// missing classifies a record that a read did not find, by whether its key has a newer record.
type missing uint8

const (
	// superseded means that a newer record exists or may have existed.
	superseded missing = iota
	// supersededByUncommitted means that all newer records are uncommitted.
	supersededByUncommitted
	// newest means that there is no newer record.
	newest
)

// newer classifies a key's missing record at offset, by looking for a newer record of that key. A
// newer record is committed if its offset is below bound. A batch that was never read also counts
// as a newer record if it was sent before the event `by`.
func (k *keys) newer(key Hash, offset, bound kafka.Offset, by Event) missing {
	all := k.versions[key]
	i, _ := slices.BinarySearchFunc(all, offset+1,
		func(one version, o kafka.Offset) int { return cmp.Compare(one.offset, o) })
	doubt, doubtful := k.unseen[key]
	switch {
	case i < len(all) && all[i].offset < bound, doubtful && doubt < by:
		return superseded
	case i < len(all):
		return supersededByUncommitted
	}
	return newest
}

// rangeRead is a fetch or scan of a compacted log. It covered the offsets [from, to).
type rangeRead struct {
	by       Operation
	kind     string
	from, to kafka.Offset
	records  []Record
	// bound is the high watermark in the response, or math.MaxInt64 if the response may be stale.
	bound kafka.Offset
}

// rangeReads returns all scans and non-empty fetches.
func (v *view) rangeReads() []rangeRead {
	var all []rangeRead
	for _, f := range v.fetches {
		bound := f.HighWatermark
		if v.rules.StaleFetch {
			// A lagging replica may have copied a log that its leader had already compacted, so the newer
			// record may lie above the high watermark in this response.
			bound = math.MaxInt64
		}
		if n := len(f.Records); n > 0 {
			all = append(all, rangeRead{f.Operation, "fetch", max(f.Offset, f.LogStart),
				f.Records[n-1].Offset + 1, f.Records, bound})
		}
	}
	for _, s := range v.scans {
		all = append(all, rangeRead{s.Operation, "scan", s.LogStart, s.End, s.Records, s.End})
	}
	return all
}

// miss is a record that a read did not find.
type miss struct {
	key       Hash
	offset    kafka.Offset
	tombstone bool
	proof     string
	verdict   missing
	batch     *Produce
}

// misses returns the records that were written in the offset range of a read, but that the read did
// not return.
func (v *view) misses(l *rangeRead) []miss {
	k := v.keyed()
	present := make(map[kafka.Offset]bool, len(l.records))
	for _, r := range l.records {
		present[r.Offset] = true
	}
	var all []miss
	first, _ := slices.BinarySearchFunc(k.places, l.from,
		func(p place, from kafka.Offset) int { return cmp.Compare(v.end(&p), from+1) })
	for i := first; i < len(k.places) && k.places[i].base < l.to; i++ {
		at := &k.places[i]
		p := v.of(at)
		for j, key := range p.Keys {
			offset := at.base + kafka.Offset(j)
			if offset < l.from || offset >= l.to || present[offset] {
				continue
			}
			all = append(all, miss{key, offset, p.Tombstones[j], v.proof(at),
				k.newer(key, offset, l.bound, l.by.Return), p})
		}
	}
	return all
}

// eachMiss reports, for each read, the first missing record for which the callback returns a
// message.
func (v *view) eachMiss(describe func(l *rangeRead, m *miss) string) []finding {
	if !v.rules.Compacted {
		return nil
	}
	var all []finding
	reads := v.rangeReads()
	for i := range reads {
		missed := v.misses(&reads[i])
		for j := range missed {
			if sentence := describe(&reads[i], &missed[j]); sentence != "" {
				all = append(all, found([]int{reads[i].by.ID},
					"%s %d did not find offset %d (%s), %s", reads[i].kind, reads[i].by.ID,
					missed[j].offset, missed[j].proof, sentence))
				break
			}
		}
	}
	return all
}

func checkLastValue(v *view) []finding {
	all := v.eachMiss(func(_ *rangeRead, m *miss) string {
		if m.verdict == newest && !m.tombstone {
			return "and no newer record of its key is known"
		}
		return ""
	})
	if !v.rules.Compacted {
		return all
	}
	k := v.keyed()
	for _, s := range v.scans {
		all = append(all, v.resurrected(k, s)...)
	}
	return all
}

// resurrected finds deleted keys that have reappeared: the scan still has a record of the key, but
// no longer has the later tombstone.
func (v *view) resurrected(k *keys, s *Scan) (all []finding) {
	present := make(map[kafka.Offset]bool, len(s.Records))
	for _, r := range s.Records {
		present[r.Offset] = true
	}
	for _, r := range s.Records {
		wrote, known := v.owners[r.Hash]
		if !known || int(wrote.index) >= len(v.produces[wrote.produce].Keys) {
			continue
		}
		versions := k.versions[v.produces[wrote.produce].Keys[wrote.index]]
		last := len(versions) - 1
		for last >= 0 && versions[last].offset >= s.End {
			last--
		}
		if last >= 0 && versions[last].tombstone && versions[last].offset > r.Offset &&
			!present[versions[last].offset] {
			all = append(all, found([]int{s.ID}, "scan %d found offset %d, but the tombstone that deleted "+
				"its key at offset %d has been removed", s.ID, r.Offset, versions[last].offset))
		}
	}
	return all
}

// mayHaveExpired reports whether a missing record is a tombstone whose retention can have ended.
func (v *view) mayHaveExpired(l *rangeRead, m *miss) bool {
	if !m.tombstone {
		return false
	}
	if mayExpire := v.history.TombstoneMayExpire; mayExpire != nil {
		return mayExpire(m.batch, l.by.Return)
	}
	return !v.rules.TombstonesStay
}

func checkNotAboveHighWatermark(v *view) []finding {
	return v.eachMiss(func(l *rangeRead, m *miss) string {
		if m.verdict == supersededByUncommitted && !v.mayHaveExpired(l, m) {
			return fmt.Sprintf("and the newer records of its key are at the high watermark %d or "+
				"above", l.bound)
		}
		return ""
	})
}

func checkTombstoneGrace(v *view) []finding {
	return v.eachMiss(func(l *rangeRead, m *miss) string {
		if m.verdict == newest && m.tombstone && !v.mayHaveExpired(l, m) {
			return "a tombstone that is its key's latest record and must be retained"
		}
		return ""
	})
}

func checkSubsetOrder(v *view) []finding {
	if !v.rules.Compacted {
		return nil
	}
	var all []finding
	for _, l := range v.rangeReads() {
		for i := 1; i < len(l.records); i++ {
			if before, at := l.records[i-1].Offset, l.records[i].Offset; at <= before {
				all = append(all, found([]int{l.by.ID}, "%s %d returned offset %d directly after %d",
					l.kind, l.by.ID, at, before))
				break
			}
		}
		for _, r := range l.records {
			if r.Offset >= l.to {
				all = append(all, found([]int{l.by.ID}, "%s %d returned offset %d, beyond the end offset %d",
					l.kind, l.by.ID, r.Offset, l.to))
				break
			}
		}
	}
	return all
}

func checkKeepLastSeq(v *view) []finding {
	s := v.final
	if !v.rules.Compacted || s == nil || s.Batches == nil {
		return nil
	}
	var all []finding
	last := map[kafka.ProducerID]*place{}
	var order []kafka.ProducerID
	places := v.keyed().places
	for i := range places {
		at := &places[i]
		if p := v.of(at); p.Idempotent() && at.base >= s.LogStart {
			if last[p.ProducerID] == nil {
				order = append(order, p.ProducerID)
			}
			last[p.ProducerID] = at
		}
	}
	for _, id := range order {
		at := last[id]
		isKept := slices.ContainsFunc(s.Batches, func(b Batch) bool {
			return b.ProducerID == id && b.Base >= at.base
		})
		mayExpire := v.history.ProducerMayExpire
		if !isKept && (mayExpire == nil || !mayExpire(v.of(at), s.Return)) {
			all = append(all, found([]int{v.of(at).ID, s.ID}, "%s and is the last batch of producer %d, "+
				"but scan %d found no batch there, not even an empty one", v.proof(at), id, s.ID))
		}
	}
	if n := len(s.Batches); s.End > s.LogStart && (n == 0 || s.Batches[n-1].Last+1 != s.End) {
		all = append(all, found([]int{s.ID},
			"scan %d: no batch ends at the log end offset %d", s.ID, s.End))
	}
	return all
}

func checkControlKept(v *view) []finding {
	if !v.rules.Compacted {
		return nil
	}
	var all []finding
	v.eachPair(func(a, b *Scan) {
		present := map[kafka.Offset]bool{}
		for _, one := range b.Batches {
			present[one.Base] = true
		}
		// open records, for each producer, whether scan b still has a batch of the transaction that is
		// open at this point of scan a.
		open := map[kafka.ProducerID]bool{}
		for _, one := range a.Batches {
			switch {
			case !one.Control && one.Transactional:
				open[one.ProducerID] = open[one.ProducerID] || present[one.Base]
			case one.Control:
				if open[one.ProducerID] && !present[one.Base] && one.Base >= b.LogStart {
					all = append(all, found([]int{a.ID, b.ID}, "scan %d found a transaction marker of producer "+
						"%d at offset %d; scan %d found the transaction without it", a.ID, one.ProducerID,
						one.Base, b.ID))
				}
				delete(open, one.ProducerID)
			}
		}
	})
	return all
}

func checkCrashAtomic(v *view) []finding {
	if !v.rules.Compacted {
		return nil
	}
	var all []finding
	keyOf := func(r Record) (key Hash, tombstone, ok bool) {
		wrote, known := v.owners[r.Hash]
		if !known || int(wrote.index) >= len(v.produces[wrote.produce].Keys) {
			return 0, false, false
		}
		p := v.produces[wrote.produce]
		return p.Keys[wrote.index], p.Tombstones[wrote.index], true
	}
	v.eachPair(func(a, b *Scan) {
		newest := map[Hash]kafka.Offset{}
		for _, r := range b.Records {
			if key, _, ok := keyOf(r); ok {
				newest[key] = r.Offset
			}
		}
		for _, r := range a.Records {
			key, tombstone, ok := keyOf(r)
			at, has := newest[key]
			if !ok || r.Offset < b.LogStart || has && at >= r.Offset || tombstone {
				continue
			}
			// A tombstone may have deleted the key and then been removed too.
			if v.keyed().newer(key, r.Offset, b.End, b.Return) == superseded && !has {
				continue
			}
			all = append(all, found([]int{a.ID, b.ID}, "scan %d found offset %d; scan %d found neither "+
				"that record nor a newer one with its key", a.ID, r.Offset, b.ID))
			return
		}
	})
	return all
}

// eachPair calls visit for each pair of consecutive scans, unless the two overlap in time.
func (v *view) eachPair(visit func(a, b *Scan)) {
	for i := 1; i < len(v.scans); i++ {
		if v.scans[i].Call > v.scans[i-1].Return {
			visit(v.scans[i-1], v.scans[i])
		}
	}
}
