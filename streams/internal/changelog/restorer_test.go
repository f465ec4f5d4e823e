package changelog

import (
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/topics"
	"odradek/streams/state"
)

const retention = 24 * time.Hour

// model is one compacted partition, its reader, the clock, and a store that follows the partition.
type model struct {
	gateway.Gateway
	gateway.Reader
	t rapid.TB

	now        time.Time
	records    []gateway.Record
	horizons   map[int64]time.Time // when each tombstone may be removed
	rows       map[string]string
	start, end int64
	staleBy    int64 // how much too low the high watermark is
	position   int64
	served     bool

	restorer *Restorer
	store    *Store
	files    state.Store
	active   bool
	global   bool
	readers  int // the open readers of audits
	discards int
}

func newModel(t rapid.TB) *model {
	m := &model{t: t, now: time.Unix(1e9, 0), horizons: map[int64]time.Time{},
		rows: map[string]string{}, active: true}
	set := &topics.Set{Partitions: graph.Partitions{"log": 1}, IDs: map[string][16]byte{"log": {1}}}
	m.restorer = &Restorer{Gateway: m, Reader: m, Logger: slog.New(slog.DiscardHandler), Lock: m,
		Applied: func(*Store, []store.Record) {}, Cleared: func(*Store) { m.discards++ },
		CheckGlobal: func(gateway.TopicPartition, int64) error { return nil },
		Topics:      func() *topics.Set { return set }, Active: func(*Store) bool { return m.active }}
	m.restart()
	return m
}

func (m *model) Lock()                                    {}
func (m *model) Unlock()                                  {}
func (m *model) Now() time.Time                           { return m.now }
func (m *model) Unassign(gateway.TopicPartition)          {}
func (m *model) Assign(_ gateway.TopicPartition, o int64) { m.position, m.served = o, false }

func (m *model) Lag(gateway.TopicPartition) (int64, bool) {
	return max(m.end-m.position, 0), m.served
}

func (m *model) Open(at state.Location) (_ state.Store, err error) {
	if m.files == nil {
		m.files, err = state.Memory{}.Open(at)
	}
	return m.files, err
}

func (m *model) ListOffsets(b gateway.Boundary, _ []gateway.TopicPartition) ([]int64, error) {
	if b == gateway.LogStartOffset {
		return []int64{m.start}, nil
	}
	return []int64{m.end - m.staleBy}, nil
}

// Poll returns at most one record.
func (m *model) Poll(time.Duration) ([]gateway.Batch, error) {
	b := gateway.Batch{TopicPartition: gateway.TopicPartition{Topic: "log"}, Next: m.end,
		LastStableOffset: m.end, RequestedAt: m.now}
	if m.served = m.start <= m.position && m.position <= m.end; !m.served {
		b.Err = gateway.ErrOffsetOutOfRange
	} else if m.position == m.end {
		return nil, nil
	}
	if i := slices.IndexFunc(m.records,
		func(r gateway.Record) bool { return r.Offset >= m.position }); i >= 0 {
		b.Records, b.Next = m.records[i:i+1], m.records[i].Offset+1
	}
	if found := b.Next - int64(len(b.Records)); found > m.position {
		b.GapEnd = found
	}
	m.position = b.Next
	return []gateway.Batch{b}, nil
}

// secondReader has its own position in the model's partition.
type secondReader struct {
	gateway.Reader
	m        *model
	position int64
}

func (m *model) NewReader(gateway.ReaderConfig) (gateway.Reader, error) {
	m.readers++
	return &secondReader{Reader: m, m: m}, nil
}

func (r *secondReader) Assign(_ gateway.TopicPartition, offset int64) { r.position = offset }
func (r *secondReader) Close()                                        { r.m.readers-- }

func (r *secondReader) Poll(time.Duration) ([]gateway.Batch, error) {
	m := r.m
	position, served := m.position, m.served
	m.position = r.position
	batches, err := m.Poll(0)
	r.position, m.position, m.served = m.position, position, served
	return batches, err
}

// write appends a record, which is a tombstone if value is empty.
func (m *model) write(key, value string) {
	r := gateway.Record{Key: []byte(key), Offset: m.end}
	if delete(m.rows, key); value != "" {
		r.Value, m.rows[key] = []byte(value), value
	}
	m.records, m.end = append(m.records, r), m.end+1
}

func (m *model) compact() {
	latest := map[string]int64{}
	for _, r := range m.records {
		latest[string(r.Key)] = r.Offset
	}
	m.records = slices.DeleteFunc(m.records, func(r gateway.Record) bool {
		if r.Value == nil && m.horizons[r.Offset].IsZero() {
			m.horizons[r.Offset] = m.now.Add(retention)
		}
		return r.Offset < latest[string(r.Key)] || r.Value == nil && !m.now.Before(m.horizons[r.Offset])
	})
}

func (m *model) restart() {
	if m.store != nil {
		m.restorer.Unfollow(m.store)
	}
	var err error
	spec := &graph.Store{Changelog: "log", Global: m.global}
	m.store, err = Open(m, state.Location{}, spec, m.restorer.Topics())
	suite.NoError(m.t, err)
}

// step does what the engine does for a restoring task, and then lets time pass.
func (m *model) step(elapsed time.Duration) (err error) {
	if m.store.Following() {
		_, err = m.restorer.Poll(0)
	} else {
		err = m.restorer.Follow(m.store)
	}
	m.now = m.now.Add(elapsed)
	return err
}

// catchUp reads the whole partition, and checks the store's contents.
func (m *model) catchUp(perStep time.Duration) error {
	for steps := 0; !m.store.Restored() || m.position < m.end; steps++ {
		if steps > 1000 {
			m.t.Fatal("the restore does not end")
		}
		if err := m.step(perStep); err != nil {
			return err
		}
	}
	got := map[string]string{}
	m.store.Range(nil, nil, func(key, value []byte, _ int64) bool {
		got[string(key)] = string(value)
		return true
	})
	if !maps.Equal(got, m.rows) {
		m.t.Fatalf("the store has %v, want %v", got, m.rows)
	}
	return nil
}

func TestStoreNeverKeepsADeletedKey(t *testing.T) {
	durations := rapid.SampledFrom([]time.Duration{0, retention / 3, retention})
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t)
		m.global = rapid.Bool().Draw(t, "global")
		m.active = !m.global
		m.restart()
		for range 300 {
			if m.global {
				m.store.repeats = max(m.store.repeats, repeatsMax) // every doubt leads to an audit
			}
			switch action := rapid.SampledFrom([]byte("wwwwsssscccxr")).Draw(t, "action"); action {
			case 'w':
				m.write(rapid.SampledFrom([]string{"a", "b", "c", "d", "e"}).Draw(t, "key"),
					rapid.SampledFrom([]string{"", "1", "2"}).Draw(t, "value"))
			case 's':
				suite.NoError(m.t, m.step(durations.Draw(t, "elapsed")))
			case 'c':
				m.compact()
			case 'x':
				m.restart()
			case 'r':
				suite.NoError(m.t, m.catchUp(durations.Draw(t, "elapsed")))
			}
		}
	})
}

func TestOldStateIsKeptUnlessOffsetsWereCompacted(t *testing.T) {
	for _, c := range []struct {
		age       time.Duration
		compacted bool
		discards  int
	}{{9 * retention, false, 0}, {retention / 3, true, 0}, {retention / 2, true, 1}} {
		m := newModel(t)
		m.write("a", "1")
		suite.NoError(m.t, m.catchUp(0))
		m.write("a", "2")
		m.write("a", "")
		if m.now = m.now.Add(c.age); c.compacted {
			m.compact()
		}
		m.restart()
		if suite.NoError(m.t, m.catchUp(0)); m.discards != c.discards {
			t.Errorf("%+v: %d discards", c, m.discards)
		}
	}
}

func TestStandbyStopsRepeatingAndIsRestoredWhenPromoted(t *testing.T) {
	m := newModel(t)
	m.active = false
	for i := range 1000 {
		m.write("a", "1")
		m.write(strconv.Itoa(i), "1")
		m.compact()
		suite.NoError(m.t, m.step(retention))
		if m.store.repeats > repeatsMax {
			break
		}
	}
	if !m.store.Restored() || m.discards != repeatsMax {
		t.Fatalf("restored: %v, after %d discards", m.store.Restored(), m.discards)
	}
	m.active = true
	suite.NoError(m.t, m.restorer.Follow(m.store))
	if suite.NoError(m.t, m.catchUp(retention)); m.discards == repeatsMax {
		t.Error("the promoted store was not restored again")
	}
}

// Each restore reads a row, which is then deleted and whose tombstone is removed.
func TestGlobalStoreDropsDeletedKeysWhenNoTwoRestoresAgree(t *testing.T) {
	m := newModel(t)
	m.active, m.global = false, true
	m.restart()
	const rows = 20
	for i := range rows {
		m.write(strconv.Itoa(i), "1")
	}
	for i := 0; m.store.repeats <= repeatsMax; i++ {
		suite.NoError(m.t, m.step(0))
		suite.NoError(m.t, m.step(retention))
		m.write(strconv.Itoa(i), "")
		m.write("last", strconv.Itoa(i))
		m.compact()
		m.now = m.now.Add(retention)
		m.compact()
		for m.store.Following() && m.position < m.end {
			suite.NoError(m.t, m.step(retention))
		}
	}
	if suite.NoError(m.t, m.catchUp(retention)); m.readers != 0 {
		t.Errorf("%d readers are open", m.readers)
	}
	discards := m.discards
	m.restart()
	if suite.NoError(m.t, m.catchUp(0)); m.discards != discards {
		t.Error("the audited store was discarded after a restart")
	}
}

func TestMissingRecords(t *testing.T) {
	for _, c := range []struct {
		name                                 string
		local, start, committedEnd, end, lag int64
		want                                 error
	}{
		{"deleted, without state", 0, 1, 4, 4, 0, ErrRecordsMissing},
		{"deleted after the state", 2, 3, 4, 4, 0, ErrRecordsMissing},
		{"deleted before the state", 2, 2, 4, 4, 0, nil},
		{"truncated, without state", 0, 0, 4, 3, 0, ErrRecordsMissing},
		{"truncated before the state", 4, 0, 4, 3, 0, ErrRecordsMissing},
		{"stale high watermark, without state", 0, 0, 4, 4, 2, nil},
		{"stale high watermark before the state", 4, 0, 3, 4, 2, nil},
	} {
		m := newModel(t)
		for i, key := range []string{"a", "b", "c", "d"} {
			if m.write(key, "1"); int64(i+1) == c.local {
				suite.NoError(m.t, m.catchUp(0))
			}
		}
		m.restart()
		m.start, m.end, m.staleBy, m.records = c.start, c.end, c.lag, m.records[c.start:c.end]
		m.store.logs[0].committedEnd = c.committedEnd
		if err := m.catchUp(time.Second / 2); !errors.Is(err, c.want) || m.discards > 0 {
			t.Errorf("%s: got %v and %d discards, want %v and none", c.name, err, m.discards, c.want)
		}
	}
}
