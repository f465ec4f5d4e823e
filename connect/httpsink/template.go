package httpsink

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/transform"
)

// maxVariableBytes bounds an escaped value in a URL. Servers commonly limit a request to 8 KiB.
const maxVariableBytes = 4096

var (
	anyVariable    = regexp.MustCompile(`\$\{[\w.-]+\}`)
	recordVariable = regexp.MustCompile(`\$\{(?:key|topic)\}`)
)

// template is a text with variables, each of which lies between two literals.
type template struct{ literals, variables []string }

func newTemplate(text string, variable *regexp.Regexp) template {
	return template{variable.Split(text, -1), variable.FindAllString(text, -1)}
}

// expand replaces each variable with the escaped text of its value. Null is the empty text.
func (t template) expand(r *connect.Record, escape func(string) (string, error)) (string, error) {
	result := t.literals[0]
	for i, variable := range t.variables {
		text, err := lookUp(r, variable[len("${"):len(variable)-1])
		if err == nil {
			text, err = escape(text)
		}
		if err != nil {
			return "", fmt.Errorf("%s: %w", variable, err)
		}
		result += text + t.literals[i+1]
	}
	return result, nil
}

func lookUp(r *connect.Record, name string) (string, error) {
	value, found := r.Value, true
	switch name {
	case "topic":
		return r.Topic, nil
	case "key":
		value = r.Key
	default:
		for field := range strings.SplitSeq(name, ".") {
			if value, found = value.Field(field); !found {
				return "", errors.New("the value has no such field; check the name, and that " +
					"value.converter is JsonConverter")
			}
		}
	}
	if value.Data == nil {
		return "", nil
	}
	text, err := asText(value, data.JSONFormat{NumericDecimals: true})
	return string(text), err
}

// escapeURL escapes text so that it stays one path segment or query value.
func escapeURL(text string) (string, error) {
	// Reject dot segments such as "..", although slashes are escaped: some servers decode %2F before
	// they resolve the path.
	segments := "/" + strings.ReplaceAll(text, `\`, "/") + "/"
	if strings.Trim(segments, "./") == "" || strings.Contains(segments, "/../") {
		return "", errors.New("it is null, empty or a relative path, so it cannot be in a URL")
	}
	escaped := strings.ReplaceAll(url.QueryEscape(text), "+", "%20")
	if len(escaped) > maxVariableBytes {
		return "", fmt.Errorf("it exceeds %d bytes in the URL", maxVariableBytes)
	}
	return escaped, nil
}

// escapeDollars keeps Regexp.Expand from reading text as a reference to a group.
func escapeDollars(text string) (string, error) { return strings.ReplaceAll(text, "$", "$$"), nil }

// replacement is an element of regex.patterns with its element of regex.replacements.
type replacement struct {
	pattern *regexp.Regexp
	template
}

func (p *parser) replacements() (all []replacement) {
	patterns := p.split("regex.patterns", "regex.separator")
	if patterns == nil {
		return nil
	}
	texts := strings.Split(p.String("regex.replacements"), p.String("regex.separator"))
	if !p.check(len(texts) == len(patterns), "regex.replacements", "needs one element per pattern") {
		return nil
	}
	for i := range patterns {
		pattern, err := regexp.Compile(patterns[i])
		if !p.check(err == nil, "regex.patterns",
			fmt.Sprintf("element %d is not an RE2 regular expression", i+1)) {
			continue
		}
		t := newTemplate(texts[i], recordVariable)
		for j, literal := range t.literals {
			t.literals[j], err = transform.ReplacementTemplate(literal, pattern)
			p.check(err == nil, "regex.replacements",
				fmt.Sprintf(`element %d refers to a missing group; write $ as \$, and \ as \\`, i+1))
		}
		all = append(all, replacement{pattern, t})
	}
	return all
}
