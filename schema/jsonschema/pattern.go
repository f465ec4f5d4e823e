package jsonschema

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"sync"
	"time"

	"github.com/dlclark/regexp2/v2"
)

const (
	// programBytesMax bounds the syntax tree or the program of one pattern.
	programBytesMax = 24 << 20
	// keptBytesMax bounds the programs that a schema keeps. Others are compiled for each use.
	keptBytesMax = 64 << 20

	// backtrackingMax bounds the time of one validation in patterns that RE2 cannot run.
	backtrackingMax = time.Second
	// backtrackingSlotsMax bounds the stack of one such match, in words.
	backtrackingSlotsMax = 4 << 20
	backtrackingBytesMax = 10_000 // of such a pattern
)

var errBacktracking = errors.New("validation exceeds its time limit in the pattern")

// patterns has the regular expressions of one schema.
type patterns struct {
	known map[string]*pattern
	list  []*pattern
}

// pattern is a regular expression. It runs in linear time, unless it needs lookaround,
// backreferences or large counts. It is compiled on first use, which in a registry is rare.
type pattern struct {
	text   string
	prefix string // what every matching string begins with
	err    error  // why it cannot be evaluated

	size         int // the instructions that can run for each character
	programBytes int
	compileSteps int // zero if the program is kept
	timed        bool
	program      func() (matcher, error)
}

type matcher func(string) (bool, error)

func (ps *patterns) add(m *meter, text string) *pattern {
	if p := ps.known[text]; p != nil {
		return p
	}
	p := &pattern{text: text}
	if err := p.plan(m); err != nil {
		p.err = fmt.Errorf("cannot evaluate the pattern %.200q: %.200s; rewrite it", text, err.Error())
		m.hold(textBytes(p.err.Error()))
	}
	m.hold(320 + textBytes(p.prefix))
	if ps.known == nil {
		ps.known = map[string]*pattern{}
	}
	ps.known[text] = p
	ps.list = append(ps.list, p)
	return p
}

// reserve holds the memory of as many programs as fit.
func (ps *patterns) reserve(m *meter) {
	limit := min(m.bytes+keptBytesMax, heapBytesMax)
	for _, p := range ps.list {
		if p.err == nil && m.bytes+p.programBytes <= limit {
			m.hold(p.programBytes)
			p.program = sync.OnceValues(p.program)
			p.compileSteps = 0
		}
	}
}

// plan checks the syntax and selects an engine.
func (p *pattern) plan(m *meter) error {
	t := translate(m, p.text)
	if t.err != nil {
		return t.err
	}
	expression := t.out.String()
	if t.treeBytes() > programBytesMax {
		return errPatternSize
	}
	m.hold(2 * len(expression))
	p.compileSteps = t.parseSteps()
	m.charge(p.compileSteps)
	backtrackingBytes := t.backtrackingBytes()
	tree, err := syntax.Parse(expression, syntax.Perl)
	// The tree hides alternatives that RE2 has merged into a class.
	p.timed = err != nil || !isFlat(tree) || strings.Contains(expression, "|")
	if err == nil {
		p.prefix = anchoredPrefix(tree)
		p.size = programSize(tree)
		p.programBytes = 1<<10 + t.treeBytes() + 100*p.size
		// RE2 copies x for each count of x{1,1000}. If backtracking is linear too, size decides.
		preferred := p.timed || p.programBytes <= backtrackingBytes
		if preferred && p.programBytes <= programBytesMax {
			p.timed = false
			p.compileSteps += p.size
			p.program = func() (matcher, error) { return compileLinear(expression) }
			return nil
		}
	}
	if p.timed && len(p.text) > backtrackingBytesMax {
		return fmt.Errorf("a pattern that RE2 cannot run is limited to %d bytes", backtrackingBytesMax)
	}
	p.size = len(p.text)
	p.programBytes = backtrackingBytes
	p.compileSteps += 200 + 4*len(expression)
	p.program = func() (matcher, error) { return p.compileBacktracking(expression) }
	m.charge(p.compileSteps)
	_, err = p.program()
	return err
}

func compileLinear(expression string) (matcher, error) {
	// The empty group prevents a one-pass program, which copies a class for each instruction.
	program, err := regexp.Compile("()" + expression)
	return func(s string) (bool, error) { return program.MatchString(s), nil }, err
}

func (p *pattern) compileBacktracking(expression string) (matcher, error) {
	stack := regexp2.OptionMaxBacktrackingStackSize(backtrackingSlotsMax)
	order := regexp2.OptionMaintainCaptureOrder()
	program, err := regexp2.Compile(expression, regexp2.RE2, order, stack)
	if err != nil {
		return nil, err
	}
	if p.timed {
		program.MatchTimeout = backtrackingMax
	}
	return program.MatchString, nil
}

// overlaps reports whether a string may match both patterns.
func (p *pattern) overlaps(q *pattern) bool {
	return strings.HasPrefix(p.prefix, q.prefix) || strings.HasPrefix(q.prefix, p.prefix)
}

func (p *pattern) matches(m *meter, s string) bool {
	if p.err != nil {
		abortf("%w: %w", errUndecided, p.err)
	}
	m.charge(1 + len(p.prefix)/256)
	if !strings.HasPrefix(s, p.prefix) {
		return false
	}
	m.charge(p.compileSteps + len(s)*p.size/256)
	match, err := p.program()
	if err != nil {
		abortf("%w: pattern %.200q: %.200s", errUndecided, p.text, err.Error())
	}
	var start time.Time
	if p.timed {
		start = time.Now()
	}
	matched, err := match(s)
	if p.timed {
		m.backtracking += time.Since(start)
	}
	if errors.Is(err, regexp2.ErrBacktrackingStackLimit) {
		abortf("%w: the pattern %.200q exceeds its memory limit; simplify it", errUndecided, p.text)
	}
	if err != nil || m.backtracking > backtrackingMax {
		abortf("%w %.200q", errBacktracking, p.text)
	}
	return matched
}

// programSize estimates the instructions of a pattern, in which RE2 expands counted repetitions.
func programSize(tree *syntax.Regexp) int {
	size := 1
	switch tree.Op {
	case syntax.OpLiteral:
		size = len(tree.Rune)
	case syntax.OpAlternate:
		size = len(tree.Sub)
	case syntax.OpCapture, syntax.OpStar:
		size = 2
	}
	for _, sub := range tree.Sub {
		size += programSize(sub)
	}
	return size * max(1, tree.Min, tree.Max)
}

// isFlat reports whether a pattern is an anchored sequence of characters, of which at most one is
// repeated. Backtracking then has a single choice to make.
func isFlat(tree *syntax.Regexp) bool {
	if tree.Op != syntax.OpConcat || tree.Sub[0].Op != syntax.OpBeginText {
		return false
	}
	repetitions := 0
	for _, part := range tree.Sub {
		if part.Op == syntax.OpRepeat {
			repetitions++
			part = part.Sub[0]
		}
		if len(part.Sub) > 0 {
			return false
		}
	}
	return repetitions <= 1
}

func anchoredPrefix(tree *syntax.Regexp) string {
	if tree.Op == syntax.OpConcat && len(tree.Sub) > 1 && tree.Sub[0].Op == syntax.OpBeginText &&
		tree.Sub[1].Op == syntax.OpLiteral && tree.Sub[1].Flags&syntax.FoldCase == 0 {
		return string(tree.Sub[1].Rune)
	}
	return ""
}
