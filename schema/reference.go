package schema

import (
	"errors"
	"fmt"
)

// Reference binds a name in a schema to a version of a subject.
type Reference struct {
	Name    string `json:"name"` // an Avro full name, a Protobuf import path or a JSON Schema $ref
	Subject string `json:"subject"`
	Version int    `json:"version"`
}

// Source is all that is needed to parse a schema.
type Source struct {
	Type Type
	Text string
	// Imports are the texts of the direct and indirect references. Each follows those that it
	// imports, and each name occurs once.
	Imports []Import
	// Stored means that a registry has accepted the text. A parser then tolerates the faults that do
	// not affect the encoding, because records with the schema exist.
	Stored bool
}

// Import is the text of a reference.
type Import struct{ Name, Text string }

// ErrReference is wrapped by the errors of Resolve that lookup did not cause.
var ErrReference = errors.New("invalid reference")

// Resolve collects the imports of d, a definition in the given subject. It calls lookup with
// qualified subjects, and wraps its errors.
func Resolve(
	subject string, d Definition, lookup func(subject string, version int) (Definition, error),
) (Source, error) {
	r := resolver{source: Source{Type: d.Format(), Text: d.Text}, lookup: lookup,
		seen: map[Reference]bool{}, names: map[string]bool{}}
	err := r.visit(subject, d.References)
	return r.source, err
}

type resolver struct {
	source Source
	lookup func(subject string, version int) (Definition, error)
	seen   map[Reference]bool // false while the reference is being visited
	names  map[string]bool    // of source.Imports
	bytes  int
}

func (r *resolver) visit(parent string, references []Reference) error {
	for _, ref := range references {
		ref.Subject = Qualify(parent, ref.Subject)
		switch done, seen := r.seen[ref]; {
		case done:
			continue
		case seen:
			return invalid(ref, "it refers to itself")
		case len(r.seen) == ImportsMax:
			return invalid(ref, "the schema has more than %d references in all", ImportsMax)
		}
		r.seen[ref] = false
		d, err := r.lookup(ref.Subject, ref.Version)
		if err != nil {
			return fmt.Errorf("%s: %w", ref, err)
		}
		if d.Format() != r.source.Type {
			return invalid(ref, "its type is %s, not %s", d.Format(), r.source.Type)
		}
		if r.bytes += len(d.Text); r.bytes > ImportBytesMax {
			return invalid(ref, "the referenced schemas exceed %d bytes", ImportBytesMax)
		}
		if err := r.visit(ref.Subject, d.References); err != nil {
			return err
		}
		r.seen[ref] = true
		// Two imports can have been registered with different versions of a common one. As in
		// Confluent's clients, the first binding of a name is used.
		if !r.names[ref.Name] {
			r.names[ref.Name] = true
			r.source.Imports = append(r.source.Imports, Import{ref.Name, d.Text})
		}
	}
	return nil
}

// String describes the reference for an error message.
func (r Reference) String() string {
	return fmt.Sprintf("reference %q (subject %q, version %d)", r.Name, r.Subject, r.Version)
}

func invalid(ref Reference, format string, args ...any) error {
	return fmt.Errorf("%w: %s: %s", ErrReference, ref, fmt.Sprintf(format, args...))
}
