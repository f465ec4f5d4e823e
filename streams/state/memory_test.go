package state_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"strings"
	"testing"

	"odradek/streams/internal/statetest"
	"odradek/streams/state"
)

func TestContract(t *testing.T) { statetest.Run(t, state.Memory{}) }

// oneFile implements state.Files with the same contents under every name.
type oneFile struct {
	data         []byte
	writtenBytes int
	writeErr     error
}

func (f *oneFile) Open(string) (io.ReadCloser, error) {
	if f.data == nil {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(bytes.NewReader(f.data)), nil
}

func (f *oneFile) Replace(_ string, write func(io.Writer) error) error {
	var buffer bytes.Buffer
	if err := errors.Join(write(&buffer), f.writeErr); err != nil {
		return err
	}
	f.data, f.writtenBytes = buffer.Bytes(), f.writtenBytes+buffer.Len()
	return nil
}

func (f *oneFile) Remove(string) error {
	f.data = nil
	return nil
}

func TestSnapshotsAreAmortizedAndSurviveACrash(t *testing.T) {
	file := &oneFile{}
	backend := state.Memory{Files: file, SnapshotBytes: 1}
	s := statetest.Open(t, backend, state.Location{})
	for batches := 1; batches <= 30; batches++ {
		statetest.Must(t, statetest.AppendBatch(s))
		recovered := statetest.Open(t, backend, state.Location{})
		statetest.Must(t, statetest.CheckBatches(recovered))
		saved, applied := recovered.Checkpoint().Offset, s.Checkpoint().Offset
		if 3*saved < applied || file.writtenBytes > batches*160_000 {
			t.Fatalf("saved %d of %d keys by writing %d bytes", saved, applied, file.writtenBytes)
		}
	}
}

func TestQuietStoreIsSavedHourly(t *testing.T) {
	file := &oneFile{}
	s := statetest.Open(t, state.Memory{Files: file}, state.Location{})
	for _, minute := range []int64{1, 60, 61} {
		statetest.Must(t, s.Apply(nil, state.Checkpoint{Time: minute * 60_000}))
		if saved := file.data != nil; saved != (minute == 61) {
			t.Errorf("minute %d: saved = %v", minute, saved)
		}
	}
}

func TestFailedSnapshotIsLoggedAndRetried(t *testing.T) {
	var log bytes.Buffer
	file := &oneFile{writeErr: errors.New("disk full")}
	s := statetest.Open(t, state.Memory{Files: file, SnapshotBytes: 1},
		state.Location{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	statetest.Must(t, statetest.AppendBatch(s))
	file.writeErr = nil
	statetest.Must(t, s.Close())
	if !strings.Contains(log.String(), "disk full") || file.data == nil {
		t.Errorf("log %q, snapshot of %d bytes", &log, len(file.data))
	}
}

func TestSnapshotOfAnotherPartitionIsDiscarded(t *testing.T) {
	backend := state.Memory{Files: &oneFile{}, SnapshotBytes: 1}
	statetest.Must(t, statetest.AppendBatch(statetest.Open(t, backend, state.Location{})))
	other := statetest.Open(t, backend, state.Location{Partition: 1})
	if got := other.Checkpoint(); got != (state.Checkpoint{}) {
		t.Errorf("checkpoint %v, want zero", got)
	}
}

// FuzzSnapshot checks that only an intact snapshot is loaded. For every byte of a valid snapshot,
// one seed is truncated there and another has a bit flipped there.
func FuzzSnapshot(f *testing.F) {
	file := &oneFile{}
	s := statetest.Open(f, state.Memory{Files: file, SnapshotBytes: 1}, state.Location{})
	change := state.Change{Key: []byte("key"), Value: []byte("value")}
	statetest.Must(f, s.Apply([]state.Change{change}, state.Checkpoint{Offset: 1}))
	for i := range file.data {
		changed := bytes.Clone(file.data)
		changed[i] ^= 0x80
		f.Add(changed)
		f.Add(file.data[:i+1])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s := statetest.Open(t, state.Memory{Files: &oneFile{data: data}}, state.Location{})
		_, found, err := s.Get(nil, change.Key)
		intact := bytes.HasPrefix(data, file.data)
		if err != nil || found != intact || (s.Checkpoint().Offset != 0) != intact {
			t.Errorf("intact %v: found %v, %v, checkpoint %v", intact, found, err, s.Checkpoint())
		}
	})
}
