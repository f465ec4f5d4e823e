package pattern

import (
	"errors"
	"math"
	"regexp"
	"regexp/syntax"

	"odradek/core/assert"
)

// Limits of regular expressions, which clients make and the broker has to run.
const (
	// bytesMax is the longest that is taken: it may be in a log with every member of a group.
	bytesMax = 4096
	// sizeMax bounds the program that one is compiled to, in instructions: repetitions of repetitions
	// multiply. 10,000 take a few hundred kilobytes and, in the worst case, some 100 microseconds for
	// each byte of a name.
	sizeMax = 10_000
)

// Pattern is a regular expression that names are held against.
type Pattern struct {
	compiled *regexp.Regexp
	// Size is about how many instructions it takes.
	Size int
}

// Matches reports whether it matches a whole name.
func (p Pattern) Matches(name string) bool {
	at := p.compiled.FindStringIndex(name)
	return at != nil && at[0] == 0 && at[1] == len(name)
}

// Compile reads a regular expression. If it cannot be taken, reason says why, as the end of a
// sentence.
func Compile(text string) (p Pattern, reason string) {
	if len(text) > bytesMax {
		return Pattern{}, "the expression is too long"
	}
	tree, err := syntax.Parse(text, syntax.Perl)
	var problem *syntax.Error
	if errors.As(err, &problem) {
		return Pattern{}, problem.Code.String()
	}
	assert.That(err == nil, "the parser returns only syntax errors")
	size := sizeOf(tree)
	if size > sizeMax {
		return Pattern{}, "the compiled expression is too large"
	}
	// Of the first match in a name the longest is looked for: if any is the whole name, it is that.
	compiled := regexp.MustCompile(text)
	compiled.Longest()
	return Pattern{compiled, size}, ""
}

// sizeOf is about how many instructions a regular expression is compiled to, at most math.MaxInt32.
func sizeOf(tree *syntax.Regexp) int {
	size := 1 + len(tree.Rune)
	for _, sub := range tree.Sub {
		size += sizeOf(sub)
	}
	if tree.Op == syntax.OpRepeat {
		size *= max(tree.Min, tree.Max, 1) + 1
	}
	return min(size, math.MaxInt32)
}
