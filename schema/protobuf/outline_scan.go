package protobuf

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
)

var (
	// lexeme matches white space, a comment, or else a token: a string, a word or a symbol.
	lexeme = regexp.MustCompile(`(?s)^(?:[\s\x{feff}]+|//[^\n]*|/\*.*?\*/|` +
		`("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[\w.+-]+|[][{}()<>=:;,]))`)
	escape = regexp.MustCompile(
		`(?s)\\([0-7]{1,3}|[xX][[:xdigit:]]{1,2}|u[[:xdigit:]]{4}|U[[:xdigit:]]{8}|.)`)

	errSyntax = errors.New("syntax error")
)

// scanTokens returns the tokens of a text. It joins adjacent strings, and quotes them in one way.
func scanTokens(text string) (tokens []string, _ error) {
	var literal []string
	for text != "" {
		// A reader keeps the cost of a match independent of the length of the remaining text.
		match := lexeme.FindReaderSubmatchIndex(strings.NewReader(text))
		if match == nil {
			return nil, errSyntax
		}
		token := text[:match[1]]
		text = text[match[1]:]
		switch {
		case match[2] < 0:
		case token[0] == '"' || token[0] == '\'':
			literal = append(literal, escape.ReplaceAllStringFunc(token[1:len(token)-1], unescape))
		case literal != nil:
			tokens = append(tokens, strconv.Quote(strings.Join(literal, "")), token)
			literal = nil
		default:
			tokens = append(tokens, token)
		}
	}
	if literal != nil {
		return nil, errSyntax
	}
	return tokens, nil
}

// unescape interprets an escape sequence. An unknown one stands for its second character.
func unescape(sequence string) string {
	digits, base := sequence[1:], 8
	if digits[0] == 'x' || digits[0] == 'X' {
		digits, base = digits[1:], 16
	}
	if n, err := strconv.ParseUint(digits, base, 8); err == nil {
		return string([]byte{byte(n)})
	}
	if text, err := strconv.Unquote(`"` + sequence + `"`); err == nil {
		return text
	}
	return sequence[1:]
}

func isSymbol(token string) bool { return strings.Contains("[]{}()<>=:;,", token) }
