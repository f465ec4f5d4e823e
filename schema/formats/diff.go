package formats

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"odradek/schema"
)

// Pretty and DiffLines do not parse a schema, so they also handle one that another registry
// accepted and we would not.

// Pretty returns a definition's text with a final newline. JSON is indented. The result is
// untrusted text.
func Pretty(d schema.Definition) string {
	if d.Format() == schema.Protobuf {
		return strings.TrimSpace(d.Text) + "\n"
	}
	return indent(d.Text) + "\n"
}

// DiffLines returns the hunks of a unified diff, without newlines, or nil if the definitions are
// equal. Each line begins with "@@", " ", "-" or "+". The type, references, metadata and rules are
// compared too, as comments after the text.
func DiffLines(before, after schema.Definition) []string {
	unified := diff.Diff("", diffText(before), "", diffText(after))
	if unified == nil {
		return nil
	}
	const headerLines = 3
	return strings.Split(strings.TrimSuffix(string(unified), "\n"), "\n")[headerLines:]
}

func diffText(d schema.Definition) []byte {
	text := []byte(Pretty(d))
	if d.Format() != schema.Avro {
		text = fmt.Appendf(text, "// type %s\n", d.Format())
	}
	for _, reference := range d.References {
		text = fmt.Appendf(text, "// %s\n", reference)
	}
	if d.Metadata != nil {
		text = fmt.Appendf(text, "// metadata %s\n", indent(string(d.Metadata)))
	}
	if d.RuleSet != nil {
		text = fmt.Appendf(text, "// ruleSet %s\n", indent(string(d.RuleSet)))
	}
	return text
}

// indentBytesMax bounds the added spaces, whose number is quadratic in the length of a text.
const indentBytesMax = 16 << 20

// indent returns invalid JSON, and JSON that would become too large, in its own layout.
func indent(text string) string {
	text = strings.TrimSpace(text)
	var out bytes.Buffer
	if indentBytes(text) > indentBytesMax || json.Indent(&out, []byte(text), "", "  ") != nil {
		return text
	}
	return out.String()
}

func indentBytes(text string) (total int) {
	depth, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '{' || c == '[':
			depth++
			total += 4 * depth // the lines of the first element and of the closing bracket
		case c == '}' || c == ']':
			depth--
		case c == ',':
			total += 2 * depth
		}
	}
	return total
}
