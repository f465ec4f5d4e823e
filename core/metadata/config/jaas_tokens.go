package config

import (
	"errors"
	"fmt"
	"strings"
)

// jaasToken is a word or a quoted string, or else a punctuation mark.
type jaasToken struct {
	text string
	mark byte
	line int
}

// jaasTokens splits text as java.io.StreamTokenizer does for JAAS. It also accepts unquoted numbers
// and punctuation, which Java rejects.
func jaasTokens(text string) (tokens []jaasToken, err error) {
	text = strings.Join(splitLines(text), "\n")
	for line := 1; text != ""; {
		token, rest := jaasToken{line: line}, text[1:]
		switch c := text[0]; {
		case isJavaSpace(rune(c)):
		case strings.HasPrefix(text, "/*"):
			_, rest, _ = strings.Cut(text[2:], "*/")
		case c == '/': // in Java a single slash starts a comment
			_, rest, _ = strings.Cut(text, "\n")
		case c == '#':
			err = errors.New("# does not start a comment in JAAS: write //, or quote the value")
		case strings.IndexByte("=;{}", c) >= 0:
			token.mark = c
			tokens = append(tokens, token)
		case c == '"' || c == '\'':
			token.text, rest, err = cutQuoted(text)
			tokens = append(tokens, token)
		default:
			token.text, rest, err = cutWord(text)
			tokens = append(tokens, token)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		line, text = line+strings.Count(text[:len(text)-len(rest)], "\n"), rest
	}
	return tokens, nil
}

// cutWord takes an unquoted word from the front of text.
func cutWord(text string) (word, rest string, err error) {
	end := 0
	for end < len(text) && text[end] > ' ' && strings.IndexByte(`=;{}"'`, text[end]) < 0 &&
		!strings.HasPrefix(text[end:], "//") && !strings.HasPrefix(text[end:], "/*") {
		end++
	}
	word, rest = text[:end], text[end:]
	if strings.ContainsAny(word, "“”„‘’") {
		return "", "", errors.New(`replace typographic quotation marks with "`)
	}
	// In Java, a slash in an unquoted value starts a comment. If the closing semicolon is on the same
	// line, the comment hides it and Java rejects the text, so accepting the whole word changes no
	// working configuration. Otherwise Java silently truncates the value, which may be a password, so
	// reject that case.
	if strings.Contains(word, "/") {
		if next := strings.IndexAny(rest, ";\n"); next < 0 || rest[next] != ';' {
			return "", "", errors.New("an unquoted value contains a slash: put it in quotation marks")
		}
	}
	return word, rest, nil
}

// cutQuoted removes a quoted string from the front of text. As in Java, a line break also ends the
// string. Single-letter and octal escapes are supported, but \u is not.
func cutQuoted(text string) (quoted, rest string, err error) {
	var out strings.Builder
	for i := 1; i < len(text); i++ {
		c := text[i]
		if c == text[0] || c == '\n' {
			return out.String(), text[i+1:], nil
		}
		if c == '\\' && i+1 < len(text) {
			if code, digits := leadingOctal(text[i+1:]); digits > 0 {
				out.WriteRune(code)
				i += digits
				continue
			}
			i++
			c = text[i]
			if at := strings.IndexByte("abfnrtv", c); at >= 0 {
				c = "\a\b\f\n\r\t\v"[at]
			}
		}
		out.WriteByte(c)
	}
	return "", "", errors.New("a quotation mark is not closed, or a value contains a line break")
}

// leadingOctal reads up to three octal digits, as long as they fit into a byte.
func leadingOctal(text string) (code rune, digits int) {
	for digits < min(3, len(text)) && text[digits] >= '0' && text[digits] <= '7' && code < 0o40 {
		code = code*8 + rune(text[digits]-'0')
		digits++
	}
	return code, digits
}
