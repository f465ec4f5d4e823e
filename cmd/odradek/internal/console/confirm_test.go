package console

import (
	"io"
	"strings"
	"testing"
)

func TestConfirmNeedsAnExplicitYesFromATerminal(t *testing.T) {
	for input, accepted := range map[string]bool{"y\n": true, " YES\r\n": true, "\n": false,
		"": false, "no\n": false} {
		for _, terminal := range []bool{true, false} {
			c := &Console{In: strings.NewReader(input), Err: io.Discard, InTerminal: terminal,
				ErrTerminal: true}
			if err := c.Confirm(t.Context(), false, "a risk"); (err == nil) != (accepted && terminal) {
				t.Errorf("input %q, terminal %t: %v", input, terminal, err)
			}
		}
	}
}
