package window

import (
	"math/rand/v2"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams/internal/store"
	"odradek/streams/state"
)

// discard is an Accumulator and a Joiner that does nothing.
type discard []byte

func (discard) Load([]byte)                        {}
func (discard) Merge([]byte)                       {}
func (d discard) Add() []byte                      { return d }
func (discard) Emit(Window, []byte, int64)         {}
func (discard) EmitStored(Result, []byte)          {}
func (discard) EmitFinal(Result)                   {}
func (discard) Matched(Side, []byte, int64)        {}
func (discard) Unmatched(Side)                     {}
func (discard) Closed(Side, []byte, []byte, int64) {}

func BenchmarkAggregation(b *testing.B) {
	for name, kind := range map[string]Kind{"hopping": Hopping, "session": Session} {
		b.Run(name, func(b *testing.B) {
			spec := Spec{Kind: kind, Size: 10_000, Advance: 2000, EmitOnClose: true}
			a := NewAggregation(spec, newLoggedStore().Store, make(discard, 8))
			benchmark(b, a.store, a.Process)
		})
	}
}

func BenchmarkJoin(b *testing.B) {
	j := NewJoin(JoinSpec{Reach: [2]int64{10_000, 10_000}}, newLoggedStore().Store, discard{})
	value := make([]byte, 32)
	benchmark(b, j.store, func(key []byte, time int64) (bool, error) {
		return j.Process(Side(time%2), key, value, time)
	})
}

// benchmark processes 10 records per millisecond, for a moving set of 1,000 keys.
func benchmark(b *testing.B, s *store.Store, process func([]byte, int64) (bool, error)) {
	b.ReportAllocs()
	random, key := rand.New(rand.NewPCG(1, 2)), []byte{}
	for i := int64(0); b.Loop(); i++ {
		s.Savepoint()
		key = appendTime(key[:0], i/16+random.Int64N(1000))
		if _, err := process(key, i/10); err != nil {
			b.Fatal(err)
		}
		if i%20_000 == 0 {
			suite.NoError(b, s.Commit(state.Checkpoint{}))
		}
	}
}
