package records

import (
	"bytes"
	"strings"
)

// pattern is a non-empty sequence of literal parts, between which white space is optional.
type pattern [][]byte

// jsonPattern splits a JSON fragment, which may start or end inside a string, into its tokens. It
// uses the first `":` (the end of a member's name) to tell which parts are inside strings, and
// returns nil for a fragment without one.
func jsonPattern(fragment []byte) (tokens pattern) {
	before, _, found := bytes.Cut(fragment, []byte(`":`))
	if !found {
		return nil
	}
	quotes := bytes.Count(before, []byte(`"`)) - bytes.Count(before, []byte(`\"`))
	inString, escaped, ended := quotes%2 == 0, false, true
	for _, b := range fragment {
		if b == '"' && !escaped {
			inString = !inString
		}
		escaped = b == '\\' && !escaped
		if !inString && b <= ' ' {
			ended = true
			continue
		}
		punctuation := !inString && strings.IndexByte("{}[],:", b) >= 0
		if ended || punctuation {
			tokens = append(tokens, nil)
		}
		tokens[len(tokens)-1], ended = append(tokens[len(tokens)-1], b), punctuation
	}
	return tokens
}

// find returns the range [from, to) of the first match, or zeros.
func (p pattern) find(data []byte) (from, to int) {
	for ; ; from++ {
		at := bytes.Index(data[from:], p[0])
		if at < 0 {
			return 0, 0
		}
		from += at
		rest, matches := data[from+len(p[0]):], true
		for i := 1; matches && i < len(p); i++ {
			rest, matches = bytes.CutPrefix(bytes.TrimLeft(rest, " \t\r\n"), p[i])
		}
		if matches {
			return from, len(data) - len(rest)
		}
	}
}
