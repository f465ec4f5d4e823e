package window

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"

	"odradek/dev/testkit/suite"
)

type cell struct {
	Key string
	Window
}

// grid maps each window to the sorted one-byte IDs of its records.
type grid map[cell]string

func (t grid) where(keep func(cell) bool) grid {
	t = maps.Clone(t)
	maps.DeleteFunc(t, func(c cell, _ string) bool { return !keep(c) })
	return t
}

func (t grid) add(r Result) { t[cell{string(r.Key), r.Window}] += string(r.Value) }

func sorted(ids string) string { return string(slices.Sorted(slices.Values([]byte(ids)))) }

// collector is an Accumulator that applies its output to a grid.
type collector struct {
	t            rapid.TB
	key, id, ids string
	output       grid
}

func newCollector(t rapid.TB) *collector { return &collector{t: t, id: "!", output: grid{}} }

func (c *collector) Load(stored []byte)  { c.ids = string(stored) }
func (c *collector) Merge(stored []byte) { c.ids += string(stored) }
func (c *collector) Add() []byte {
	c.ids = sorted(c.ids + c.id)
	return []byte(c.ids)
}

func (c *collector) Emit(w Window, old []byte, time int64) {
	c.EmitStored(Result{w, []byte(c.key), []byte(c.ids), time}, old)
}

// EmitFinal checks that the window has no earlier output.
func (c *collector) EmitFinal(r Result) { c.EmitStored(r, []byte{}) }

func (c *collector) EmitStored(r Result, old []byte) {
	at := cell{string(r.Key), r.Window}
	if old != nil {
		equal(c.t, "old value", c.output[at], string(old))
	}
	if delete(c.output, at); r.Value != nil {
		c.output.add(r)
	}
}

// model computes windows from their definitions, and never expires them.
type model struct {
	Spec
	observed int64
	windows  grid
	records  grid // for sliding windows: the IDs per key and instant
}

// lastInstant returns the highest time that belongs to a window.
func (m *model) lastInstant(c cell) int64 {
	if m.Kind == Hopping {
		return c.End - 1
	}
	return c.End
}

func (m *model) closed(c cell) bool {
	if m.Kind == Session {
		c.End += m.Size
	}
	return m.lastInstant(c)+m.Grace < m.observed
}

func (m *model) add(key, id string, time int64) (late bool) {
	defer func() { m.observed = max(m.observed, time) }()
	switch m.Kind {
	case Session:
		return m.addSession(key, id, time)
	case Sliding:
		return m.addSliding(key, id, time)
	}
	for start := time - time%m.Advance; start >= 0 && time < start+m.Size; start -= m.Advance {
		if c := (cell{key, Window{start, start + m.Size}}); m.closed(c) {
			late = true
		} else {
			m.windows[c] += id
		}
	}
	return late
}

func (m *model) addSliding(key, id string, time int64) (late bool) {
	if time+m.Grace < m.observed {
		return true
	}
	m.records[cell{key, Window{time, time}}] += id
	near := m.records.where(func(c cell) bool { return c.Key == key && c.End >= time-m.Size-1 })
	for r := range near {
		for _, start := range []int64{max(r.End-m.Size, 0), r.End + 1} {
			inside := ""
			for other, ids := range near {
				if start <= other.End && other.End <= start+m.Size {
					inside += ids
				}
			}
			if inside != "" && start+m.Size >= time {
				m.windows[cell{key, Window{start, start + m.Size}}] = sorted(inside)
			}
		}
	}
	return false
}

func (m *model) addSession(key, id string, time int64) (late bool) {
	merged := cell{key, Window{time, time}}
	for c, ids := range m.windows {
		near := c.Start-m.Size <= time && time <= c.End+m.Size
		if c.Key == key && near && !m.closed(c) {
			merged.Window = Window{min(merged.Start, c.Start), max(merged.End, c.End)}
			id += ids
			delete(m.windows, c)
		}
	}
	if !m.closed(merged) {
		m.windows[merged] = sorted(id)
	}
	return m.closed(merged)
}

func (m *model) output() grid {
	return m.windows.where(func(c cell) bool { return !m.EmitOnClose || m.closed(c) })
}

func TestAggregationMatchesModel(t *testing.T) {
	for name, kind := range map[string]Kind{"hop": Hopping, "slide": Sliding, "session": Session} {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			size := rapid.Int64Range(1, 20).Draw(t, "size")
			checkAggregation(t, Spec{
				Kind: kind, Size: size,
				Advance:     rapid.Int64Range(size/4+1, size).Draw(t, "advance"),
				Grace:       rapid.Int64Range(0, 30).Draw(t, "grace"),
				Retention:   rapid.Int64Range(0, 100).Draw(t, "retention"),
				EmitOnClose: rapid.Bool().Draw(t, "emitOnClose"),
			})
		}))
	}
}

func checkAggregation(t *rapid.T, spec Spec) {
	m := &model{Spec: spec, observed: -1, windows: grid{}, records: grid{}}
	d, c := newLoggedStore(), newCollector(t)
	a := NewAggregation(spec, d.Store, c)
	for id := '0'; id < 'z'; id++ {
		key, time := drawRecord(t, m.observed)
		if spec.Kind == Sliding && time+m.Grace < m.observed && time+m.Size+m.Grace >= m.observed {
			continue // the model omits partly late records; streamstest's oracle tests them
		}
		c.key, c.id = key, string(id)
		d.Savepoint()
		switch rapid.IntRange(0, 12).Draw(t, "action") {
		case 4:
			d.restore(t)
			a = NewAggregation(spec, d.Store, c)
		case 5:
			d.commit(t)
			checkQueries(t, m, d, key, Window{time - 20, time})
		case 6:
			suite.NoError(t, a.Advance(time))
			m.observed = max(m.observed, time)
		case 7:
			output := maps.Clone(c.output)
			_, err := a.Process([]byte(key), time)
			suite.NoError(t, err)
			d.Rollback()
			c.output = output
		default:
			late, err := a.Process([]byte(key), time)
			suite.NoError(t, err)
			equal(t, "late", m.add(key, c.id, time), late)
		}
		if want := m.output(); !maps.Equal(want, c.output) {
			equal(t, fmt.Sprintf("output after %q at %d", key, time), want, c.output)
		}
	}
	suite.NoError(t, a.Advance(farFuture))
	equal(t, "final output", m.windows, c.output)
	d.restore(t)
	equal(t, "entries after expiry", 1, d.entries())
}

func checkQueries(t *rapid.T, m *model, d *loggedStore, key string, interval Window) {
	want := m.windows.where(func(c cell) bool {
		retained := !m.closed(c) || m.lastInstant(c)+m.Retention >= m.observed
		return retained && c.Start <= interval.End && m.lastInstant(c) >= interval.Start
	})
	fetch := func(key []byte) grid {
		got := grid{}
		q := Query{Spec: m.Spec, Key: key, Interval: interval, PageEntriesMax: 3, PageBytesMax: 9}
		for !q.Done {
			suite.NoError(t, q.Next(d.Committed()))
			for _, r := range q.Page {
				got.add(r)
			}
		}
		return got
	}
	equal(t, "all keys", want, fetch(nil))
	equal(t, "one key", want.where(func(c cell) bool { return c.Key == key }), fetch([]byte(key)))
	for c, ids := range want {
		equal(t, "lookup", ids, string(NewLookup(m.Spec, d.Store)([]byte(c.Key), c.Window).Value))
	}
}
