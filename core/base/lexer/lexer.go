package lexer

import (
	"fmt"
	"strconv"
	"strings"
)

// Syntax has the characters that structure a line.
type Syntax struct {
	// Spaces has the characters that separate words.
	Spaces string
	// Assign separates an option's key from its value.
	Assign string
	// Comment, if set, ends the line where a word would start.
	Comment string
}

// Word is an argument or an option.
type Word struct {
	// Key is empty unless the word is an option. Value has no quotes.
	Key, Value string
	Quoted     bool
}

// Split returns the words of a line.
func (s Syntax) Split(line string) ([]Word, error) {
	var words []Word
	for {
		line = strings.TrimLeft(line, s.Spaces)
		if line == "" || (s.Comment != "" && strings.HasPrefix(line, s.Comment)) {
			return words, nil
		}
		word, rest, err := s.cutWord(line)
		if err != nil {
			return nil, err
		}
		words = append(words, word)
		line = rest
	}
}

func (s Syntax) cutWord(text string) (word Word, rest string, err error) {
	key, _, isOption := strings.Cut(s.beforeSpace(text), s.Assign)
	if isOption && key != "" && key[0] != '"' {
		word.Key = key
		text = text[len(key+s.Assign):]
	}
	if !strings.HasPrefix(text, `"`) {
		word.Value = s.beforeSpace(text)
		return word, text[len(word.Value):], nil
	}
	literal, err := strconv.QuotedPrefix(text)
	if err != nil {
		return Word{}, "", fmt.Errorf("invalid quoted string %.100s", text)
	}
	word.Quoted = true
	word.Value, _ = strconv.Unquote(literal) // QuotedPrefix has validated it
	return word, text[len(literal):], nil
}

func (s Syntax) beforeSpace(text string) string {
	if end := strings.IndexAny(text, s.Spaces); end >= 0 {
		return text[:end]
	}
	return text
}
