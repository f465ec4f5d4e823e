package logfile

import (
	"encoding/binary"
	"slices"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
)

func encode(e Encoding, text string) []byte {
	var order binary.ByteOrder = binary.LittleEndian
	if e == UTF16BE || e == UTF32BE {
		order = binary.BigEndian
	}
	units := map[int]any{1: []byte(text), 2: utf16.Encode([]rune(text)), 4: []rune(text)}
	encoded, _ := binary.Append(nil, order, units[e.Width()])
	return encoded
}

func TestLinesDoNotDependOnHowTextArrives(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := rapid.SampledFrom([]Encoding{UTF8, UTF16LE, UTF16BE, UTF32LE, UTF32BE}).Draw(t, "encoding")
		ending := rapid.SampledFrom([]string{"\n", "\r\n", "\r"}).Draw(t, "ending")
		want := rapid.SliceOfN(rapid.StringMatching("[aé\u0a0d\u0100😀]{0,30}"), 1, 8).Draw(t, "lines")
		limit := rapid.IntRange(MinLineLimit, 70).Draw(t, "limit")
		text := encode(e, "\ufeff")
		for _, line := range want {
			text = append(text, encode(e, line+ending)...)
		}
		if got := DetectEncoding(text, Latin1); got != e {
			t.Fatalf("detected %s", EncodingNames[got])
		}
		var got []string
		for start, end, pieces := 0, 0, ""; start < len(text); {
			line, size := e.Next(text[start:end], limit, end == len(text))
			if size == 0 {
				end = min(len(text), end+rapid.IntRange(1, 40).Draw(t, "written"))
				continue
			}
			if !utf8.ValidString(line.Text) {
				t.Fatalf("split within a character: %q", line.Text)
			}
			if start, pieces = start+size, pieces+line.Text; !line.Continued {
				got, pieces = append(got, pieces), ""
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}

func TestTextWithoutByteOrderMark(t *testing.T) {
	for _, c := range []struct {
		fallback   Encoding
		text, want string
	}{
		{UTF8, "caf\xe9\n", "caf\xe9"}, {Latin1, "caf\xe9\n", "café"},
		{Windows1252, "\x80\x93\x9f\xa3\n", "€“Ÿ£"}, {UTF8, "o\x00k\x00\n\x00", "ok"},
		{UTF8, "\x00o\x00k\x00\n", "ok"}, {UTF16BE, "\xd8\x00\x00a\x00", "\ufffda\ufffd"},
	} {
		text := []byte(c.text)
		if line, _ := DetectEncoding(text, c.fallback).Next(text, 100, true); line.Text != c.want {
			t.Errorf("%q: got %q, want %q", c.text, line.Text, c.want)
		}
	}
}

func FuzzNextMakesProgress(f *testing.F) {
	f.Add([]byte("0123456789abcdef\r\n0123456789"), uint8(UTF8), false)
	f.Add(slices.Repeat([]byte{0xdc}, 31), uint8(UTF16LE), true)
	f.Fuzz(func(t *testing.T, text []byte, e uint8, final bool) {
		_, size := Encoding(int(e)%len(EncodingNames)).Next(text, MinLineLimit, final)
		mustProgress := len(text) >= MinLineLimit+LineLookahead || (final && len(text) > 0)
		if size > len(text) || (size == 0 && mustProgress) {
			t.Fatalf("used %d of %d bytes", size, len(text))
		}
	})
}
