package remote

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"
	"testing"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
	"odradek/sim/simobjects"
)

// releasedFile is like formatFile, but release 0.4 wrote it. It must never change.
const releasedFile = "testdata/release-0.4.txt"

// testChunkBytes divides openTransactions into several chunks.
const testChunkBytes = 160

// chunked returns a direct client with small chunks.
func (w *world) chunked() *Bucket {
	b := w.direct()
	b.ChunkBytes = testChunkBytes
	return b
}

// indexed stores openTransactions with an index.
func (w *world) indexed(t *task.Task) (*Manifest, Entry) {
	m := NewManifest(testPartition)
	suite.NoError(w, upload(t, w.chunked(), m, openTransactions()))
	return m, m.Entries[0]
}

// readChunks downloads the chunks of a segment one by one, up to the first error.
func readChunks(t *task.Task, b *Bucket, m *Manifest, e Entry, x Index) ([]byte, error) {
	var batches []byte
	for i := range x.Chunks {
		s, err := b.DownloadPart(t, m, e, Part{x, i, i + 1}, nil)
		if err != nil {
			return batches, err
		}
		batches = append(batches, s.Batches...)
	}
	return batches, nil
}

func TestIndexLooksLikeTransactionsWithoutRecords(t *testing.T) {
	w := newWorld(t)
	var data []byte
	w.run(func(t *task.Task) {
		m, e := w.indexed(t)
		data = w.store.Peek(m.Key(e.Name))
	})
	script.Check(t, "testdata/indexed-segment.txt", hex.Dump(data))

	// This is how release 0.4 reads a trailer.
	want := openTransactions()
	count := int(binary.BigEndian.Uint32(data[len(data)-12:]))
	rest := data[len(want.Batches) : len(data)-12]
	var effective []AbortedTransaction
	for range count {
		var a AbortedTransaction
		n, err := binary.Decode(rest, binary.BigEndian, &a)
		suite.NoError(t, err)
		if a.LastOffset >= 0 {
			effective = append(effective, a)
		}
		rest = rest[n:]
	}
	if count == len(effective) || !slices.Equal(effective, want.Aborted) ||
		!bytes.Equal(rest, want.Producers) {
		t.Errorf("got %d entries, the transactions %v and the producers %x", count, effective, rest)
	}
}

func TestRangesDetectEveryFlippedBit(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		b := w.chunked()
		m, e := w.indexed(t)
		intact := w.store.Peek(m.Key(e.Name))
		for bit := range 8 * len(intact) {
			data := bytes.Clone(intact)
			data[bit/8] ^= 1 << (bit % 8)
			w.store.Tamper(m.Key(e.Name), data)
			var batches []byte
			s, err := b.Trailer(t, m, e)
			if err == nil {
				batches, err = readChunks(t, b, m, e, Index{Chunks: s.Chunks})
			}
			if !errors.Is(err, ErrCorrupt) || !bytes.HasPrefix(intact, batches) {
				w.Fatalf("bit %d: got %d bytes and %v", bit, len(batches), err)
			}
		}
	})
}

func TestIndexOfAnotherSegmentIsRejected(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		m, e := w.indexed(t)
		other := openTransactions()
		other.Batches[15]++ // the leader epoch
		u, err := w.chunked().Prepare(t, other, e.Base, e.Writer, 0)
		suite.NoError(w, err)
		w.store.Tamper(m.Key(e.Name), u.data)
		if _, err := w.chunked().Index(t, m, e); !errors.Is(err, ErrCorrupt) {
			w.Fatalf("got %v", err)
		}
	})
}

func TestTrailerAndCheckReadNoBatches(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		m, e := w.indexed(t)
		b := w.faulty(scripted())
		b.ChunkBytes = testChunkBytes
		for _, wantBytes := range []int64{e.Size - e.Bytes + 1, 2 * e.Size} {
			w.store.Bytes[simobjects.Get] = 0
			suite.NoError(w, b.Check(t, m, e))
			s, err := b.Trailer(t, m, e)
			suite.NoError(w, err)
			want := openTransactions()
			if !slices.Equal(s.Aborted, want.Aborted) || !bytes.Equal(s.Producers, want.Producers) {
				w.Fatalf("got %+v", s)
			}
			if n := w.store.Bytes[simobjects.Get]; n > wantBytes {
				w.Fatalf("downloaded %d bytes, want %d", n, wantBytes)
			}
			b.Store = struct{ env.ObjectStore }{b.Store} // has no ranges
		}
	})
}

func TestReleasedSegmentsAreReadReproducedAndRebuilt(t *testing.T) {
	w := loadWorld(t, releasedFile)
	w.run(func(t *task.Task) {
		b := w.chunked()
		m, err := b.Manifest(t, testPartition)
		suite.NoError(w, err)
		e := m.Entries[0]
		s, err := b.Download(t, m, e, nil)
		suite.NoError(w, err)
		if x, err := b.Index(t, m, e); err != nil || len(x.Chunks) > 0 {
			w.Fatalf("got the index %v, %v", x, err)
		}
		batches, err := readChunks(t, b, m, e, b.DeriveIndex(t, &s))
		if err != nil || !bytes.Equal(batches, openTransactions().Batches) {
			w.Fatalf("the derived index yields %x, %v", batches, err)
		}
		u := b.Reproduce(t, openTransactions(), e)
		if u == nil || !bytes.Equal(u.data, w.store.Peek(m.Key(e.Name))) {
			w.Fatalf("the segment is not reproduced")
		}
		u, err = b.examine(t, m, Entry{Name: e.Name, Size: e.Size}, 0)
		suite.NoError(w, err)
		_, err = b.Download(t, m, u.Entry, nil)
		suite.NoError(w, err)
	})
}

func TestIndexedSegmentsAreReproducedAndRebuilt(t *testing.T) {
	w := newWorld(t)
	w.run(func(t *task.Task) {
		b := w.chunked()
		m, e := w.indexed(t)
		other := openTransactions()
		other.Aborted = nil
		if b.Reproduce(t, openTransactions(), e) == nil || b.Reproduce(t, other, e) != nil {
			w.Fatalf("only equal contents must reproduce a segment")
		}
		u, err := w.direct().examine(t, m, Entry{Name: e.Name, Size: e.Size}, 0)
		suite.NoError(w, err)
		_, err = b.Index(t, m, u.Entry)
		suite.NoError(w, err)
	})
}

// FuzzIndex checks that ranges and a whole download accept the same objects.
func FuzzIndex(f *testing.F) {
	s := openTransactions()
	s.Chunks = divide(s.Batches, testChunkBytes)
	f.Add(bytes.Clone(s.Batches), s.encode()[len(s.Batches):], int64(5))
	f.Fuzz(func(t *testing.T, batches, trailer []byte, end int64) {
		data := slices.Concat(batches, trailer)
		e := Entry{Name: Name{End: kafka.Offset(end)}, Bytes: int64(len(batches)),
			Size: int64(len(data)), Checksum: textsum.Sum(data)}
		whole, _ := DecodeSegment(e, data) // an error leaves no chunks
		parts, err := decodeIndexedTrailer(e, trailer)
		x := Index{Chunks: parts.Chunks}
		for i, c := range x.Chunks {
			chunk := batches[x.Before(i).EndPosition:c.EndPosition]
			err = errors.Join(err, verifyChunks(x.Before(i), x.Chunks[i:i+1], chunk))
			if x.Find(c.End-1) != i {
				t.Errorf("chunk %d is not found", i)
			}
		}
		accepted := err == nil && len(x.Chunks) > 0
		if accepted != (len(whole.Chunks) > 0) {
			t.Fatalf("%d chunks and %v, but a download has %d", len(x.Chunks), err, len(whole.Chunks))
		}
		if accepted && !bytes.Equal(parts.encode(), trailer) {
			t.Error("the trailer is encoded differently")
		}
	})
}
