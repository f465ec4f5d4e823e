package store

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/streams/state"
)

type stampedValue struct {
	value string
	time  int64
}

type contents map[string]stampedValue

func (c contents) add(key, value []byte, time int64) bool {
	c[string(key)] = stampedValue{string(value), time}
	return true
}

// machine is a rapid state machine that checks a store and its standby against a model made of
// maps. The standby replays the store's changelog.
type machine struct {
	store, standby            *Store
	current, saved, committed contents
	now, ttl                  int64
}

func drawKey(t *rapid.T) []byte {
	return append([]byte{}, rapid.SliceOfN(rapid.ByteRange(0, 3), 0, 3).Draw(t, "key")...)
}

func (m *machine) write(t *rapid.T) {
	key := drawKey(t)
	if rapid.IntRange(0, 2).Draw(t, "kind") == 2 {
		m.store.Delete(key, m.now)
		delete(m.current, string(key))
		return
	}
	value := rapid.SliceOfN(rapid.Byte(), 0, 12).Draw(t, "value")
	m.store.Put(key, value, m.now)
	m.current.add(key, value, m.now)
}

func (m *machine) ReadThenWrite(t *rapid.T) {
	key := drawKey(t)
	value, time, found := m.store.Get(key)
	want, exists := m.current[string(key)]
	for range rapid.IntRange(0, 40).Draw(t, "writes") {
		m.write(t)
	}
	if got := (stampedValue{string(value), time}); got != want || found != exists {
		t.Fatalf("Get = %v, %v; want %v, %v", got, found, want, exists)
	}
}

func (m *machine) ScanWhileWriting(t *rapid.T) {
	var from, to []byte
	if rapid.Bool().Draw(t, "bounded") {
		from, to = drawKey(t), drawKey(t)
	}
	reverse, writes := rapid.Bool().Draw(t, "reverse"), rapid.Bool().Draw(t, "writes")
	remaining := func() []string {
		keys := slices.DeleteFunc(slices.Sorted(maps.Keys(m.current)), func(key string) bool {
			return key < string(from) || to != nil && key >= string(to)
		})
		if reverse {
			slices.Reverse(keys)
		}
		return keys
	}
	limit := 100 - rapid.IntRange(0, 99).Draw(t, "limit")
	m.store.scan(from, to, reverse, func(key, value []byte, time int64) bool {
		if want := remaining(); limit == 0 || slices.Index(want, string(key)) != 0 ||
			m.current[want[0]] != (stampedValue{string(value), time}) {
			t.Fatalf("visited %q = %q, want the first of %q", key, value, want)
		}
		if reverse {
			to = bytes.Clone(key)
		} else {
			from = append(key, 0)
		}
		if writes {
			m.write(t)
			m.store.Range(nil, nil, func(_, _ []byte, _ int64) bool { return false })
		}
		limit--
		return limit > 0
	})
	if missed := remaining(); limit > 0 && len(missed) > 0 {
		t.Fatalf("the scan missed %q", missed)
	}
}

func (m *machine) Savepoint(t *rapid.T) {
	m.store.Savepoint()
	m.saved = maps.Clone(m.current)
	if rapid.Bool().Draw(t, "evict") {
		m.store.cache.evict()
	}
}

func (m *machine) Rollback(*rapid.T) {
	m.store.Rollback()
	m.current = maps.Clone(m.saved)
}

func (m *machine) Abort(*rapid.T) {
	m.store.Abort()
	m.current, m.saved = maps.Clone(m.committed), m.committed
}

func (m *machine) Commit(t *rapid.T) {
	m.now++
	maps.DeleteFunc(m.current, func(_ string, v stampedValue) bool {
		return m.ttl > 0 && v.time+m.ttl <= m.now
	})
	m.store.SetTime(m.now)
	m.standby.SetCommittedTime(m.now)
	if rapid.Bool().Draw(t, "expire") {
		m.store.Expire()
	}
	checkpoint := state.Checkpoint{Offset: m.now}
	err := m.standby.Restore(slices.Collect(m.store.Changes), checkpoint)
	if err = errors.Join(err, m.store.Commit(checkpoint)); err != nil {
		t.Fatal(err)
	}
	m.saved, m.committed = maps.Clone(m.current), maps.Clone(m.current)
	if rapid.Bool().Draw(t, "failover") {
		m.store, m.standby = m.standby, m.store
	}
}

func (m *machine) Check(t *rapid.T) {
	for _, s := range []*Store{m.store, m.standby} {
		got := contents{}
		err := s.Committed().Range(nil, nil, got.add)
		if err != nil || !maps.Equal(got, m.committed) || s.Checkpoint().Offset != m.now {
			t.Fatalf("committed state %v, %v; want %v", got, err, m.committed)
		}
		value, time, _, _ := s.Committed().Get(nil)
		if got[""] != (stampedValue{string(value), time}) {
			t.Fatalf("committed Get = %q at %d, want %v", value, time, got[""])
		}
		if s.Dirty() != (s.BufferedBytes() != 0) {
			t.Fatalf("dirty %v with %d buffered bytes", s.Dirty(), s.BufferedBytes())
		}
	}
}

func TestStoreEqualsModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		options := Options{TTLMillis: rapid.SampledFrom([]int64{0, 3}).Draw(t, "ttl")}
		t.Repeat(rapid.StateMachineActions(&machine{
			store: NewMemory(options), standby: NewMemory(options), ttl: options.TTLMillis,
			current: contents{}, saved: contents{}, committed: contents{},
		}))
	})
}

func TestChangesHaveOneRecordPerKey(t *testing.T) {
	s := NewMemory(Options{})
	for time, key := range []string{"b", "timer", "a", "b"} {
		s.Put([]byte(key), nil, int64(time))
	}
	s.Delete([]byte("timer"), 4)
	var got []string
	for r := range s.Changes {
		got = append(got, fmt.Sprintf("%s@%d", r.Key, r.Time))
	}
	if want := []string{"b@3", "a@2"}; !slices.Equal(got, want) {
		t.Errorf("changes %v, want %v", got, want)
	}
}

func TestExpiryAndEvictionBoundMemory(t *testing.T) {
	const ttl = 5000
	s := NewMemory(Options{TTLMillis: ttl})
	for now := range int64(20 * ttl) {
		s.SetTime(now)
		s.Savepoint()
		s.Put(fmt.Append(nil, now), nil, now)
		if now%1000 == 999 {
			s.Expire()
			if err := s.Commit(state.Checkpoint{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	kept := contents{}
	New(s.backend, Options{}).Range(nil, nil, kept.add)
	if len(kept) < ttl || len(kept) > 3*ttl {
		t.Errorf("the backend has %d entries, of which %d should be live", len(kept), ttl)
	}
	if cached := len(s.cache.entries); cached*entryOverheadBytes > 3*cacheBytesMax {
		t.Errorf("the cache has %d entries", cached)
	}
}

type unreadable struct{ state.Store }

func (unreadable) Get(_, _ []byte) ([]byte, bool, error) { return nil, false, state.ErrCorrupt }

func TestFailedReadPreventsCommit(t *testing.T) {
	s := New(unreadable{NewMemory(Options{}).backend}, Options{})
	s.Get([]byte("key"))
	s.Rollback()
	err := s.Commit(state.Checkpoint{Offset: 1})
	if !errors.Is(err, state.ErrCorrupt) || s.Checkpoint().Offset != 0 {
		t.Errorf("Commit: %v, checkpoint %v", err, s.Checkpoint())
	}
	if err := s.Clear(); err != nil {
		t.Errorf("Clear: %v", err)
	}
}

func TestHotKeysDoNotAllocate(t *testing.T) {
	s, keys := NewMemory(Options{}), bytes.Fields([]byte("a few hot keys"))
	allocations := testing.AllocsPerRun(100, func() {
		for _, key := range keys {
			s.Savepoint()
			value, time, _ := s.Get(key)
			s.Put(key, value, time+1)
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations, want none", allocations)
	}
}
