package remote

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/simobjects"
)

func TestSwapRecognizesItsOwnWrite(t *testing.T) {
	for name, c := range map[string]struct {
		fates []simobjects.Fate
		// rival replaces the object with an equal value, while the first attempt waits.
		rival bool
		want  error
	}{
		"lost response":   {fates: []simobjects.Fate{responseLost}},
		"lost request":    {fates: []simobjects.Fate{requestLost}},
		"late write":      {fates: []simobjects.Fate{late, requestLost}},
		"equal rival":     {[]simobjects.Fate{requestLost}, true, env.ErrConflict},
		"replaced":        {[]simobjects.Fate{responseLost}, true, env.ErrConflict},
		"unreadable":      {[]simobjects.Fate{responseLost, served, requestLost}, false, env.ErrConflict},
		"lasting failure": {slices.Repeat([]simobjects.Fate{requestLost}, 3), false, env.ErrUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.run(func(t *task.Task) {
				version, err := w.faulty(scripted(c.fates...)).Swap(t, "key", "", "value")
				stored, _ := w.direct().Read(t, "key", new(string))
				if !errors.Is(err, c.want) || err == nil && version != stored {
					w.Fatalf("got version %q and %v, want %q and %v", version, err, stored, c.want)
				}
			}, func(t *task.Task) {
				if t.Sleep(time.Second); c.rival {
					version, _ := w.direct().Read(t, "key", new(string))
					_, err := w.direct().Swap(t, "key", version, "value")
					suite.NoError(w, err)
				}
			})
		})
	}
}

// partialStore changes the conditions of writes.
type partialStore struct {
	*simobjects.Bucket
	edit func(*env.PutRequest) error
}

func (s partialStore) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	if err := s.edit(&q); err != nil {
		return "", err
	}
	return s.Bucket.Put(t, q)
}

func TestProbeRejectsStoresWithoutConditions(t *testing.T) {
	for name, edit := range map[string]func(*env.PutRequest) error{
		"ignores If-None-Match": func(q *env.PutRequest) error { q.IfAbsent = false; return nil },
		"ignores If-Match":      func(q *env.PutRequest) error { q.IfVersion = ""; return nil },
		"rejects conditions": func(q *env.PutRequest) error {
			if q.IfAbsent || q.IfVersion != "" {
				return env.ErrDenied
			}
			return nil
		},
	} {
		w := newWorld(t)
		w.run(func(t *task.Task) {
			b := &Bucket{Store: partialStore{w.store, edit}, Random: w}
			for range 2 {
				if err := b.Probe(t, "1"); !errors.Is(err, ErrNoConditions) {
					w.Fatalf("a store that %s: %v", name, err)
				}
			}
		})
	}
}

func TestProbeSurvivesFaultsAndRunsOnce(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		b := w.faulty(scripted(served, served, responseLost))
		suite.NoError(w, b.Probe(t, "1"))
		before := w.store.Requests
		if suite.NoError(w, b.Probe(t, "1")); w.store.Requests != before {
			w.Fatalf("the second probe made requests")
		}
	})
}

func TestCorruptionIsNeverReturnedAsData(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		m := w.commit(t, Segment{Batches: plain(0, 1, 2)}, Segment{Batches: plain(2, 1, 2)})
		e, key := m.Entries[0], m.Key(m.Entries[0].Name)
		if _, err := w.faulty(scripted(garbled, garbled)).Download(t, m, e, nil); err != nil {
			w.Fatalf("garbled responses are not retried: %v", err)
		}
		intact := w.store.Peek(key)
		flipped := bytes.Clone(intact)
		flipped[70] ^= 1
		for _, data := range [][]byte{flipped, intact[1:], append(bytes.Clone(intact), 0), {},
			w.store.Peek(m.Key(m.Entries[1].Name))} {
			w.store.Tamper(key, data)
			if _, err := w.direct().Download(t, m, e, nil); !errors.Is(err, ErrCorrupt) {
				w.Fatalf("a segment of %d bytes: %v", len(data), err)
			}
		}
		other := testPartition
		other.Partition++
		w.store.Tamper(ManifestKey(other), w.store.Peek(ManifestKey(testPartition)))
		if _, err := w.direct().Manifest(t, other); !errors.Is(err, ErrCorrupt) {
			w.Fatalf("a copied manifest: %v", err)
		}
	})
}

func TestPrepareRejectsInvalidBatches(t *testing.T) {
	corrupt := plain(5, 1, 1)
	corrupt[len(corrupt)-2] ^= 1
	w := newWorld(t)
	w.run(func(t *task.Task) {
		for name, batches := range map[string][]byte{
			"none":        nil,
			"corrupt":     corrupt,
			"truncated":   plain(5, 1, 1)[:65],
			"too early":   plain(3, 1, 2),
			"overlapping": slices.Concat(plain(5, 1, 2), plain(6, 1, 2)),
		} {
			_, err := w.direct().Prepare(t, Segment{Batches: batches}, 5, Writer{}, 0)
			if !errors.Is(err, batch.ErrCorrupt) {
				w.Fatalf("%s: %v", name, err)
			}
		}
	})
}
