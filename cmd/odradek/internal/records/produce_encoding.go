package records

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"golang.org/x/text/encoding/unicode"
)

const (
	// sniffBytes is how much input decides whether it is text.
	sniffBytes = 8 << 10
	// byteOrderMark is in UTF-8.
	byteOrderMark = "\ufeff"
	// notUTF16 has the characters that show that input is not UTF-16 text. The decoder replaces an
	// invalid code unit with U+FFFD, and UTF-32 decodes to text with NULs.
	notUTF16 = "\ufffd\x00"
)

var errUTF16 = errors.New("the input starts as UTF-16 but has an invalid character, U+FFFD or a " +
	"NUL here; save it as UTF-8, or send its bytes with --raw")

// decode returns the input, converted to UTF-8 if it starts with a UTF-16 byte-order mark, and sets
// isText and isUTF16. Like Git and grep, it takes a NUL near the start to mean binary data. It
// waits for only two bytes, so as not to delay interactive input.
func (s *scanner) decode(in io.Reader) io.Reader {
	buffered := bufio.NewReaderSize(in, sniffBytes)
	in = buffered
	start, err := buffered.Peek(2)
	if err != nil { // a terminal reports the end of input only once
		in = io.MultiReader(bytes.NewReader(start), errorReader{err})
	}
	if mark := string(start); mark == "\xff\xfe" || mark == "\xfe\xff" {
		s.isText = true
		s.isUTF16 = true
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder().Reader(in)
	}
	start, _ = buffered.Peek(buffered.Buffered()) // it does not read
	s.isText = bytes.IndexByte(start, 0) < 0
	return in
}

type errorReader struct{ err error }

// Read implements io.Reader.
func (r errorReader) Read([]byte) (int, error) { return 0, r.err }
