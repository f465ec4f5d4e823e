package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// LoginModule is one entry of a JAAS configuration, the form in which Kafka is given passwords:
//
//	org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";
type LoginModule struct {
	// Class is the Java class without its package, as PlainLoginModule.
	Class   string
	Options []Entry
}

// Option returns the value of an option, empty if it is not there.
func (m LoginModule) Option(name string) string {
	for _, option := range slices.Backward(m.Options) {
		if option.Name == name {
			return option.Value
		}
	}
	return ""
}

// ParseJAAS reads the value of sasl.jaas.config. Its errors never quote the text, which holds
// passwords.
func ParseJAAS(text string) (modules []LoginModule, err error) {
	tokens, err := jaasTokens(text)
	if err != nil {
		return nil, err
	}
	for len(tokens) > 0 {
		end := slices.IndexFunc(tokens, func(t jaasToken) bool { return t.mark == ';' })
		if end < 0 {
			return nil, errors.New("a login module must end with a semicolon")
		}
		module, err := parseLoginModule(tokens[:end])
		if err != nil {
			return nil, err
		}
		modules, tokens = append(modules, module), tokens[end+1:]
	}
	return modules, nil
}

// JAASSection returns the login modules of a section of a JAAS file, NAME { ... };, as a value of
// sasl.jaas.config; it is empty if there is no such section.
func JAASSection(file, name string) (value string, err error) {
	tokens, err := jaasTokens(file)
	inside, escape := false, strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	var text strings.Builder
	for i, token := range tokens {
		switch {
		case token.mark == '{' || token.mark == '}':
			inside = token.mark == '{' && i > 0 && tokens[i-1].text == name
		case inside && token.mark != 0:
			text.WriteByte(token.mark)
		case inside:
			text.WriteString(` "` + escape.Replace(token.text) + `"`)
		}
	}
	return text.String(), err
}

func parseLoginModule(tokens []jaasToken) (m LoginModule, err error) {
	flags := []string{"required", "requisite", "sufficient", "optional"}
	if len(tokens) < 2 || !slices.Contains(flags, strings.ToLower(tokens[1].text)) {
		return m, errors.New(`write a login module as CLASS required name="value" ...;`)
	}
	m.Class = tokens[0].text[strings.LastIndexByte(tokens[0].text, '.')+1:]
	for option := range slices.Chunk(tokens[2:], 3) {
		if len(option) < 3 || option[0].mark != 0 || option[1].mark != '=' || option[2].mark != 0 {
			return m, fmt.Errorf(`option %d of the login module is not name="value"`, len(m.Options)+1)
		}
		m.Options = append(m.Options, Entry{option[0].text, option[2].text})
	}
	return m, nil
}

// jaasToken is a word or a quoted text, or else a punctuation mark.
type jaasToken struct {
	text string
	mark byte
}

func jaasTokens(text string) (tokens []jaasToken, err error) {
	for {
		text = strings.TrimLeftFunc(text, isJavaSpace)
		switch {
		case text == "":
			return tokens, nil
		case strings.HasPrefix(text, "//"):
			_, text, _ = strings.Cut(text, "\n")
		case strings.HasPrefix(text, "/*"):
			_, text, _ = strings.Cut(text[2:], "*/")
		case strings.IndexByte("=;{}", text[0]) >= 0:
			tokens, text = append(tokens, jaasToken{mark: text[0]}), text[1:]
		case text[0] == '"' || text[0] == '\'':
			var quoted string
			if quoted, text, err = cutQuoted(text); err != nil {
				return nil, err
			}
			tokens = append(tokens, jaasToken{text: quoted})
		default:
			end := strings.IndexAny(text, " \t\r\n=;{}\"'")
			if end < 0 {
				end = len(text)
			}
			tokens, text = append(tokens, jaasToken{text: text[:end]}), text[end:]
		}
	}
}

// cutQuoted takes a quoted text, with Java's escapes of one letter, from the front of text.
func cutQuoted(text string) (quoted, rest string, err error) {
	var out []byte
	for i := 1; i < len(text); i++ {
		c := text[i]
		if c == text[0] {
			return string(out), text[i+1:], nil
		}
		if c == '\\' && i+1 < len(text) {
			i++
			c = text[i]
			if at := strings.IndexByte("abfnrtv", c); at >= 0 {
				c = "\a\b\f\n\r\t\v"[at]
			}
		}
		out = append(out, c)
	}
	return "", "", errors.New("a quotation mark is not closed")
}
