package remote

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/task"
)

func (b *Bucket) chunkBytes() int64 { return cmp.Or(b.ChunkBytes, DefaultChunkBytes) }

// IsDivisible reports whether reading parts of a segment is possible and worth a request.
func (b *Bucket) IsDivisible(e Entry) bool {
	_, ok := b.Store.(env.RangeReader)
	return ok && e.Bytes > b.chunkBytes()
}

// Index reads a segment's index. The result is empty if the segment has none or is not divisible.
func (b *Bucket) Index(t *task.Task, m *Manifest, e Entry) (Index, error) {
	s, err := b.indexedTrailer(t, m, e)
	return Index{Chunks: s.Chunks, Aborted: s.Aborted}, err
}

// DeriveIndex returns the index of a downloaded segment, even if its object has none.
func (b *Bucket) DeriveIndex(t *task.Task, s *Segment) Index {
	x := Index{Chunks: s.Chunks, Aborted: s.Aborted}
	if len(x.Chunks) == 0 {
		b.onWorker(t, func() { x.Chunks = divide(s.Batches, b.chunkBytes()) })
	}
	return x
}

// Trailer is like Download, but returns no batches. It reads and verifies them only if the segment
// has no index or is not divisible.
func (b *Bucket) Trailer(t *task.Task, m *Manifest, e Entry) (Segment, error) {
	s, err := b.indexedTrailer(t, m, e)
	if err != nil || len(s.Chunks) > 0 {
		return s, err
	}
	s, err = b.Download(t, m, e, nil)
	s.Batches = nil
	s.Producers = slices.Clone(s.Producers) // frees the batches
	return s, err
}

// indexedTrailer reads a segment's trailer. The result is zero if that cannot be verified alone.
func (b *Bucket) indexedTrailer(t *task.Task, m *Manifest, e Entry) (Segment, error) {
	q := env.RangeRequest{Key: m.Key(e.Name), Offset: e.Bytes, Length: e.Size - e.Bytes}
	if !b.IsDivisible(e) || q.Length < abortedSize+footerSize {
		return Segment{}, nil
	}
	var s Segment
	err := b.readRange(t, e, q, func(data []byte) (err error) {
		s, err = decodeIndexedTrailer(e, data)
		return err
	})
	return s, err
}

func decodeIndexedTrailer(e Entry, trailer []byte) (Segment, error) {
	s, err := parseTrailer(e, trailer)
	if errors.Is(err, ErrFormat) {
		return Segment{}, nil // only the whole object tells a later format from corruption
	}
	if err != nil || len(s.Chunks) == 0 {
		return Segment{}, err
	}
	s.Checksum = s.Chunks[len(s.Chunks)-1].Checksum
	if continueChecksum(s.Checksum, trailer) != e.Checksum {
		return Segment{}, fmt.Errorf("%w: checksum mismatch in the trailer", ErrCorrupt)
	}
	return s, nil
}

// Part is the chunks [First, End) of a divisible segment.
type Part struct {
	Index
	First, End int
}

// Bytes returns the size of the part's batches.
func (p Part) Bytes() int64 { return p.Before(p.End).EndPosition - p.Before(p.First).EndPosition }

// DownloadPart is like Download for a part that is not empty. The result has no producer state.
func (b *Bucket) DownloadPart(t *task.Task, m *Manifest, e Entry, p Part, buffer []byte) (
	Segment, error) {
	previous := p.Before(p.First)
	q := env.RangeRequest{Key: m.Key(e.Name), Offset: previous.EndPosition, Length: p.Bytes(),
		Buffer: buffer}
	var s Segment
	err := b.readRange(t, e, q, func(data []byte) error {
		if err := verifyChunks(previous, p.Chunks[p.First:p.End], data); err != nil {
			return err
		}
		s = Segment{Batches: data, Aborted: p.Aborted, Checksum: textsum.Sum(data)}
		return nil
	})
	return s, err
}

// readRange reads a range of a segment, and passes it to verify on a worker thread.
func (b *Bucket) readRange(t *task.Task, e Entry, q env.RangeRequest,
	verify func([]byte) error) error {
	err := b.retry(t, func(attempt int) error {
		r, err := b.getRange(t, q, attempt)
		q.Buffer = nil // the store may still write to it
		if err != nil {
			return err
		}
		if r.Size != e.Size || int64(len(r.Data)) != q.Length {
			return fmt.Errorf("%w: it does not have %d bytes", ErrCorrupt, e.Size)
		}
		b.onWorker(t, func() { err = verify(r.Data) })
		return err
	})
	return wrap("read", q.Key, err)
}

// getRange makes one request to a store that is an env.RangeReader.
func (b *Bucket) getRange(t *task.Task, q env.RangeRequest, attempt int) (env.ObjectRange, error) {
	q.Deadline = t.Now().Plus(requestTimeout << attempt)
	q.IdleTimeout = requestTimeout
	return b.Store.(env.RangeReader).GetRange(t, q)
}

// Check fails with env.ErrNotExist if a segment's object is missing or truncated. It downloads no
// intact object.
func (b *Bucket) Check(t *task.Task, m *Manifest, e Entry) error {
	key := m.Key(e.Name)
	err := b.retry(t, func(attempt int) error {
		complete, err := b.hasBytes(t, key, e.Size, attempt)
		if err == nil && !complete {
			return fmt.Errorf("it is truncated: %w", env.ErrNotExist)
		}
		return err
	})
	return wrap("read", key, err)
}

// hasBytes reports whether an object has at least a size.
func (b *Bucket) hasBytes(t *task.Task, key string, size int64, attempt int) (bool, error) {
	if _, ok := b.Store.(env.RangeReader); ok {
		r, err := b.getRange(t, env.RangeRequest{Key: key, Length: 1}, attempt)
		return r.Size >= size, err
	}
	_, err := b.Store.Get(t, env.GetRequest{Key: key, BytesMax: size - 1,
		Deadline: t.Now().Plus(requestTimeout << attempt), IdleTimeout: requestTimeout})
	if errors.Is(err, env.ErrTooLarge) {
		return true, nil
	}
	return false, err
}
