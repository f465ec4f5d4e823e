package avro

import (
	"fmt"

	"odradek/schema"
)

// Schema is a parsed schema. It implements schema.Schema, schema.Strict and schema.Message.
type Schema struct {
	root     *Type
	imported []string // the full names of the imports' root types
	text     string
	bytes    int
}

// Parse parses and validates a schema. As Confluent's registry does for a stored schema, it accepts
// any namespace and alias, and defaults that do not match their type. CheckNew rejects the latter.
func Parse(source schema.Source) (*Schema, error) {
	s := &Schema{}
	p := parser{types: map[string]*Type{}, importing: true, stored: true}
	for _, imported := range source.Imports {
		root, err := p.parse(imported.Text)
		if err != nil {
			return nil, fmt.Errorf("invalid Avro schema in reference %.200q: %w", imported.Name, err)
		}
		s.imported = append(s.imported, root.Name)
	}
	p.importing = false
	p.stored = source.Stored
	var err error
	if s.root, err = p.parse(source.Text); err != nil {
		return nil, fmt.Errorf("invalid Avro schema: %w", err)
	}
	// The printed text must parse too. It can be longer and deeper, because it defines each type
	// where it is first used.
	if s.text, err = format(s.root, verbatim, s.imported); err != nil {
		return nil, fmt.Errorf("invalid Avro schema: %w", err)
	}
	if len(s.text) > schema.TextBytesMax {
		return nil, fmt.Errorf("the Avro schema has %d bytes when printed; the limit is %d",
			len(s.text), schema.TextBytesMax)
	}
	if _, depth := scan(s.text); depth > schema.NestingMax {
		return nil, fmt.Errorf("invalid Avro schema: %w", errNesting)
	}
	s.bytes = min(p.bytes+p.names+len(s.text), schema.ParsedBytesMax)
	return s, nil
}

// Type returns schema.Avro.
func (s *Schema) Type() schema.Type { return schema.Avro }

// Text returns what Java's Schema.toString does. The root types of imports appear by name.
func (s *Schema) Text() string { return s.text }

// Normalized is like Text, but sorts properties and aliases and gives each default one spelling.
func (s *Schema) Normalized() string {
	text, _ := format(s.root, normalized, s.imported) // Parse has checked the names
	return text
}

// Resolved is like Text, but includes the imported types, so that it parses without references.
func (s *Schema) Resolved() string {
	text, _ := format(s.root, verbatim, nil)
	return text
}

// Identity is equal for the schemas that Confluent's registry treats as one within a subject: they
// differ only in the order of properties and aliases, or in which types are imported.
func (s *Schema) Identity() string {
	p := newPrinter(normalized)
	p.standalone = true
	p.printType(s.root, "")
	return string(p.out)
}

// Root returns the parsed tree, which can have cycles. The caller must not modify it.
func (s *Schema) Root() *Type { return s.root }

// Essential returns a text for libraries that encode and decode Go values. It has the imported
// types, valid defaults and valid logical types, but no other properties. A field keeps the aliases
// that are not a field's name or an earlier field's alias.
func (s *Schema) Essential() (string, error) { return format(s.root, essential, nil) }

// Raw reports whether the schema is bytes. Its payload is then the value itself, without the length
// that Avro's encoding puts first.
func (s *Schema) Raw() bool { return s.root.Kind == Bytes }

// Message returns s if the name is empty or that of the root type.
func (s *Schema) Message(name string) (schema.Message, error) {
	if name != "" && name != s.root.Name && name != s.root.ShortName() {
		return nil, fmt.Errorf("cannot select %.200q: the only message of this Avro schema is its "+
			"root, %s", name, s.root)
	}
	return s, nil
}

// MessageAt returns s.
func (s *Schema) MessageAt([]int) (schema.Message, error) { return s, nil }

// Name returns the full name of the root if it is a record.
func (s *Schema) Name() string {
	if s.root.Kind != Record {
		return ""
	}
	return s.root.Name
}

// Indexes returns nil.
func (s *Schema) Indexes() []int { return nil }
