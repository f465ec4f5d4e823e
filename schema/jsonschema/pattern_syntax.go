package jsonschema

import (
	"cmp"
	"errors"
	"regexp"
	"strings"
	"unicode/utf8"
)

const (
	anyCharacter = `(?s:.)`
	// escapesMax bounds the growth of a translation within one class.
	escapesMax = 20_000
)

var (
	errPatternSize = errors.New("it is too large")

	flagGroup = regexp.MustCompile(`^\(\?([idmsuxU]*)(?:-([idmsuxU]*))?([:)])`)
	// nestedClass tells Java's [a-c[x-z]] and [\w&&[^_]] from a class with a literal [ or &.
	nestedClass = regexp.MustCompile(
		`^\[(?:\\.|[^\\])*?(?:&&(?:\[|\\[pP])|\[\^?(?:\w-\w|\\[pPdwsux]))`)
	// wideRange is the end of a range that can have thousands of characters to fold.
	wideRange = regexp.MustCompile(`-(?:\\x\{[[:xdigit:]]{3}|[^\x00-\x{7FF}])`)
)

// translator rewrites a pattern in RE2's syntax, with regexp2's extensions where RE2 has no
// equivalent. It reads ECMA-262, and those constructs of Java that ECMA-262 lacks.
type translator struct {
	*meter
	rest  string
	out   strings.Builder
	flags string   // the letters of those that are set
	outer []string // the flags outside each open group
	folds bool     // a part ignores case
	err   error
}

func translate(m *meter, text string) *translator {
	t := &translator{meter: m, rest: text}
	if strings.Count(text, `\`) > escapesMax {
		t.err = errPatternSize
	}
	for t.rest != "" && t.err == nil {
		t.out.WriteString(t.next())
		if len(t.outer) > nestingMax || t.out.Len() > programBytesMax/16 {
			t.err = errPatternSize
		}
	}
	return t
}

// treeBytes is an upper estimate of the syntax tree of the translation.
func (t *translator) treeBytes() int {
	expression := t.out.String()
	bytes := 16 * len(expression)
	for _, operator := range `([|\.*+?^$` {
		bytes += 256 * strings.Count(expression, string(operator))
	}
	bytes -= 256 * strings.Count(expression, `\x`)
	tables := strings.Count(expression, `\p`) + strings.Count(expression, `\P`)
	return bytes + tables*(12<<10)
}

// backtrackingBytes is an upper estimate of regexp2's program. To find a literal prefix, that has
// a table for each block of 256 characters in it.
func (t *translator) backtrackingBytes() int {
	expression := t.out.String()
	wide := len(expression) - utf8.RuneCountInString(expression) + strings.Count(expression, `\x{`)
	return 12<<10 + 4*t.treeBytes() + min(wide, 256)*(2<<10)
}

// parseSteps estimates the work of parsing the translation.
func (t *translator) parseSteps() int {
	steps := t.treeBytes() / 64
	if t.folds {
		steps = 4*steps + 10_000*len(wideRange.FindAllStringIndex(t.out.String(), -1))
	}
	return steps
}

func (t *translator) isSet(flag rune) bool { return strings.ContainsRune(t.flags, flag) }

func (t *translator) take(n int) string {
	taken := t.rest[:n]
	t.rest = t.rest[n:]
	return taken
}

func (t *translator) takeRune() string {
	_, size := utf8.DecodeRuneInString(t.rest)
	return t.take(size)
}

// skip consumes a prefix, and reports whether it was there.
func (t *translator) skip(prefix string) (found bool) {
	t.rest, found = strings.CutPrefix(t.rest, prefix)
	return found
}

// until consumes and returns the text before a delimiter, or the rest.
func (t *translator) until(delimiter string) (text string) {
	text, t.rest, _ = strings.Cut(t.rest, delimiter)
	return text
}

// skipComment consumes what the flag x makes insignificant.
func (t *translator) skipComment() bool {
	switch {
	case !t.isSet('x'):
		return false
	case t.skip("#"):
		t.until("\n")
	case strings.ContainsAny(t.rest[:1], " \t\n\v\f\r"):
		t.take(1)
	default:
		return false
	}
	return true
}

// next translates one construct outside a class.
func (t *translator) next() string {
	switch {
	case t.skipComment():
		return ""
	case t.skip(`\`):
		return t.escape(false)
	case t.skip("."):
		return t.dot()
	case t.rest[0] == '[':
		return t.class()
	case t.rest[0] == '(':
		return t.group()
	case t.rest[0] == ')' && len(t.outer) > 0:
		t.flags = t.outer[len(t.outer)-1]
		t.outer = t.outer[:len(t.outer)-1]
	}
	return t.takeRune()
}

func (t *translator) dot() string {
	switch {
	case t.isSet('s'):
		return anyCharacter
	case t.isSet('d'):
		return `[^\n]`
	}
	return `[^\x0A\x0D\x{2028}\x{2029}]`
}

// group translates the beginning of a group. The engines see only the flags i and m.
func (t *translator) group() string {
	parts := flagGroup.FindStringSubmatch(t.rest[:min(len(t.rest), 20)])
	if parts == nil || parts[3] == ":" {
		t.outer = append(t.outer, t.flags)
	}
	if parts == nil {
		return t.take(1)
	}
	t.take(len(parts[0]))
	t.flags = letters("idmsxU", t.flags+parts[1], parts[2])
	t.folds = t.folds || t.isSet('i')
	changes := letters("im", parts[1], "") + "-" + letters("im", parts[2], "")
	if changes == "-" && parts[3] == ")" {
		return ""
	}
	return "(?" + strings.TrimSuffix(changes, "-") + parts[3]
}

// letters returns those of all that are included and not excluded.
func letters(all, included, excluded string) string {
	return strings.Map(func(c rune) rune {
		if strings.ContainsRune(included, c) && !strings.ContainsRune(excluded, c) {
			return c
		}
		return -1
	}, all)
}

// class translates a character class. It is Java's if it is complete as such, and either nests
// classes or begins with a literal ].
func (t *translator) class() string {
	start, err := t.rest, t.err
	java, closed := t.javaClass(0)
	text := start[:len(start)-len(t.rest)]
	t.charge(len(text))
	plain := !strings.ContainsAny(text[1:], "[&")
	bracket := strings.HasPrefix(text, "[]") || strings.HasPrefix(text, "[^]")
	if closed && (plain || (!bracket && nestedClass.MatchString(text))) {
		return java
	}
	t.rest, t.err = start[1:], err
	negated := t.skip("^")
	var members strings.Builder
	for !t.skip("]") {
		if t.rest == "" {
			t.err = errors.New("a character class is not closed")
			break
		}
		members.WriteString(t.member())
	}
	return bracketed(members.String(), negated)
}

// javaClass translates a class with unions and intersections, and reports whether it is closed.
func (t *translator) javaClass(depth int) (_ string, closed bool) {
	const classDepthMax = 16
	t.take(1)
	negated := t.skip("^")
	var required, nested, members strings.Builder
	if t.skip("]") {
		members.WriteString(`\]`)
	}
	for !t.skip("]") {
		switch {
		case t.rest == "" || depth == classDepthMax:
			return "", false
		case t.skip("&&"):
			required.WriteString("(?=" + nested.String() + bracketed(members.String(), false) + ")")
			nested.Reset()
			members.Reset()
		case t.rest[0] == '[':
			inner, closed := t.javaClass(depth + 1)
			if !closed {
				return "", false
			}
			nested.WriteString(inner + "|")
		default:
			members.WriteString(t.member())
		}
	}
	if required.Len()+nested.Len() == 0 {
		return bracketed(members.String(), negated), true
	}
	set := required.String() + "(?:" + nested.String() + bracketed(members.String(), false) + ")"
	if negated {
		set = "(?!" + set + ")" + anyCharacter
	}
	return "(?:" + set + ")", true
}

// member translates one construct inside a class.
func (t *translator) member() string {
	switch {
	case t.skipComment():
		return ""
	case t.rest[0] == '\\':
		isSet := beginsWithSet(t.rest)
		t.take(1)
		translated := t.escape(true)
		if isSet && t.skip("-") { // a set does not begin or end a range
			translated += `\-`
		}
		return translated
	case t.rest[0] == '-' && beginsWithSet(t.rest[1:]):
		return `\` + t.take(1)
	case t.rest[0] == '[' || t.rest[0] == '^':
		return `\` + t.take(1)
	}
	return t.takeRune()
}

func bracketed(members string, negated bool) string {
	if members == "" {
		negated = !negated
	}
	members = cmp.Or(members, `\s\S`)
	if negated {
		return "[^" + members + "]"
	}
	return "[" + members + "]"
}
