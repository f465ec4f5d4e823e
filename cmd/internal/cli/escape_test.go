package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"odradek/core/base/readable"
)

func TestEscape(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"orders", "orders"},
		{"caf\u00e9 \U0001F600 \uFFFD \\", "caf\u00e9 \U0001F600 \uFFFD \\"},
		{"\x1b[2Jred\x07", `\x1b[2Jred\a`},
		{"a\r\n\tb\x00\x7f", `a\r\n\tb\x00\x7f`},
		{"\u009b31m", `\u009b31m`},
		{"\u202egnp.exe", `\u202egnp.exe`},
		{"caf\xe9 \"x\"", `caf\xe9 "x"`},
	} {
		if got := Escape(c.text); got != c.want {
			t.Errorf("%q is shown as %s, want %s", c.text, got, c.want)
		}
	}
}

// Control characters are escaped on a terminal and in JSON, and pass through a pipe unchanged.
func TestTableWithControlCharacters(t *testing.T) {
	const name = "\x1b[31m\u009bred\u202e"
	for _, c := range []struct {
		terminal bool
		want     string
	}{
		{true, "GROUP\n" + `\x1b[31m\u009bred\u202e` + "\n"}, {false, name + "\n"},
	} {
		rows := &Table{Columns: []string{"group"}}
		rows.Add(name)
		var out bytes.Buffer
		if err := (&Console{Out: &out, OutTerminal: c.terminal}).Print(rows, false); err != nil ||
			out.String() != c.want {
			t.Errorf("%q, %v, want %q", out.String(), err, c.want)
		}
		out.Reset()
		var read struct{ Group string }
		err := (&Console{Out: &out, OutTerminal: c.terminal}).Print(rows, true)
		if err != nil || json.Unmarshal(out.Bytes(), &read) != nil || read.Group != name ||
			strings.ContainsFunc(strings.TrimSuffix(out.String(), "\n"), readable.IsControl) {
			t.Errorf("%q, %v", out.String(), err)
		}
	}
}
