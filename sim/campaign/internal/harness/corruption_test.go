package harness_test

import (
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
)

// Only the base offset and leader epoch of each batch are outside the checksum.
func TestOutsideChecksum(t *testing.T) {
	b := batch.NewBuilder()
	b.Append(1, nil, []byte("value"))
	one := b.Build()
	two := append(slices.Clone(one), one...)
	for at := range two {
		in := at % len(one)
		want := in < 8 || in >= 12 && in < 16
		if harness.OutsideChecksum("t-0/0.log", two, kafka.Position(at)) != want {
			t.Errorf("byte %d: want %v", at, want)
		}
	}
	if harness.OutsideChecksum("t-0/0.index", two, 0) ||
		harness.OutsideChecksum("t-0/0.log", two, kafka.Position(len(two))) {
		t.Error("a byte outside of batches is spared")
	}
}
