package readable

import (
	"strings"
	"testing"
)

func TestLine(t *testing.T) {
	const segment = "t-0/00000000000000000000.log"
	for _, c := range []struct{ text, want string }{
		{"", ""},
		{segment, segment},
		{"größe 1.5 version 1.2.3 worker-1-2.5", "größe 1.5 version 1.2.3 worker-1-2.5"},
		{"a\nb\x1b[2J\xff\u202e", `a\nb\x1b[2J\xff\u202e`},
		{"t" + strings.Repeat("x", 180) + "-0 and g" + strings.Repeat("é", 25), "tx{180}-0 and gé{25}"},
		{strings.Repeat("\xff", 1000), `\xff{1000}`},
		{"a" + strings.Repeat(" ", 30) + "b", "a" + strings.Repeat(" ", 30) + "b"},
		{"topic " + strings.Repeat("aö", 100) + " ends", "topic " + strings.Repeat("aö", 20) +
			"...(120 more)..." + strings.Repeat("aö", 20) + " ends"},
		{"in 23.127205493s, for 770.386899ms", "in 23.127s, for 770ms"},
		{"waited=26.093919ms (1.23456µs) -2.00049s", "waited=26.1ms (1.23µs) -2s"},
		{"16m42.071125903s 999.9ms 1.5s 17ns", "16m42.071s 1s 1.5s 17ns"},
		{"99999999999999999999.5s", "99999999999999999999.5s"},
	} {
		if got := Line(c.text); got != c.want {
			t.Errorf("Line(%q) = %q, want %q", c.text, got, c.want)
		}
		if again := Line(c.want); again != c.want {
			t.Errorf("Line changes its own output %q to %q", c.want, again)
		}
	}
}

func TestTextKeepsTheLayout(t *testing.T) {
	if got, want := Text("a\r\n\tb 1.23456s"), "a\\r\n\tb 1.235s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
