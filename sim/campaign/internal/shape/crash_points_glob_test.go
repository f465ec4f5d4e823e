package shape

import (
	"path"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
)

// A glob matches the same names as path.Match.
func TestGlob(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pattern := rapid.StringMatching(`[ab*]{0,6}(/[ab*]{0,6})?`).Draw(t, "pattern")
		name := rapid.StringMatching(`[ab]{0,8}(/[ab]{0,8}){0,2}`).Draw(t, "name")
		if rapid.Bool().Draw(t, "made to match") {
			name = strings.ReplaceAll(pattern, "*", "ab")
		}
		want, err := path.Match(pattern, name)
		g := globOf(pattern)
		if got := g.matches(name); err != nil || got != want {
			t.Fatalf("%q matches %q: %t, want %t (%v)", pattern, name, got, want, err)
		}
	})
}
