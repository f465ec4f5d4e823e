package pattern_test

import (
	"strings"
	"testing"

	"odradek/core/pattern"
)

func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		text, name string
		reason     string
		matches    bool
	}{
		{text: "orders.*", name: "orders-1", matches: true},
		{text: "orders", name: "orders-1"},
		{text: "a|ab", name: "ab", matches: true},
		{text: "", name: "", matches: true},
		{text: "(", reason: "missing closing )"},
		{text: strings.Repeat("a", 4097), reason: "the expression is too long"},
		{text: "((a{100}){100}){2}", reason: "invalid repeat count"},
		{text: strings.Repeat("(ab){400}", 20), reason: "the compiled expression is too large"},
	} {
		p, reason := pattern.Compile(c.text)
		if reason != c.reason {
			t.Errorf("%.20q: %q, want %q", c.text, reason, c.reason)
			continue
		}
		if reason == "" && p.Matches(c.name) != c.matches {
			t.Errorf("%q and %q: %v", c.text, c.name, !c.matches)
		}
	}
}
