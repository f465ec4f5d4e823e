package enumerate

import (
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

const (
	replayVariable = "ENUMERATE_CASE"
	emptyPath      = "default"
)

// turn is a choice that does not take the first option.
type turn struct{ position, option int }

// path identifies a case by its turns, in order of position.
type path []turn

func (p path) optionAt(position int) int {
	for _, turn := range p {
		if turn.position == position {
			return turn.option
		}
	}
	return 0
}

func (p path) String() string {
	if len(p) == 0 {
		return emptyPath
	}
	var parts []string
	for _, turn := range p {
		parts = append(parts, fmt.Sprintf("%d:%d", turn.position, turn.option))
	}
	return strings.Join(parts, ",")
}

func parsePath(text string) (path, error) {
	if text == emptyPath {
		return nil, nil
	}
	var p path
	for part := range strings.SplitSeq(text, ",") {
		var next turn
		if _, err := fmt.Sscanf(part, "%d:%d", &next.position, &next.option); err != nil {
			return nil, fmt.Errorf("parse %q as position:option: %w", part, err)
		}
		p = append(p, next)
	}
	return p, nil
}

// replay runs one case with tracing. It ignores turns to options that do not exist.
func replay(t testing.TB, p path, body func(*Case)) *Case {
	c := &Case{TB: t, tracing: true}
	c.decide = func(options, _ int) int {
		if option := p.optionAt(c.position); 0 < option && option < options {
			return option
		}
		return 0
	}
	c.run(body)
	return c
}

// replayRequested runs the case that the environment names, and reports whether it names one.
func replayRequested(t testing.TB, body func(*Case)) bool {
	t.Helper()
	text := os.Getenv(replayVariable)
	if text == "" {
		return false
	}
	p, err := parsePath(text)
	if err != nil {
		t.Fatalf("%s: %v", replayVariable, err)
	}
	c := replay(t, p, body)
	if c.Failed() {
		t.Fatalf("%s", c.describe())
	}
	if !slices.Equal(c.taken, p) {
		t.Fatalf("this test has no case %v, or its choices have changed; run it without %s", p,
			replayVariable)
	}
	t.Logf("case %v passed:\n%s", c.taken, strings.Join(c.trace, "\n"))
	return true
}

// explain replays a failed case to describe it.
func explain(failed *Case, body func(*Case)) string {
	traced := replay(failed.TB, failed.taken, body)
	if !traced.Failed() {
		return "the body is not deterministic, because a replay passed; " + failed.describe()
	}
	return traced.describe()
}

func (c *Case) describe() string {
	variables := fmt.Sprintf("%s=%v", replayVariable, c.taken)
	if suite.Long() {
		variables += " LONG_TESTS=1"
	}
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(c.Name()), "/", "$/^") + "$"
	pattern = strings.ReplaceAll(pattern, "'", ".") // it would end the shell's quotes
	return fmt.Sprintf("choices (* marks a deviation):\n%s\n%s\nreplay: %s go test -run '%s' %s",
		strings.Join(c.trace, "\n"), strings.Join(c.failures, "\n"), variables, pattern, testedPackage())
}

// testedPackage returns the import path of the package whose tests are running.
func testedPackage() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "."
	}
	return strings.TrimSuffix(info.Path, ".test")
}
