package statetest

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"testing"

	"odradek/streams/state"
)

const batchKeys = 500

// Open opens a store or fails the test.
func Open(t testing.TB, backend state.Backend, at state.Location) state.Store {
	t.Helper()
	s, err := backend.Open(at)
	Must(t, err)
	return s
}

// Must fails the test if err is not nil.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// AppendBatch applies the next 100 kB of a changelog whose keys are its offsets.
func AppendBatch(s state.Store) error {
	checkpoint := s.Checkpoint()
	changes := make([]state.Change, batchKeys)
	for i := range changes {
		changes[i] = changeAt(checkpoint.Offset)
		checkpoint.Offset++
	}
	return s.Apply(changes, checkpoint)
}

// CheckBatches checks that a store holds exactly the changelog of AppendBatch up
// to its checkpoint.
func CheckBatches(s state.Store) error {
	count, equal := int64(0), true
	err := s.Range(nil, nil, false, func(key, value []byte) bool {
		want := changeAt(count)
		count++
		equal = bytes.Equal(key, want.Key) && bytes.Equal(value, want.Value)
		return equal
	})
	if end := s.Checkpoint().Offset; err == nil && (!equal || count != end) {
		return fmt.Errorf("the store differs from its changelog at entry %d of %d", count, end)
	}
	return err
}

func changeAt(offset int64) state.Change {
	key := binary.BigEndian.AppendUint64(nil, uint64(offset))
	return state.Change{Key: key, Value: bytes.Repeat(key, 24)}
}
