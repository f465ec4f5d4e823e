package state

import "slices"

// repairsMax bounds the keys that one transaction repairs.
const repairsMax = 1000

// foreign is what must be remembered about other registries' records, so that compaction does not
// change the state. Compaction compares the bytes of keys, and registries spell a key differently.
// The maps are indexed by our own spelling.
type foreign struct {
	// spellings has the other spellings that have a value in the topic.
	spellings table[[]string]
	// orphans are deleted, but can have a value under a spelling that got no tombstone.
	orphans table[key]
	// conflicts were skipped, because another schema has their ID or because of their seq.
	conflicts table[conflict]
	sequence
}

type conflict struct {
	key
	id int
}

func (f foreign) fork() foreign {
	f.spellings, f.orphans, f.conflicts = f.spellings.fork(), f.orphans.fork(), f.conflicts.fork()
	f.held = slices.Clone(f.held)
	return f
}

func (f *foreign) noteSpelling(k key, r Record) {
	if k.Type != keySchema && k.Type != keyConfig && k.Type != keyMode {
		return
	}
	own, raw, tombstone := k.String(), string(r.Key), len(r.Value) == 0
	others, _ := f.spellings.get(own)
	if raw != own {
		others = slices.DeleteFunc(slices.Clone(others), func(s string) bool { return s == raw })
		if !tombstone {
			others = append(others, raw)
		}
		if len(others) == 0 {
			f.spellings.delete(own)
		} else {
			f.spellings.set(own, others)
		}
	}
	if tombstone && (raw != own || len(others) > 0) {
		f.orphans.set(own, k)
	} else {
		f.orphans.delete(own)
	}
}

// supersede drops the skipped records of a key, because a later record has the key.
func (f *foreign) supersede(k key) {
	if !f.conflicts.empty() {
		f.conflicts.delete(k.String())
	}
	f.held = slices.DeleteFunc(f.held, func(h sequenced) bool { return h.key == k })
}

// put returns the records that give a key a value, or delete it for nil, in all its spellings.
func (s *State) put(k key, value any) (records []Record) {
	others, _ := s.foreign.spellings.get(k.String())
	for _, raw := range others {
		records = append(records, Record{Key: []byte(raw)})
	}
	return append(records, k.record(value))
}

// Repairs returns records that change nothing now, but keep compaction from changing the state.
func (s *State) Repairs() (records []Record) {
	s.foreign.orphans.scan(func(_ string, k key) bool {
		records = append(records, s.put(k, nil)...)
		return len(records) < repairsMax
	})
	if s.foreign.copied && !s.foreign.copiedRecorded {
		records = append(records, key{Type: keyNoop, Subject: copiedSubject}.record(true))
	}
	return records
}

// dropConflicts returns the records that overwrite those that were skipped for having e's ID. They
// would take over the ID once e's record has been compacted away.
func (s *State) dropConflicts(e *entry) (records []Record) {
	s.foreign.conflicts.scan(func(_ string, c conflict) bool {
		if c.id != e.id || contextOf(c.Subject) != e.context {
			return true
		}
		var value any
		if current := s.get(c.Subject, c.Version); current != nil {
			value = current.value()
		}
		records = append(records, s.put(c.key, value)...)
		return true
	})
	return records
}
