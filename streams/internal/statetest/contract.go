package statetest

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"odradek/streams/state"
)

// Run tests a backend in temporary directories.
func Run(t *testing.T, backend state.Backend) {
	t.Run("equals a map", func(t *testing.T) { equalsMap(t, backend) })
	t.Run("stores are separate", func(t *testing.T) { storesAreSeparate(t, backend) })
	t.Run("concurrent reads", func(t *testing.T) { concurrentReads(t, backend) })
	t.Run("corrupt files", func(t *testing.T) { corruptFiles(t, backend) })
}

func equalsMap(t *testing.T, backend state.Backend) {
	random := rand.New(rand.NewPCG(1, 2))
	at := state.Location{Dir: t.TempDir(), Name: "store"}
	s, model := Open(t, backend, at), map[string]string{}
	for step := range 200 {
		changes := make([]state.Change, random.IntN(200))
		for i := range changes {
			key := randomKey(random)
			changes[i].Key = key
			delete(model, string(key))
			if step/25%2 == 0 && random.IntN(4) > 0 { // alternate between growing and shrinking
				changes[i].Value = bytes.Repeat([]byte{byte(i)}, random.IntN(2<<random.IntN(13)))
				model[string(key)] = string(changes[i].Value)
			}
		}
		checkpoint := state.Checkpoint{Offset: int64(step), TopicID: [16]byte{15: 1}, Time: 7}
		Must(t, s.Apply(changes, checkpoint))
		for _, change := range changes {
			clear(change.Key)
			clear(change.Value)
		}
		if step == 120 {
			Must(t, s.Clear())
			model, checkpoint = map[string]string{}, state.Checkpoint{}
		}
		if step%60 == 0 {
			Must(t, s.Close())
			s = Open(t, backend, at)
		}
		if got := s.Checkpoint(); got != checkpoint {
			t.Fatalf("step %d: checkpoint %v, want %v", step, got, checkpoint)
		}
		compareRange(t, s, model, randomKey(random), randomKey(random), step%2 == 0)
	}
	Must(t, s.Close())
}

// randomKey returns a short key, possibly nil. The keys are often prefixes of each other.
func randomKey(random *rand.Rand) (key []byte) {
	for range random.IntN(6) {
		key = append(key, "\x00a\xff"[random.IntN(3)])
	}
	return key
}

func compareRange(
	t *testing.T, s state.Store, model map[string]string, from, to []byte, reverse bool,
) {
	compareGet := func(key []byte) {
		want, exists := model[string(key)]
		got, found, err := s.Get([]byte("dst"), key)
		if err != nil || found != exists || string(got) != "dst"+want {
			t.Fatalf("Get(%q) = %.20q, %v, %v; want %.20q, %v", key, got, found, err, want, exists)
		}
	}
	compareGet(from)
	want := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(key string) bool {
		return key < string(from) || to != nil && key >= string(to)
	})
	if reverse {
		slices.Reverse(want)
	}
	for _, limit := range []int{2, len(want) + 1} {
		var got []string
		Must(t, s.Range(from, to, reverse, func(key, value []byte) bool {
			if compareGet(key); string(value) != model[string(key)] {
				t.Fatalf("Range has the wrong value for %q", key)
			}
			got = append(got, string(key))
			return len(got) < limit
		}))
		if want := want[:min(limit, len(want))]; !slices.Equal(got, want) {
			t.Fatalf("Range(%q, %q, %v) = %q, want %q", from, to, reverse, got, want)
		}
	}
}

func storesAreSeparate(t *testing.T, backend state.Backend) {
	parent, long := t.TempDir(), strings.Repeat("é", 300)
	openAll := func() (stores []state.Store) {
		for i, name := range []string{"a", "a", "../a", long + "1", "", long + "2"} {
			stores = append(stores, Open(t, backend, state.Location{
				Dir: filepath.Join(parent, "state"), Name: name, Partition: int32(i % 2)}))
		}
		return stores
	}
	for i, s := range openAll() {
		Must(t, errors.Join(AppendBatch(s), s.Clear()))
		for range i {
			Must(t, AppendBatch(s))
		}
		Must(t, s.Close())
	}
	for i, s := range openAll() {
		if got := s.Checkpoint().Offset; got != int64(i*batchKeys) {
			t.Errorf("store %d is at offset %d, want %d", i, got, i*batchKeys)
		}
		Must(t, errors.Join(CheckBatches(s), s.Close()))
	}
	if entries, err := os.ReadDir(parent); len(entries) != 1 {
		t.Errorf("files outside the state directory: %v, %v", entries, err)
	}
}

func concurrentReads(t *testing.T, backend state.Backend) {
	dir := t.TempDir()
	read := Open(t, backend, state.Location{Dir: dir, Name: "read"})
	written := Open(t, backend, state.Location{Dir: dir, Name: "written"})
	Must(t, AppendBatch(read))
	var readers sync.WaitGroup
	errs := make([]error, 8)
	for i := range errs {
		readers.Go(func() { errs[i] = CheckBatches(read) })
		Must(t, errors.Join(AppendBatch(written), CheckBatches(written)))
	}
	readers.Wait()
	Must(t, errors.Join(errors.Join(errs...), read.Close(), written.Close()))
}

// corruptFiles corrupts one file at a time. The store must match its checkpoint
// or report ErrCorrupt, and be usable afterwards.
func corruptFiles(t *testing.T, backend state.Backend) {
	original := t.TempDir()
	s := Open(t, backend, state.Location{Dir: original})
	Must(t, errors.Join(AppendBatch(s), s.Close()))
	var log bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&log, nil))
	files := os.DirFS(original)
	Must(t, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(files, name)
		if len(data) == 0 {
			return err
		}
		data[len(data)/2] ^= 0x10
		for _, corrupt := range [][]byte{data, data[:len(data)/2], nil} {
			dir := t.TempDir()
			Must(t, errors.Join(os.CopyFS(dir, files), os.Remove(filepath.Join(dir, name))))
			if corrupt != nil {
				Must(t, os.WriteFile(filepath.Join(dir, name), corrupt, 0o600))
			}
			s := Open(t, backend, state.Location{Dir: dir, Logger: logger})
			if errors.Is(CheckBatches(s), state.ErrCorrupt) {
				Must(t, s.Clear())
			}
			if err := errors.Join(AppendBatch(s), CheckBatches(s), s.Close()); err != nil {
				return fmt.Errorf("%s with %d of %d bytes: %w", name, len(corrupt), len(data), err)
			}
		}
		return nil
	}))
	if !strings.Contains(log.String(), "will be restored") {
		t.Errorf("the log does not mention the restore: %q", &log)
	}
}
