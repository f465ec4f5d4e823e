package pattern

import (
	"errors"
	"math"
	"regexp"
	"regexp/syntax"

	"odradek/core/assert"
)

// Limits on the regular expressions that clients send.
const (
	// bytesMax limits an expression's length, because it may be stored with every member of a group.
	bytesMax = 4096
	// sizeMax limits the compiled program, in instructions, because nested repetitions multiply its
	// size. 10,000 instructions take a few hundred kilobytes of memory, and matching then takes at
	// worst about 100 microseconds per byte of input.
	sizeMax = 10_000
)

// Pattern is a compiled regular expression for matching names.
type Pattern struct {
	compiled *regexp.Regexp
	// Size is the approximate number of instructions in the compiled program.
	Size int
}

// Matches reports whether p matches the whole name.
func (p Pattern) Matches(name string) bool {
	at := p.compiled.FindStringIndex(name)
	return at != nil && at[0] == 0 && at[1] == len(name)
}

// Compile compiles a regular expression. If it is invalid or too large, reason is a lower-case
// phrase for use in an error message.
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
	// With leftmost-longest matching, a match of the whole name is always found if one exists.
	compiled := regexp.MustCompile(text)
	compiled.Longest()
	return Pattern{compiled, size}, ""
}

// sizeOf estimates the number of instructions that tree compiles to, up to math.MaxInt32.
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
