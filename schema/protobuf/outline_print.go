package protobuf

import (
	"fmt"
	"slices"
	"strings"

	"odradek/schema"
)

// printOutline returns the source of a file.
func printOutline(file *statement) (string, error) {
	var p outlinePrinter
	p.body(file, "")
	if p.Len() > schema.TextBytesMax {
		return "", fmt.Errorf("when formatted, the schema exceeds %d bytes", schema.TextBytesMax)
	}
	return p.String(), nil
}

type outlinePrinter struct{ strings.Builder }

func (p *outlinePrinter) write(texts ...string) {
	for _, text := range texts {
		if p.Len() <= schema.TextBytesMax {
			p.WriteString(text)
		}
	}
}

func (p *outlinePrinter) body(parent *statement, indent string) {
	body := parent.Body
	for len(body) > 0 && body[0].Kind() <= publicImportStatement {
		p.statement(body[0], indent)
		body = body[1:]
	}
	for _, o := range sortedOptions(parent.Settings) {
		p.write(indent, "option ", o.String(), ";\n")
	}
	for _, s := range body {
		p.statement(s, indent)
	}
}

func (p *outlinePrinter) statement(s *statement, indent string) {
	if s.HasBody && indent == "" && p.Len() > 0 {
		p.write("\n")
	}
	p.write(indent)
	for i, word := range s.Words {
		if i > 0 && !strings.Contains("<>,)", word) && !strings.Contains("<(", s.Words[i-1]) {
			p.write(" ")
		}
		p.write(word)
	}
	separator := " ["
	for _, o := range sortedOptions(s.Options) {
		p.write(separator, o.String())
		separator = ", "
	}
	if len(s.Options) > 0 {
		p.write("]")
	}
	if !s.HasBody {
		p.write(";\n")
		return
	}
	p.write(" {\n")
	p.body(s, indent+"  ")
	p.write(indent, "}\n")
}

func sortedOptions(options []statementOption) []statementOption {
	return slices.SortedStableFunc(slices.Values(options),
		func(a, b statementOption) int { return strings.Compare(a.Name, b.Name) })
}
