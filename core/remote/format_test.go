package remote

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/base/textsum"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
)

// formatFile has a key and an object on each line. Buckets outlive releases: a change may add
// optional fields to it, and must raise format for anything else.
const formatFile = "testdata/format1.txt"

func sampleOwner() Owner {
	return Owner{ClusterID: "cluster", Generation: 2, Witnesses: []ID{ID(testPartition.Topic)},
		Metadata: Position{2, 40, 3, 7000}}
}

func sampleTopic() Topic {
	return Topic{ID: ID(restored(1).Topic), Name: "events", State: Deleted, Generation: 2,
		Partitions: 4, ReplicationFactor: 3, Configs: map[string]string{"retention.ms": "-1"},
		DeletedAt: 8000, WaitedMs: 60_000, Metadata: Position{2, 41, 3, 8000}}
}

func TestFormatIsWrittenUnchanged(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		b := w.direct()
		w.commit(t, openTransactions())
		_, err := b.Claim(t, restored(1), 2, 6000)
		suite.NoError(w, err)
		m, err := b.Manifest(t, testPartition)
		suite.NoError(w, err)
		m = m.Next(Writer{2, 2})
		suite.NoError(w, change(t, b, m, new(model), 2))
		suite.NoError(w, b.Trim(t, m, 1))
		m.Mirror = true
		suite.NoError(w, b.Commit(t, m))
		suite.NoError(w, b.SwapOwner(t, new(sampleOwner())))
		suite.NoError(w, b.SwapTopic(t, new(sampleTopic())))
	})
	var text strings.Builder
	for _, key := range w.store.Keys("") {
		if data := w.store.Peek(key); strings.HasSuffix(key, ".segment") {
			fmt.Fprintf(&text, "%s %x\n", key, data)
		} else {
			fmt.Fprintf(&text, "%s %s", key, data)
		}
	}
	script.Check(t, formatFile, text.String())
}

// frozenWorld returns a store with the objects of formatFile.
func frozenWorld(t tester) *world { return loadWorld(t, formatFile) }

func loadWorld(t tester, file string) *world {
	w := newWorld(t)
	text, err := os.ReadFile(file)
	suite.NoError(w, err)
	for line := range bytes.Lines(text) {
		key, data, _ := bytes.Cut(line, []byte(" "))
		if bytes.HasSuffix(key, []byte(".segment")) {
			data, err = hex.AppendDecode(nil, bytes.TrimSpace(data))
			suite.NoError(w, err)
		}
		w.store.Tamper(string(key), data)
	}
	return w
}

func TestFormatIsRead(t *testing.T) {
	w := frozenWorld(t)
	w.run(func(t *task.Task) {
		b := w.direct()
		owner, err := b.Owner(t)
		suite.NoError(w, err)
		topic, err := b.Topic(t, TopicPrefix(testPartition.Topic))
		suite.NoError(w, err)
		m, err := b.Manifest(t, testPartition)
		suite.NoError(w, err)
		entries, err := b.Segments(t, m, 0, 10)
		suite.NoError(w, err)
		var segments []Segment
		for _, e := range entries {
			s, err := b.Download(t, m, e, nil)
			suite.NoError(w, err)
			segments = append(segments, s)
		}
		owner.Version, topic.Version = "", ""
		first := openTransactions()
		first.Checksum = textsum.Sum(first.Batches)
		if diff := cmp.Diff(
			[]any{sampleOwner(), sampleTopic(), "1 13 8 4", first, []byte(plain(11, 2, 3))},
			[]any{owner, topic, fmt.Sprint(m.Start, m.End-1, m.RestoredEnd, len(segments)), segments[0],
				segments[len(segments)-1].Batches}); diff != "" {
			w.Fatalf("%s", diff)
		}
	})
}

func TestLaterFormatIsNotCorruption(t *testing.T) {
	later := textsum.Seal([]byte(`{"checksum":"` + textsum.Placeholder + `","format":2,"token":[]}`))
	if err := DecodeDocument("key", later, new(Owner)); !errors.Is(err, ErrFormat) ||
		errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v", err)
	}
}

func TestRestoredIDIsNewAndKeepsTheDirectory(t *testing.T) {
	for _, random := range []uint64{0, 1, 0x0d0e0f10, 1<<64 - 1} {
		if id := restored(random); id == testPartition || ManifestKey(id) != ManifestKey(testPartition) {
			t.Errorf("%x yields %v", random, id)
		}
	}
}

func FuzzParseName(f *testing.F) {
	f.Add("00000000000000000005-8-2-1-0000000000000003.segment", int64(5), 0)
	f.Add("00000000000000000005-11-2--1-ffffffffffffffff.2.page", int64(1<<62), 3)
	f.Fuzz(func(t *testing.T, text string, number int64, level int) {
		if name, ok := ParseName(text); ok && (name.String() != text || name.Level < 0) {
			t.Errorf("%q is parsed as %+v", text, name)
		}
		want := Name{kafka.Offset(max(number, 0)), kafka.Offset(number),
			Writer{number, kafka.LeaderEpoch(number)}, uint64(number), max(level, 0)}
		if got, ok := ParseName(want.String()); !ok || got != want {
			t.Errorf("%v is parsed as %+v", want, got)
		}
	})
}

// FuzzDecodeSegment gives the object a valid checksum, which would otherwise stop every input.
func FuzzDecodeSegment(f *testing.F) {
	s := openTransactions()
	f.Add(s.encode(), int64(len(s.Batches)), int64(5))
	f.Fuzz(func(t *testing.T, data []byte, bytes, end int64) {
		s, err := DecodeSegment(Entry{Name: Name{End: kafka.Offset(end)}, Bytes: bytes,
			Size: int64(len(data)), Checksum: textsum.Sum(data)}, data)
		if err != nil {
			return
		}
		if string(s.encode()) != string(data) {
			t.Errorf("the segment is encoded differently")
		}
		s.Markers(kafka.Offset(end), 0, 0)
		if s.Each(batch.Batch.Check) == nil {
			_ = s.Each(func(b batch.Batch) error { s.Settle(b); return nil }) // must not panic
		}
	})
}

func FuzzDecodeDocument(f *testing.F) {
	f.Add(encodeDocument(OwnerKey, 1, sampleOwner()))
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, data := range [][]byte{data, textsum.Seal(data)} {
			err := DecodeDocument(OwnerKey, data, new(Owner))
			if err != nil && errors.Is(err, ErrCorrupt) == errors.Is(err, ErrFormat) {
				t.Errorf("the error is not classified: %v", err)
			}
		}
	})
}

// FuzzManifest checks that no operation panics on a manifest that can be read.
func FuzzManifest(f *testing.F) {
	key := ManifestKey(testPartition)
	var e envelope
	if err := json.Unmarshal(frozenWorld(f).store.Peek(key), &e); err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(e.Value), int64(6))
	f.Add(bytes.Replace(e.Value, []byte(`"mirror":true,`), nil, 1), int64(0))
	f.Fuzz(func(t *testing.T, value []byte, offset int64) {
		if !json.Valid(value) {
			return
		}
		w := frozenWorld(t)
		defer w.loop.Close()
		w.store.Tamper(key, encodeDocument(key, 1, json.RawMessage(value)))
		w.run(func(t *task.Task) {
			b := w.direct()
			m, err := b.Manifest(t, testPartition)
			if err != nil {
				return
			}
			// Errors are expected, because the manifest may refer to objects that do not exist.
			entries, _ := b.Segments(t, m, kafka.Offset(offset), 10)
			for _, e := range entries {
				_, _ = b.Download(t, m, e, nil)
			}
			if next := m.Next(m.Writer); b.Trim(t, next, kafka.Offset(offset)) == nil {
				suite.NoError(w, next.check())
			}
			_, _ = b.Claim(t, restored(2), 3, 0)
		})
	})
}
