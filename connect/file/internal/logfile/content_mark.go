package logfile

import (
	"bytes"
	"context"
	"hash/crc64"
	"io"
)

const (
	// MarkBytes is the maximum number of bytes that a Mark covers.
	MarkBytes  = 1024
	blockBytes = 64 << 10
)

var checksumTable = crc64.MakeTable(crc64.ECMA)

// Checksum returns the checksum that marks use.
func Checksum(b []byte) uint64 { return crc64.Checksum(b, checksumTable) }

// Mark is a position with the checksum of the bytes before it. Every file has the zero Mark.
type Mark struct {
	Position int64  `json:"position"`
	Sum      uint64 `json:"sum"`
}

// MarkAfter returns the mark at the end of text, which begins at position start. Unless start is 0,
// text must have at least MarkBytes.
func MarkAfter(start int64, text []byte) Mark {
	return Mark{start + int64(len(text)), Checksum(text[max(0, len(text)-MarkBytes):])}
}

// MarkAt returns the mark at position, or io.EOF if the content is shorter.
func (r *Reader) MarkAt(ctx context.Context, position int64) (Mark, error) {
	length := min(position, MarkBytes)
	text, err := r.Read(ctx, make([]byte, length), position-length)
	if err == nil && int64(len(text)) < length {
		return Mark{}, io.EOF
	}
	return MarkAfter(position-length, text), err
}

// Has reports whether the content has all of marks, which should be in ascending order.
func (r *Reader) Has(ctx context.Context, marks ...Mark) (bool, error) {
	for _, want := range marks {
		if got, err := r.MarkAt(ctx, want.Position); err == io.EOF {
			return false, nil
		} else if err != nil || got != want {
			return false, err
		}
	}
	return true, nil
}

// HasDataAt reports whether there is a character other than NUL at position.
func (r *Reader) HasDataAt(ctx context.Context, position int64) (bool, error) {
	text, err := r.Read(ctx, make([]byte, 4), position)
	return dataLength(text, 1) > 0, err
}

// End returns the end of the data in the first size bytes of a plain file. It excludes the NUL
// characters, of width bytes each, that a writer has preallocated.
func (r *Reader) End(ctx context.Context, size int64, width int) (Mark, error) {
	for buffer := make([]byte, 4); size > 0 && ctx.Err() == nil; {
		start := (size - 1) / int64(len(buffer)) * int64(len(buffer))
		text, err := r.Read(ctx, buffer[:size-start], start)
		if err != nil {
			return Mark{}, err
		}
		if n := dataLength(text, width); n > 0 {
			return r.MarkAt(ctx, start+int64(n))
		}
		if size = start; len(buffer) < blockBytes {
			buffer = make([]byte, blockBytes)
		}
	}
	return Mark{}, ctx.Err()
}

// EndAfter is like End, but searches forward from a mark. In a plain file it stops at a block of
// NUL characters. An archive is read to its end, which verifies its checksum.
func (r *Reader) EndAfter(ctx context.Context, end Mark, width int) (Mark, error) {
	buffer := make([]byte, blockBytes)
	for position := end.Position - end.Position%int64(width); ctx.Err() == nil; {
		start := max(0, position-MarkBytes)
		text, err := r.Read(ctx, buffer, start)
		n := dataLength(text, width)
		found := start+int64(n) > position
		if found {
			end = MarkAfter(start, text[:n])
		}
		if len(text) < len(buffer) || !found && !r.Compressed() {
			return end, err
		}
		position = start + blockBytes
	}
	return end, ctx.Err()
}

// dataLength returns the length of text without trailing NUL characters.
func dataLength(text []byte, width int) int {
	if bytes.Count(text, []byte{0}) == len(text) { // much faster than trimming
		return 0
	}
	n := len(bytes.TrimRight(text, "\x00"))
	return min(len(text), (n+width-1)/width*width)
}
