package protobuf

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/schema"
)

// rootPath is the file name of a schema. Confluent's clients use the same.
const rootPath = "default"

// Schema is a parsed schema.
type Schema struct {
	root  *file
	text  string
	types *types
	// former is the text with members in their declared order, or "" if the text is an outline.
	former string
	// normalized is set if the text is an outline.
	normalized string
}

// Parse parses and validates a schema.
func Parse(source schema.Source) (_ *Schema, err error) {
	defer guard(&err)
	if strings.TrimSpace(source.Text) == "" {
		return nil, errors.New("the schema is empty")
	}
	s, err := compileAndPrint(source.Text, source.Imports)
	if err != nil || s.text != "" {
		return s, err
	}
	return s.printOutline(source)
}

// compileAndPrint leaves the text empty if the descriptor cannot reproduce the source.
func compileAndPrint(text string, imports []schema.Import) (*Schema, error) {
	s, err := compile(text, imports)
	if err != nil {
		return nil, err
	}
	if err := s.checkOptions(); err != nil {
		return nil, err
	}
	serialized, _ := deserialize(text) // compile has checked it
	if serialized == nil && s.root.lenient {
		return s, nil
	}
	printed, err := s.printDescriptor(text, imports)
	if serialized == nil && err != nil {
		return s, nil
	}
	return printed, err
}

// printDescriptor returns the schema that the printed descriptor defines. A registry stores that
// text, so it must compile, and it alone determines the behaviour.
func (s *Schema) printDescriptor(source string, imports []schema.Import) (*Schema, error) {
	text, err := s.print(s.keepEntries)
	if err != nil {
		return nil, err
	}
	stored := s
	if text != source {
		if stored, err = compile(text, imports); err != nil {
			return nil, fmt.Errorf("in the schema's canonical text: %w", err)
		}
	}
	if stored.root.lenient {
		return nil, errors.New("protoc would reject the descriptor; register the schema as source")
	}
	if !sameOrder(s.root.Messages(), stored.root.Messages()) {
		return nil, errors.New("the schema's canonical text would change its message indexes; " +
			"replace the groups in extend blocks with messages")
	}
	stored.former = text
	stored.text = text
	if strings.Contains(text, " oneof ") || strings.Contains(text, "import public ") {
		stored.text, err = stored.print(stored.keepEntries, groupByKind)
	}
	return stored, err
}

// printOutline gives a schema the texts that its statements have.
func (s *Schema) printOutline(source schema.Source) (*Schema, error) {
	file, err := parseOutline(source.Text)
	if err != nil {
		return nil, fmt.Errorf("format the schema: %w", err)
	}
	file.Sort()
	text, err := printOutline(file)
	if err != nil {
		return nil, err
	}
	if text != source.Text {
		s, err = compileAndPrint(text, source.Imports)
		if err != nil || s.text != "" { // only its spelling was unusual
			return s, err
		}
	}
	s.text = text
	s.normalized = text
	file.Normalize(string(s.root.Package()), s.types.qualify)
	normalized, err := printOutline(file)
	if err != nil || normalized == text {
		return s, nil
	}
	switch other, err := compileAndPrint(normalized, source.Imports); {
	case err != nil:
	case other.text != "":
		s.normalized = other.Normalized()
	default:
		s.normalized = normalized
	}
	return s, nil
}

// checkOptions rejects option values that are malformed or nested too deeply. As in Confluent's
// registry, the text of a descriptor omits the options that its imports do not define.
func (s *Schema) checkOptions() error {
	d := (*descriptorpb.FileDescriptorProto)(nil).ProtoReflect().Descriptor()
	decoder := newDecoder(s.types)
	decoder.inOptions = true
	if _, err := decoder.decode(d, s.root.serialized, 1); err != nil {
		return fmt.Errorf("invalid option in the file descriptor: %w", err)
	}
	return nil
}

// CheckNew implements schema.Strict.
func (s *Schema) CheckNew() error { return s.root.fault }

func sameOrder(a, b protoreflect.MessageDescriptors) bool {
	if a.Len() != b.Len() {
		return false
	}
	for i, x := range each(a) {
		y := b.Get(i)
		if x.IsMapEntry() && y.IsMapEntry() {
			continue
		}
		if x.FullName() != y.FullName() || !sameOrder(x.Messages(), y.Messages()) {
			return false
		}
	}
	return true
}

// Type returns schema.Protobuf.
func (s *Schema) Type() schema.Type { return schema.Protobuf }

// Text returns the source without comments, with fully qualified names and sorted options.
func (s *Schema) Text() string { return s.text }

// Normalized is like Text, but also sorts imports, fields, enum values and reservations.
func (s *Schema) Normalized() string {
	if s.normalized != "" {
		return s.normalized
	}
	text, err := s.print(normalize, sortValues, groupByKind)
	if err != nil {
		return s.text
	}
	return text
}

// FormerText returns what release 0.4 stored for the schema, which had fewer things sorted.
func (s *Schema) FormerText(normalized bool) string {
	if s.former == "" {
		return s.text // it was rejected
	}
	if normalized {
		if text, err := s.print(normalize); err == nil {
			return text
		}
	}
	return s.former
}

// Serialized returns the FileDescriptorProto in base64.
func (s *Schema) Serialized() string { return base64.StdEncoding.EncodeToString(s.root.serialized) }

// Message selects a message of the schema's own file, by its full name or an unambiguous suffix.
// The result is a *Message.
func (s *Schema) Message(name string) (schema.Message, error) {
	if name == "" {
		return s.MessageAt(nil)
	}
	var all, matches []protoreflect.MessageDescriptor
	for d := range declared(s.root.Messages()) {
		switch full := "." + string(d.FullName()); {
		case full == name || full[1:] == name:
			return &Message{d, s.types}, nil
		case strings.HasSuffix(full, "."+name):
			matches = append(matches, d)
		}
		all = append(all, d)
	}
	switch {
	case len(all) == 0:
		return nil, errNoMessage
	case len(matches) == 0:
		return nil, fmt.Errorf("the schema has no message %.200q; use one of %s", name, names(all))
	case len(matches) > 1:
		return nil, fmt.Errorf("the message name %q is ambiguous; use one of %s", name, names(matches))
	}
	return &Message{matches[0], s.types}, nil
}

var errNoMessage = errors.New("the schema declares no message")

func names(messages []protoreflect.MessageDescriptor) string {
	const shown = 10
	var list []string
	for _, d := range messages[:min(len(messages), shown)] {
		list = append(list, string(d.FullName()))
	}
	if len(messages) > shown {
		list = append(list, "...")
	}
	return strings.Join(list, ", ")
}

// MessageAt selects a message by its indexes. The result is a *Message.
//
// Most clients count the entry types of map fields, but Confluent's JavaScript client does not, nor
// does its Java client with a text that has map fields. Their way is tried second.
// Their records are therefore read correctly only if the position cannot mean another message.
func (s *Schema) MessageAt(indexes []int) (schema.Message, error) {
	if s.root.Messages().Len() == 0 {
		return nil, errNoMessage
	}
	if len(indexes) == 0 {
		indexes = []int{0}
	}
	for _, countEntries := range []bool{true, false} {
		if d := messageAt(s.root.Messages(), indexes, countEntries); d != nil {
			return &Message{d, s.types}, nil
		}
	}
	return nil, fmt.Errorf("the schema has no message with the indexes %v", indexes)
}

func messageAt(
	list protoreflect.MessageDescriptors, indexes []int, countEntries bool,
) (d protoreflect.MessageDescriptor) {
	for _, index := range indexes {
		for i := 0; !countEntries && i <= index && index < list.Len(); i++ {
			if list.Get(i).IsMapEntry() {
				index++
			}
		}
		if index < 0 || index >= list.Len() || list.Get(index).IsMapEntry() {
			return nil
		}
		d = list.Get(index)
		list = d.Messages()
	}
	return d
}
