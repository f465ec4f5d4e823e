package exact

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"odradek/connect"
	"odradek/connect/internal/jsontext"
)

// Header is the name of the header.
const Header = "__odradek.exact"

func isHeader(h connect.Header) bool { return h.Key == Header }

// MayHaveUnchanged returns false if no note is Unchanged. It is much cheaper than Read.
func MayHaveUnchanged(headers []connect.Header) bool {
	i := slices.IndexFunc(headers, isHeader)
	return i >= 0 && bytes.Contains(headers[i].Value, []byte(`"unchanged"`))
}

// WithoutAddedTypes removes TimestampConverter's notes from a sink's headers, unless the original
// record has such notes too.
func WithoutAddedTypes(headers, original []connect.Header) []connect.Header {
	isType := func(n Note) bool { return n.Schema() != nil }
	notes, _ := Read(headers) // an invalid header has no notes
	if !slices.ContainsFunc(notes, isType) {
		return headers
	}
	if stored, _ := Read(original); slices.ContainsFunc(stored, isType) {
		return headers
	}
	return slices.DeleteFunc(notes, isType).Write(headers)
}

// Read returns a record's notes. Most records have none, and then it does not allocate.
func Read(headers []connect.Header) (notes Notes, _ error) {
	i := slices.IndexFunc(headers, isHeader)
	if i < 0 {
		return nil, nil
	}
	s := jsontext.Scanner{Text: string(headers[i].Value)}
	for more := s.Open('[', ']'); more; more = s.Next(']') {
		notes = append(notes, readNote(&s))
	}
	if s.End(); s.Err != nil {
		return nil, fmt.Errorf("read the header %s: %w", Header, s.Err)
	}
	return notes, nil
}

func readNote(s *jsontext.Scanner) (n Note) {
	for more := s.Open('{', '}'); more; more = s.Next('}') {
		switch s.Key() {
		case "path":
			n.Path = make([]string, 0, 3)
			for more := s.Open('[', ']'); more; more = s.Next(']') {
				n.Path = append(n.Path, s.Quoted())
			}
		case "unchanged":
			n.Unchanged = s.Skip() == "true"
		case "type":
			n.Type = s.Quoted()
		case "text":
			n.Text = s.Quoted()
		case "crc":
			n.sums = readSums(s)
		default:
			s.Skip()
		}
	}
	if len(n.Path) == 0 {
		s.Fail(errors.New("a note has no path"))
	}
	return n
}

// readSums returns the first and the last checksum of an array.
func readSums(s *jsontext.Scanner) (sums [2]uint32) {
	for first, more := true, s.Open('[', ']'); more; first, more = false, s.Next(']') {
		sum, err := strconv.ParseUint(s.Skip(), 10, 32)
		if err != nil {
			s.Fail(errors.New("a checksum is not a 32-bit integer"))
		}
		if sums[1] = uint32(sum); first {
			sums[0] = sums[1]
		}
	}
	return sums
}

// Write returns a copy of headers in which notes replace any earlier ones.
func (notes Notes) Write(headers []connect.Header) []connect.Header {
	headers = append(make([]connect.Header, 0, len(headers)+1), headers...)
	if headers = slices.DeleteFunc(headers, isHeader); len(notes) == 0 {
		return headers
	}
	text := notes.Append(make([]byte, 0, 96*len(notes)))
	return append(headers, connect.Header{Key: Header, Value: text})
}

// Append appends the value of the header.
func (notes Notes) Append(dst []byte) []byte { return appendArray(dst, notes, appendNote) }

func appendNote(dst []byte, n Note) []byte {
	dst = appendArray(append(dst, `{"path":`...), n.Path, jsontext.AppendString)
	if n.Unchanged {
		return append(dst, `,"unchanged":true}`...)
	}
	dst = jsontext.AppendString(append(dst, `,"type":`...), n.Type)
	dst = jsontext.AppendString(append(dst, `,"text":`...), n.Text)
	dst = strconv.AppendUint(append(dst, `,"crc":[`...), uint64(n.sums[0]), 10)
	if n.sums[1] != n.sums[0] {
		dst = strconv.AppendUint(append(dst, ','), uint64(n.sums[1]), 10)
	}
	return append(dst, "]}"...)
}

func appendArray[T any](dst []byte, elements []T, appendElement func([]byte, T) []byte) []byte {
	dst = append(dst, '[')
	for i, element := range elements {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendElement(dst, element)
	}
	return append(dst, ']')
}
