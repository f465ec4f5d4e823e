package task

import (
	"slices"
	"strconv"
	"testing"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/state"
)

func TestRecordAheadDoesNotBlockItsInput(t *testing.T) {
	task, a, b := start(t, Config{})
	task.config.Graph.AheadMillis = 100
	add(a, 1, 5000, 3)
	add(b, 2, 4)
	expectSteps(t, task, 1, 5000, 2, 3, 4)
}

func TestRecordAheadTakesThePlaceOfItsSuccessor(t *testing.T) {
	task, a, b := start(t, Config{})
	task.config.Graph.AheadMillis = 1_000_000
	task.config.Graph.ClockBound = true
	add(a, 1, 600_000, 600_001, 4, 600_002, 600_003)
	add(b, 2, 3, 5)
	expectSteps(t, task, 1, 2, 3, 600_000, 600_001, 4, 5, 600_002, 600_003)
}

func TestTimerWaitsForMark(t *testing.T) {
	task, a, b := start(t, Config{})
	task.config.Routes.Lookup = func(string, bool) (int32, error) { return 1, nil }
	due := int64(1000)
	task.hooks.deadline = append(task.hooks.deadline, func() int64 { return due })
	expect := func(now int64, needsMark bool, deadline int64) {
		t.Helper()
		if task.NeedsMark(now) != needsMark || task.Deadline() != deadline {
			t.Fatalf("at %d: NeedsMark is %v and Deadline %d", now, task.NeedsMark(now), task.Deadline())
		}
	}
	add(a)
	add(b)
	expect(500, false, Never)
	expect(900, true, Never)
	task.Mark(900, []int64{0, 0})
	expect(950, false, 1000) // punctual without a backlog

	due = 2000
	expect(3000, true, Never) // a lag of 0 may be stale
	task.Mark(3000, []int64{2, 0})
	add(a, 1)
	expectSteps(t, task, 1)
	expect(3001, false, Never)
	expect(4000, true, Never)
	task.Mark(4000, []int64{9, 0})
	add(a, 2)
	expectSteps(t, task, 2)
	expect(4001, false, 2000) // although the task still lags
	if step, err := task.Tick(4001); err != nil || step.Now-step.Lag != 3000 {
		t.Errorf("Tick returned %+v and %v", step, err)
	}
}

func TestExpiredEntriesStayExpired(t *testing.T) {
	first, _, _ := start(t, Config{})
	config, s := first.config, store.NewMemory(store.Options{})
	spec := &graph.Store{Changelog: "changelog"}
	config.Graph.Subtopologies[0].Stores = []*graph.Store{spec}
	config.Store = func(*graph.Store) *store.Store { return s }
	for _, ttl := range []int64{10, 1000, 0} {
		s = store.NewMemory(store.Options{TTLMillis: ttl})
		s.Put([]byte("expired"), nil, 90)
		s.Put([]byte("live"), nil, 91)
		if err := s.Commit(state.Checkpoint{}); err != nil {
			t.Fatal(err)
		}
		task, err := New(config)
		if err != nil {
			t.Fatal(err)
		}
		task.operators[0].Store(spec)
		if err := task.Apply(Step{Topic: "a", Record: gateway.Record{Timestamp: 100}}); err != nil {
			t.Fatal(err)
		}
		var keys []string
		s.Range(nil, nil, func(key, _ []byte, _ int64) bool {
			keys = append(keys, string(key))
			return true
		})
		if config.Offsets = task.Offsets(); !slices.Equal(keys, []string{"live"}) {
			t.Errorf("with a TTL of %d, the store has %q", ttl, keys)
		}
	}
}

func TestRecordsAheadKeepTheirOrder(t *testing.T) {
	task, a, b := start(t, Config{})
	task.config.Graph.AheadMillis = 100
	add(a, 5001, 5003, 5005)
	add(b, 5002, 5004)
	expectSteps(t, task, 5001, 5002, 5003, 5004, 5005)
}

func TestDiscardedStoreLeavesNoHorizon(t *testing.T) {
	first, _, _ := start(t, Config{})
	config, s := first.config, store.NewMemory(store.Options{})
	spec := &graph.Store{Changelog: "changelog"}
	config.Graph.Subtopologies[0].Stores = []*graph.Store{spec}
	config.Store = func(*graph.Store) *store.Store { return s }
	for _, ttl := range []int64{10, 0} {
		s = store.NewMemory(store.Options{TTLMillis: ttl})
		task, err := New(config)
		if err != nil {
			t.Fatal(err)
		}
		task.operators[0].Store(spec)
		if err := task.Apply(Step{Topic: "a", Record: gateway.Record{Timestamp: 100}}); err != nil {
			t.Fatal(err)
		}
		config.Offsets = task.Offsets()
	}
	s.Put([]byte("k"), nil, 5)
	if _, timestamp, _ := s.Get([]byte("k")); timestamp != 5 {
		t.Errorf("a write at 5 has the timestamp %d", timestamp)
	}
}

func TestMetadataOfManyStoresIsCompleteAndFits(t *testing.T) {
	for _, stores := range []int{0, 67, 68, 94, 95, 175} {
		task, _, _ := start(t, Config{})
		sub := task.config.Graph.Subtopologies[0]
		task.config.Store = func(spec *graph.Store) *store.Store {
			s := store.NewMemory(store.Options{TTLMillis: spec.TTLMillis})
			s.SetTime(100)
			return s
		}
		want := map[string]int64{}
		var stamp manifest.Stamp
		for i := range stores {
			spec := &graph.Store{Changelog: strconv.Itoa(i), TTLMillis: int64(1 + i%3)}
			sub.Stores = append(sub.Stores, spec)
			stamp = stamp.WithEnd(spec.Changelog, manifest.ID{}, 100_000_000)
			want[horizonName(spec)] = 101 - spec.TTLMillis
		}
		for i := range 4 {
			want[strconv.Itoa(i)] = *task.operators[0].Durable(strconv.Itoa(i), int64(-i))
		}
		stamp = stamp.Packed().WithInput(manifest.ID{}, 0).WithDeployment(manifest.ID{}, 1, "")
		if n := len(task.encodeMetadata() + stamp.String()); n > 4096 {
			t.Errorf("with %d stores, the metadata has %d bytes", stores, n)
		}
		_, values := decodeMetadata(task.encodeMetadata())
		for name, value := range want {
			if got := values.get(variableID(name), Never); got != value {
				t.Fatalf("with %d stores, %q is %d, want %d", stores, name, got, value)
			}
		}
	}
}
