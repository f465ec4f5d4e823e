package scenario

import (
	"slices"
	"strings"

	"odradek/core/base/lexer"
)

// Form is the grammar of one statement or condition. The parser, the reference page and the
// playground's help all come from it.
type Form struct {
	Name string
	// Summary is one or two sentences, and Example a complete line.
	Summary, Example string
	// Args are the positional arguments, and Options those written as NAME=VALUE. Their names are
	// distinct.
	Args, Options []Field
	// Settings, if set, accepts further options whose names contain a dot. It returns the value in
	// the form that Kafka expects.
	Settings func(name, value string) (string, error)
	// Check, if set, validates a statement whose fields are valid. It may add names to the scope.
	Check func(s *Statement, scope *Scope) error

	// Yields is the kind of a condition's value, and Values the type of a Word or of the elements
	// of a Sequence or a Set.
	Yields Kind
	Values Type

	// syntax and parse replace Args and Options for a statement with a grammar of its own.
	syntax string
	parse  func(p *parser, s *Statement, words []lexer.Word) error
	// declaration is set if the statement must precede the steps, and timed if it takes the clauses
	// of a fault.
	declaration, timed bool
}

// Field is an argument or an option.
type Field struct {
	Name    string
	Type    Type
	Summary string
	// Alias is another name for an option, such as that of the Java client. If it ends in ".ms", a
	// plain number is in milliseconds.
	Alias string
	// Default is the value of an absent field.
	Default string
	// Optional is for trailing arguments, and Required for options.
	Optional, Required bool
	// Repeated makes the last argument take all remaining words, and an option a comma-separated
	// list.
	Repeated bool
	// Overridable lets an override of the same name set this option in every statement of the form.
	// SUBJECT.NAME sets it only where the first argument is SUBJECT.
	Overridable bool

	// commas lets commas separate the values of a repeated argument.
	commas bool
}

// Usage returns the form's syntax in one line.
func (f *Form) Usage() string {
	if f.syntax != "" {
		return f.Name + " " + f.syntax
	}
	parts := []string{f.Name}
	for _, arg := range f.Args {
		text := strings.ToUpper(arg.Name)
		if strings.Contains(arg.Type.Name, "|") {
			text = arg.Type.Name
		}
		if arg.Repeated {
			text += "..."
		}
		parts = append(parts, bracket(text, arg.Optional))
	}
	for _, option := range f.Options {
		parts = append(parts, bracket(option.Usage(), !option.Required))
	}
	if f.Settings != nil {
		parts = append(parts, "[SETTING=VALUE...]")
	}
	if f.timed {
		parts = append(parts, "[WHEN]")
	}
	return strings.Join(parts, " ")
}

// Usage returns an option's syntax.
func (f Field) Usage() string {
	if f.Repeated {
		return f.Name + "=" + f.Type.Name + ",..."
	}
	return f.Name + "=" + f.Type.Name
}

func bracket(text string, optional bool) string {
	if optional {
		return "[" + text + "]"
	}
	return text
}

func findField(fields []Field, name string) (Field, bool) {
	i := slices.IndexFunc(fields, func(f Field) bool { return f.Name == name || f.Alias == name })
	if i < 0 || name == "" {
		return Field{}, false
	}
	return fields[i], true
}
