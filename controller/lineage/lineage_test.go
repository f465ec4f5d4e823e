package lineage

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

func at(offset kafka.Offset, epoch kafka.LeaderEpoch, wall kafka.Timestamp) image.Provenance {
	return image.Provenance{LastOffset: offset, LeaderEpoch: epoch, Timestamp: wall}
}

func TestDecodeDetectsEveryFlippedBit(t *testing.T) {
	want := Lineage{at(47, 3, 1000), []record.UUID{{}, {7}}, []kafka.BrokerID{1, 2}}
	text := want.Encode()
	if got, err := Decode(text); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("decoded %+v, %v", got, err)
	}
	for bit := range 8 * len(text) {
		flipped := slices.Clone(text)
		flipped[bit/8] ^= 1 << (bit % 8)
		if _, err := Decode(flipped); !errors.Is(err, ErrCorrupt) {
			t.Errorf("bit %d: %v", bit, err)
		}
	}
}

func TestContradict(t *testing.T) {
	for other, want := range map[image.Provenance]bool{
		at(10, 2, 500): false, at(10, 2, kafka.NoTimestamp): false, at(9, 1, 600): false,
		at(11, 2, 400): false, image.Empty().Provenance(): false,
		at(10, 2, 501): true, at(10, 3, 500): true, at(9, 3, 500): true, at(11, 1, 500): true,
	} {
		if own := at(10, 2, 500); Contradict(own, other) != want || Contradict(other, own) != want {
			t.Errorf("%+v: want %v", other, want)
		}
	}
}

func TestUnrelatedNeedsIDsOnBothSides(t *testing.T) {
	own := Lineage{IDs: []record.UUID{{1}, {2}}}
	for i, ids := range [][]record.UUID{{{3}}, nil, {{3}, {2}}, {{}, {3}}} {
		if other := (Lineage{IDs: ids}); own.Unrelated(other) != (i == 0) ||
			other.Unrelated(own) != (i == 0) {
			t.Errorf("IDs %v", ids)
		}
	}
}

func TestEvidence(t *testing.T) {
	e, next := NewEvidence(image.Empty().Provenance()), kafka.Offset(0)
	add := func(epoch kafka.LeaderEpoch, entry record.Record, want kafka.Offset) {
		b := batch.NewBuilder().At(next, epoch)
		if change := (&record.LeaderChange{}); entry == nil {
			b.Control().Append(1, record.AppendControlKey(nil, change), record.AppendControl(nil, change))
		} else {
			b.Append(1, nil, record.AppendVersion(nil, entry, entry.Version()))
		}
		if err := e.Add(b.Build()); err != nil || e.End != want {
			t.Fatalf("after offset %d: committed end %d, want %d; %v", next, e.End, want, err)
		}
		next++
	}
	add(1, nil, 0)
	add(2, nil, 0)
	add(2, &record.FeatureLevelRecord{}, 2)
	add(2, &record.RegisterBrokerRecord{BrokerEpoch: 3}, 2)
	add(2, &record.BrokerRegistrationChangeRecord{BrokerEpoch: 3, Fenced: record.Clear}, 4)
	add(3, nil, 4)
}
