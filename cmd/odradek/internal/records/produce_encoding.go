package records

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"unicode/utf16"
	"unicode/utf8"

	"odradek/core/metadata/config"
)

// sniffBytes is how much input decides whether it is text.
const sniffBytes = 8 << 10

var errUTF16 = errors.New("the input starts as UTF-16 but is invalid here; save it as UTF-8, or " +
	"send its bytes with --raw")

// detectEncoding returns the input, converted to UTF-8 if it is UTF-16 with a byte-order mark, and
// reports whether it is text. Like Git and grep, it takes a NUL near the start to mean binary data.
// It inspects only what the first read returns, unless that may be UTF-16, so as not to delay
// interactive input.
func detectEncoding(in io.Reader) (_ io.Reader, isText bool) {
	start, n := make([]byte, sniffBytes), 0
	var err error
	for err == nil && n < len(start) && mayBecomeUTF16(start[:n]) {
		var more int
		more, err = in.Read(start[n:])
		n += more
	}
	if start = start[:n]; err != nil {
		in = errorReader{err} // a terminal reports the end of input only once
	}
	in = io.MultiReader(bytes.NewReader(start), in)
	order := markedOrder(start)
	if order != nil && isUTF16Text(start, order) {
		return &utf16Reader{in: bufio.NewReaderSize(in, chunkBytes), order: order}, true
	}
	return in, order == nil && bytes.IndexByte(start, 0) < 0
}

func mayBecomeUTF16(start []byte) bool {
	if len(start) < 2 {
		return len(start) == 0 || start[0] >= 0xfe
	}
	order := markedOrder(start)
	return order != nil && !isUTF16Text(start, order)
}

// markedOrder returns the byte order of a leading UTF-16 byte-order mark, or nil.
func markedOrder(start []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(start, []byte(config.MarkLittleEndian)):
		return binary.LittleEndian
	case bytes.HasPrefix(start, []byte(config.MarkBigEndian)):
		return binary.BigEndian
	}
	return nil
}

// isUTF16Text distinguishes text from UTF-32 and from binary data that starts like a byte-order
// mark: text has no NUL, and at least a line ending or one other ASCII character.
func isUTF16Text(start []byte, order binary.ByteOrder) (hasASCII bool) {
	for ; len(start) >= 2; start = start[2:] {
		unit := order.Uint16(start)
		if unit == 0 {
			return false
		}
		hasASCII = hasASCII || unit == '\n' || ' ' <= unit && unit <= '~'
	}
	return hasASCII
}

type errorReader struct{ err error }

// Read implements io.Reader.
func (r errorReader) Read([]byte) (int, error) { return 0, r.err }

// utf16Reader converts UTF-16 to UTF-8. It fails on invalid input, which the decoder of
// golang.org/x/text would replace silently.
type utf16Reader struct {
	in      *bufio.Reader
	order   binary.ByteOrder
	decoded bytes.Buffer
	err     error
}

// Read implements io.Reader.
func (r *utf16Reader) Read(p []byte) (int, error) {
	for r.err == nil && r.decoded.Len() < len(p) && (r.decoded.Len() == 0 || r.in.Buffered() >= 2) {
		r.err = r.decodeRune()
	}
	if r.decoded.Len() == 0 {
		return 0, r.err
	}
	return r.decoded.Read(p)
}

func (r *utf16Reader) decodeRune() error {
	data, err := r.in.Peek(2)
	if err == nil && utf16.IsSurrogate(rune(r.order.Uint16(data))) {
		data, err = r.in.Peek(4)
	}
	if errors.Is(err, io.EOF) && len(data) > 0 {
		return errUTF16
	} else if err != nil {
		return err
	}
	c := rune(r.order.Uint16(data))
	if len(data) == 4 {
		if c = utf16.DecodeRune(c, rune(r.order.Uint16(data[2:]))); c == utf8.RuneError {
			return errUTF16
		}
	}
	r.decoded.WriteRune(c)
	_, err = r.in.Discard(len(data))
	return err
}
