package tiering

import (
	"testing"

	"odradek/replica/shardtest"
)

func TestTakeBufferReusesSparesThatFit(t *testing.T) {
	m := &Manager{Context: shardtest.New(t).Context}
	spares := [][]byte{make([]byte, 0, 10), make([]byte, 0, 1000)}
	for i, want := range []int{1000, 90, 90} {
		if got := m.takeBuffer(nil, &spares, 80); len(got) != 0 || cap(got) != want {
			t.Errorf("buffer %d has length %d and capacity %d, want 0 and %d", i, len(got), cap(got), want)
		}
	}
}
