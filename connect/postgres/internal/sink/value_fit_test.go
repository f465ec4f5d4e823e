package sink

import (
	"math/big"
	"testing"

	"odradek/connect/data"
)

// FuzzCheckFit checks that widening ends, and that an array fits if and only if its element does.
func FuzzCheckFit(f *testing.F) {
	for _, text := range []string{"2026-03-01T01:02:03.45+02", "-1.25e3", `a"\,`, "NULL", ""} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		array := append(appendQuoted([]byte("{NULL,"), text), '}')
		for name, modifier := range map[string]int{"date": -1, "timestamp": 1, "timetz": 0, "int2": -1,
			"float4": -1, "numeric": 3<<16 + 5, "bpchar": 6, "char": -1, "bit": 2, "interval": 1} {
			m := checkFit([]byte(text), data.Value{}, sqlType{name, modifier, false})
			inArray := checkFit(array, data.Value{}, sqlType{name, modifier, true})
			if (m == nil) != (inArray == nil) {
				t.Errorf("%s: %v, but %v in an array", name, m, inArray)
			}
			if m != nil && m.Wider != "" {
				if again := checkFit([]byte(text), data.Value{}, sqlType{m.Wider, -1, false}); again != nil {
					t.Errorf("%s: %v, and then %v", name, m, again)
				}
			}
		}
	})
}

func TestDecimalsFitExactly(t *testing.T) {
	for n := int64(-120_000); n <= 120_000; n += 125 {
		text := big.NewRat(n, 1000).FloatString(4)
		m := checkFit([]byte(text), data.Value{}, sqlType{"numeric", 3<<16 + 1 + modifierOffset, false})
		if fits := n%100 == 0 && max(n, -n) < 100_000; fits != (m == nil) {
			t.Fatalf("%s in numeric(3,1): %v", text, m)
		}
	}
}
