package logstate

import (
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log/internal/leaderepoch"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	_ "odradek/dev/testkit/suite/fixedseed"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

func randomState(t *rapid.T) State {
	s := State{
		Policy: uint8(rapid.IntRange(0, 1).Draw(t, "policy")), Topic: "orders",
		Truncated: rapid.Bool().Draw(t, "truncated"), Incarnation: 1 << 63,
		Durable: DurablePoint{Location: Location{1, 2, 3}, Recount: true,
			Segment: segment.State{Base: 1, Size: 9}},
		End: Location{4, 5, 6}, LogStartOffset: 7, SyncedSequence: 8,
	}
	for i := range rapid.IntRange(1, 3).Draw(t, "segments") {
		sums := []producer.SnapshotSum{producer.Unrecorded, producer.Adopted, 1<<32 | 5}
		s.Segments = append(s.Segments, segment.State{Base: kafka.Offset(10 + i), SinceEntry: int64(i),
			Snapshot: rapid.SampledFrom(sums).Draw(t, "snapshot")})
	}
	for i := range rapid.IntRange(0, 3).Draw(t, "epochs") {
		s.Epochs = append(s.Epochs, leaderepoch.Entry{Epoch: 5, Start: kafka.Offset(i)})
	}
	s.FirstDirty, s.Swaps = 11, 12
	for i := range rapid.IntRange(0, 3).Draw(t, "swapping") {
		s.Swapping = append(s.Swapping, kafka.Offset(i))
	}
	for range rapid.IntRange(0, 20).Draw(t, "batches") {
		b := batch.NewBuilder()
		id := rapid.IntRange(1, 3).Draw(t, "producer")
		b.Producer(kafka.ProducerID(id), 0, 0)
		b.Append(3, nil, nil)
		s.Producers.Apply(b.Build())
	}
	return s
}

func TestStateRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := randomState(t)
		encoded := s.Encode(nil)
		decoded, err := Decode(encoded)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(encoded, decoded.Encode(nil)); diff != "" {
			t.Fatal(diff)
		}
		// A truncated State is rejected. A corrupt one may be accepted, but must not cause a panic.
		cut := encoded[:rapid.IntRange(0, len(encoded)-1).Draw(t, "cut")]
		if _, err := Decode(cut); err == nil {
			t.Fatal("a truncated State was accepted")
		}
		at := rapid.IntRange(0, len(encoded)-1).Draw(t, "at")
		encoded[at] ^= byte(rapid.IntRange(1, 255).Draw(t, "bits"))
		_, _ = Decode(encoded)
	})
}

// Versions 1 and 2 lack the compaction and transaction fields.
func TestDecodeEarlierVersions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := randomState(t)
		for i := range s.Segments {
			s.Segments[i].Snapshot = producer.Adopted
		}
		encoded := s.Encode(nil)
		encoded = encoded[:len(encoded)-(2+len(s.Segments))*8]
		encoded[0] = byte(rapid.IntRange(1, 2).Draw(t, "version"))
		if encoded[0] == 1 {
			encoded = encoded[:len(encoded)-(3+len(s.Swapping))*8]
			s.FirstDirty, s.Swaps, s.Swapping = kafka.NoOffset, 0, nil
		}
		decoded, err := Decode(encoded)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(s.Encode(nil), decoded.Encode(nil)); diff != "" {
			t.Fatal(diff)
		}
	})
}
