package records

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

func TestSearchIgnoresEscaping(t *testing.T) {
	// The brackets mark the expected match.
	for _, c := range []struct{ term, want string }{
		{`köln`, `{"\u00e4":"«K\u00f6ln»!"}`},
		{`köln`, `"«K\u00D6LN»"`},
		{`K\u00F6ln`, `"«Köln»"`},
		{`K\\u00f6ln`, `"«Köln»"`},
		{`😀`, `"\ud83d«\uD83D\ude00»"`},
		{`\ud83d\ude00`, `"«😀»"`},
		{`οδος`, `"«ΟΔΟ\u03a3»"`},
		{`a/b`, `"«a\/b»"`},
		{`a\/b`, `"«a\u002fb»"`},
		{`<b>&`, `"«\u003cb\u003e\u0026»"`},
		{`say "hi"`, `"«say \"hi\u0022»"`},
		{`C:\new`, `"«C:\\new»"`},
		{`a\nb`, `"«a\u000Ab»"`},
		{`"city":"Köln"`, `{«"city" : "K\u00f6ln"»}`},
		{`"city": "Köln"`, `{"body":"{«\"city\":\"K\\u00f6ln\"»}"}`},
		{`\"n\":1`, `{«"n": 1»}`},
		{`u00f6`, `"K\«u00f6»ln"`},
		{`köln`, `"K\\u00f6ln"`},
		{`köln`, `"K\u00f`},
		{`"a":"x,y"`, `{"a":"x, y"}`},
	} {
		data := []byte(strings.NewReplacer("«", "", "»", "").Replace(c.want))
		search := newTextSearch(c.term)
		if got := text(displayPreview(data, FormatAuto, 1000, search)); got != c.want ||
			search.In(data, FormatAuto) != (len(data) < len(c.want)) {
			t.Errorf("%s: got %s, want %s", c.term, got, c.want)
		}
	}
}

func FuzzSearch(f *testing.F) {
	f.Add(`\ud83d\`, `Ö😀<"\n": /`)
	f.Add(`\u00f6`, "\xb6")
	f.Fuzz(func(t *testing.T, before, term string) {
		search := newTextSearch(term)
		if from, to := search.find([]byte(before), FormatAuto); from > to || to > len(before) {
			t.Fatalf("got the range [%d, %d)", from, to)
		}
		if term == "" || !utf8.ValidString(term) {
			return
		}
		data := []byte(`"`)
		for _, unit := range utf16.Encode([]rune(before + term)) {
			data = fmt.Appendf(data, `\u%04X`, unit)
		}
		data = append(data, '"')
		for range 3 {
			if !search.In(data, FormatAuto) {
				t.Fatalf("%q is not found in %s", term, data)
			}
			data, _ = json.Marshal(string(data))
		}
	})
}

func BenchmarkSearch(b *testing.B) {
	for name, city := range map[string]string{"plain": "Bonn", "escaped": `K\u00f6ln`} {
		b.Run(name, func(b *testing.B) {
			data := []byte(strings.Repeat(`{"id":123456,"status":"paid","city":"`+city+`"}`, 20))
			search := newTextSearch("zürich")
			b.SetBytes(int64(len(data)))
			for b.Loop() {
				search.In(data, FormatAuto)
			}
		})
	}
}
