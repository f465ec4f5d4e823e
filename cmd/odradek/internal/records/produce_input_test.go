package records

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
	"unicode/utf8"
)

func scanAll(t *testing.T, o *produce, in io.Reader) (lines []string, err error) {
	t.Helper()
	o.delimiter = cmp.Or(o.delimiter, `\n`)
	parser, err := o.newParser()
	if err != nil {
		t.Fatal(err)
	}
	for s := parser.scan(in); ; {
		line, err := s.next()
		if err != nil {
			return lines, err
		}
		lines = append(lines, string(line))
	}
}

func inUTF16(text string, order binary.ByteOrder) string {
	data, _ := binary.Append(nil, order, utf16.Encode([]rune("\ufeff"+text)))
	return string(data)
}

func TestScan(t *testing.T) {
	wide := inUTF16("a\r\n", binary.LittleEndian)
	for _, c := range []struct {
		options  *produce
		in, want string // want has | after each line
	}{
		{&produce{}, "\ufeffa\r\n\r\n\ufeffb\rc\n\xe9\r", "a||b\rc|\xe9|"},
		{&produce{}, "\ufeff", ""},
		{&produce{}, wide + wide, "a|a|"},
		{&produce{}, "\x89PNG\r\n\x1a\n\x00", "\x89PNG\r|\x1a|\x00|"},
		{&produce{raw: true}, "\xff\xfe\x00\x01\r\n", "\xff\xfe\x00\x01\r|"},
		{&produce{}, "a", "a|"},
		{&produce{raw: true}, "\ufeffa\r\n\n", "\ufeffa\r||"},
		{&produce{}, "\x08\x96\x01\x10\r\n\x1b[0m\x01\r\n", "\x08\x96\x01\x10\r|\x1b[0m\x01|"},
		{&produce{separator: `\x10`}, "a\x10b\r\n", "a\x10b|"},
		{&produce{separator: `\r`}, "k\r\n", "k\r|"},
		{&produce{null: "NULL\r"}, "NULL\r\n", "NULL\r|"},
		{&produce{delimiter: ";"}, "a;\ufeffb", "a|\ufeffb|"},
		{&produce{raw: true}, wide, "\xff\xfea\x00\r\x00|\x00|"},
		{&produce{skipBlank: true}, "\n a\n \t\r\n", " a|"},
		{&produce{separator: `\t`}, "a\tb\r\n\r\n \n\t\n", "a\tb|\t|"},
		{&produce{delimiter: ";"}, "\ufeffa\r;b\r\n", "a\r|b\r\n|"},
		{&produce{delimiter: `\r\n`}, wide, "a|"},
		{&produce{delimiter: `\0`}, "\xff\xfea\x00b\r\x00", "\xff\xfea|b\r|"},
	} {
		lines, err := scanAll(t, c.options, strings.NewReader(c.in))
		if got := strings.Join(append(lines, ""), "|"); got != c.want || !errors.Is(err, io.EOF) {
			t.Errorf("%q: got %q, %v; want %q", c.in, got, err, c.want)
		}
	}
}

func TestChangesAreReportedEvenIfQuiet(t *testing.T) {
	for in, want := range map[string]string{"a\n\n": "", "a\nb\r\n": "CR",
		"a\n\ufeffb": "byte-order mark", inUTF16("a", binary.BigEndian): "UTF-16"} {
		var o produce
		var out strings.Builder
		_, _ = scanAll(t, &o, strings.NewReader(in))
		o.notes.print(&out, true)
		if got := out.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", in, got, want)
		}
	}
}

func TestInvalidUTF16(t *testing.T) {
	for _, tail := range []string{"b", "\x00\xd8", "\x00\xd8b\x00", "\x00\xdc\n\x00", "\x00\x00"} {
		lines, err := scanAll(t, &produce{}, strings.NewReader(inUTF16("a\n", binary.LittleEndian)+tail))
		if len(lines) != 1 || !errors.Is(err, errUTF16) {
			t.Errorf("%q: got %q, %v", tail, lines, err)
		}
	}
}

// Text has the same lines in every encoding, however it is split into reads.
func FuzzScan(f *testing.F) {
	f.Add("ü😀\r\n\n\u0a0d\u0d0a")
	f.Fuzz(func(t *testing.T, text string) {
		if lines, _ := scanAll(t, &produce{}, strings.NewReader(text)); len(lines) > len(text) {
			t.Errorf("got %d lines", len(lines))
		}
		if text = "a" + text; !utf8.ValidString(text) || strings.ContainsAny(text, notUTF16) {
			return
		}
		want, _ := scanAll(t, &produce{}, strings.NewReader(text))
		for _, in := range []string{"\ufeff" + text, inUTF16(text, binary.LittleEndian),
			inUTF16(text, binary.BigEndian)} {
			got, err := scanAll(t, &produce{}, iotest.OneByteReader(strings.NewReader(in)))
			if !slices.Equal(got, want) || !errors.Is(err, io.EOF) {
				t.Errorf("%q: got %q, %v; want %q", in, got, err, want)
			}
		}
	})
}
