package state

import (
	"crypto/sha256"
	"errors"

	"odradek/schema"
	"odradek/schema/formats"
)

// Parser parses schemas. A state parses a stored schema only when a request needs it, and keeps no
// result, so an implementation should cache.
type Parser interface {
	// Parse is formats.Parse.
	Parse(schema.Source) (schema.Schema, error)
	// Prints returns PrintsOf the parsed schema, or false if it is invalid.
	Prints(schema.Source) (Prints, bool)
	// Admit waits until one more request may hold parsed schemas, which it does until release.
	Admit() (release func())
}

// Prints has the hashes of a schema's printed forms. Within a subject, schemas with an equal
// Identity are one version.
type Prints struct{ Text, Normalized, Identity [sha256.Size]byte }

// PrintsOf prints a schema in all forms.
func PrintsOf(s schema.Schema) Prints {
	text := sha256.Sum256([]byte(s.Text()))
	p := Prints{Text: text, Normalized: sha256.Sum256([]byte(s.Normalized())), Identity: text}
	if s, ok := s.(interface{ Identity() string }); ok {
		p.Identity = sha256.Sum256([]byte(s.Identity()))
	}
	return p
}

// Uncached is a Parser without a cache.
type Uncached struct{}

// Parse implements Parser.
func (Uncached) Parse(source schema.Source) (schema.Schema, error) { return formats.Parse(source) }

// Prints implements Parser.
func (Uncached) Prints(source schema.Source) (Prints, bool) {
	parsed, err := formats.Parse(source)
	if err != nil {
		return Prints{}, false
	}
	return PrintsOf(parsed), true
}

// Admit implements Parser.
func (Uncached) Admit() (release func()) { return func() {} }

// Parse parses a stored definition whose references are relative to the subject's context.
func (s *State) Parse(subject string, d schema.Definition) (schema.Schema, error) {
	return s.parseDefinition(subject, d, true)
}

func (s *State) parseDefinition(
	subject string, d schema.Definition, stored bool,
) (schema.Schema, error) {
	source, err := s.resolve(subject, d)
	source.Stored = stored
	if err == nil {
		var parsed schema.Schema
		if parsed, err = s.options.Parser.Parse(source); err == nil {
			return parsed, nil
		}
	}
	return nil, Errorf(CodeInvalidSchema, "Invalid schema of type %.20s: %v", d.Format(), err)
}

func (s *State) resolve(subject string, d schema.Definition) (schema.Source, error) {
	return schema.Resolve(subject, d, func(subject string, version int) (schema.Definition, error) {
		e, err := s.find(subject, version, version != schema.Latest)
		if err != nil {
			return schema.Definition{}, errors.New("it does not exist; register it first")
		}
		return e.Definition, nil
	})
}

func (s *State) prints(e *entry) (Prints, bool) {
	source, err := s.resolve(e.subject, e.Definition)
	if err != nil {
		return Prints{}, false
	}
	source.Stored = true
	return s.options.Parser.Prints(source)
}
