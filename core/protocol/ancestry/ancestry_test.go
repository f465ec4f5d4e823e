package ancestry

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"testing"

	"odradek/core/kafka"
)

// restoredTwice has lost more in its second restore in partition 1, and less in partition 0.
// Partition 2 was added in between.
func restoredTwice() Topic {
	return Topic{ID: [16]byte{3}, Ancestors: []Ancestor{
		{ID: [16]byte{1}, Ends: []int64{10, 10}},
		{ID: [16]byte{2}, Ends: []int64{300, 5, 7}, HasLoss: true}}}
}

func TestShared(t *testing.T) {
	for _, test := range []struct {
		id        byte
		partition int32
		end       int64
		related   bool
	}{
		{1, 0, 10, true}, {1, 1, 5, true}, {1, 2, 0, true}, {2, 0, 300, true}, {2, -1, 0, true},
		{3, 9, Unbounded, true}, {4, 0, 0, false}, {0, 0, 0, false},
	} {
		end, related := restoredTwice().Shared([16]byte{test.id}, test.partition)
		if end != test.end || related != test.related {
			t.Errorf("%+v: got %d, %t", test, end, related)
		}
	}
	if (Topic{}).Continues([16]byte{}) {
		t.Error("a missing topic continues an unknown one")
	}
}

func TestOrigin(t *testing.T) {
	for _, test := range []struct {
		partition int32
		offset    int64
		id        byte
	}{{0, 9, 1}, {0, 10, 2}, {0, 299, 2}, {0, 300, 3}, {1, 4, 1}, {1, 5, 3}, {2, 0, 2}, {3, 0, 3}} {
		if got := restoredTwice().Origin(test.partition, test.offset); got[0] != test.id {
			t.Errorf("%+v: got %d", test, got[0])
		}
	}
}

func TestStoredFormatOfAncestors(t *testing.T) {
	ancestors := restoredTwice().Ancestors[1:]
	want := []byte{0: 2, 16: 2, 3, 0xac, 2, 5, 7}
	if got := EncodeAncestors(ancestors); !bytes.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
	if got, err := DecodeAncestors(want); !reflect.DeepEqual(got, ancestors) {
		t.Errorf("got %+v, %v", got, err)
	}
	for size := 1; size < len(want); size++ {
		if _, err := DecodeAncestors(want[:size]); !errors.Is(err, ErrMalformed) {
			t.Errorf("the first %d bytes have the error %v", size, err)
		}
	}
}

// everySetting has the same value for each name.
type everySetting string

func (s everySetting) Get(string) (string, bool) { return string(s), true }

func TestClusterSetting(t *testing.T) {
	for value, want := range map[everySetting]Cluster{"": {}, "-1": {}, "x unfinished": {},
		"2": {Generation: 2}, "2 unfinished": {Generation: 2, Unfinished: true}} {
		if got := FromSettings(value); got != want {
			t.Errorf("%q: got %+v, want %+v", value, got, want)
		}
	}
}

func TestMergedLossesCoverEveryOffset(t *testing.T) {
	const count = 2 * lossesMax
	losses := PartitionLosses{Pending: true}
	for i := range int64(count) {
		losses.Add(Loss{Start: 2 * i, End: 2*i + 1})
	}
	stored := LossesOf(everySetting(losses.SettingValue()), kafka.TopicPartition{})
	if !stored.Pending || len(stored.Losses) != lossesMax {
		t.Fatalf("got %d losses, pending: %t", len(stored.Losses), stored.Pending)
	}
	for i := range int64(count) {
		covers := func(l Loss) bool { return l.Start <= 2*i && 2*i < l.End }
		if !slices.ContainsFunc(stored.Losses, covers) {
			t.Fatalf("no loss has offset %d", 2*i)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(EncodeAncestors(restoredTwice().Ancestors))
	f.Add(EncodeLosses([]Loss{{Partition: 1, Start: 2, End: 300, Tail: true}}))
	f.Add(Cluster{Generation: 2, Unfinished: true, Rehearsal: true}.Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		checkRoundTrip(t, data, DecodeAncestors, EncodeAncestors)
		checkRoundTrip(t, data, DecodeLosses, EncodeLosses)
		checkRoundTrip(t, data, DecodeCluster, Cluster.Encode)
	})
}

func checkRoundTrip[T any](t *testing.T, data []byte, decode func([]byte) (T, error),
	encode func(T) []byte) {
	value, err := decode(data)
	if err != nil {
		return
	}
	if again, err := decode(encode(value)); err != nil || !reflect.DeepEqual(again, value) {
		t.Errorf("%+v becomes %+v, %v", value, again, err)
	}
}
