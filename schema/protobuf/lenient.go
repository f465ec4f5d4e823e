package protobuf

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// Other registries check little more than a schema's syntax. If protoc would reject a file, the
// compiler derives a descriptor that has the same encoding, and omits what it cannot interpret.
//
// A new version must not need the repair of a reserved name or number that is in use, of a hyphen
// in a name, or of an invalid confluent.*_meta option. A schema with an undefined field type, or
// with a repeated name or number in one message, can be stored and exported, but not decoded.

// errAmbiguous means that even a lenient compiler cannot tell how records are encoded. The caller
// reports the error of the strict one, which has a position.
var errAmbiguous = errors.New("the schema does not determine an encoding")

// repairer compiles one file leniently.
type repairer struct {
	*compiler
	proto  *descriptorpb.FileDescriptorProto
	proto3 bool
	// fault is the first repair that a new version must not need.
	fault error
}

func (c *compiler) compileLeniently(path, text string) (*file, error) {
	r := &repairer{compiler: c}
	if err := r.parse(path, text); err != nil {
		return nil, err
	}
	if err := r.repair(); err != nil {
		return nil, err
	}
	linked, err := r.linkDescriptor(r.proto)
	if err != nil {
		return nil, err
	}
	if _, err := options.InterpretOptionsLenient(linked); err != nil {
		return nil, err
	}
	if err := walk(r.proto, r.dropUninterpreted); err != nil {
		return nil, err
	}
	f := &file{lenient: true, fault: r.fault}
	p, err := f.serialize(path, r.proto)
	if err != nil {
		return nil, err
	}
	if f.FileDescriptor, err = protodesc.NewFile(p, c.types.files); err != nil {
		// The linker's descriptors are slower, but tolerate the faults that affect no encoding.
		f.FileDescriptor, err = r.linkDescriptor(p)
	}
	return f, err
}

func (r *repairer) linkDescriptor(p *descriptorpb.FileDescriptorProto) (linker.Result, error) {
	imports, err := r.prepare(p)
	if err != nil {
		return nil, err
	}
	if err := r.spend(r.symbols * symbolWork); err != nil {
		return nil, err
	}
	return linker.Link(parser.ResultWithoutAST(p), imports, nil, reporter.NewHandler(nil))
}

// parse sets r.proto, which is neither validated nor linked.
func (r *repairer) parse(path, text string) (err error) {
	r.proto, err = deserialize(text)
	if err != nil {
		return err
	}
	if r.proto != nil {
		r.proto.Name = &path
		r.proto3 = r.proto.GetSyntax() == "proto3"
		return nil
	}
	if text, err = r.sanitizeText(text); err != nil {
		return err
	}
	tree, err := parser.Parse(path, strings.NewReader(text), reporter.NewHandler(nil))
	if err != nil {
		return err
	}
	// The numbers from 19000 to 19999 are the only fault that is tolerated at this stage.
	tolerant := reporter.NewReporter(func(err reporter.ErrorWithPos) error {
		if strings.Contains(err.Error(), "disallowed reserved range") {
			return nil
		}
		return err
	}, nil)
	parsed, err := parser.ResultFromAST(tree, false, reporter.NewHandler(tolerant))
	if err != nil && !errors.Is(err, reporter.ErrInvalidSource) {
		return err
	}
	r.proto = parsed.FileDescriptorProto()
	markEntries(r.proto)
	return nil
}

// sanitizeText returns source that the compiler's parser accepts.
func (r *repairer) sanitizeText(text string) (string, error) {
	if err := r.checkText(text); err != nil {
		return "", err
	}
	file, err := parseOutline(text)
	if err != nil {
		return "", err
	}
	if _, err := printOutline(file); err != nil { // bounds the work on options
		return "", err
	}
	if err := r.sanitize(file); err != nil {
		return "", err
	}
	if text, err = printOutline(file); err != nil {
		return "", err
	}
	if metaOption.MatchString(text) {
		text += fmt.Sprintf("import %q;\n", metaPath)
	}
	return text, r.checkText(text)
}

var (
	labels  = []string{"optional", "required", "repeated"}
	mapKeys = strings.Fields(
		"int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string")
)

func (r *repairer) sanitize(parent *statement) error {
	parent.Options = slices.DeleteFunc(parent.Options, r.isUnparsable)
	parent.Settings = slices.DeleteFunc(parent.Settings, r.isUnparsable)
	var body []*statement
	for _, s := range parent.Body {
		r.replaceHyphens(s.Words)
		if err := r.sanitize(s); err != nil {
			return err
		}
		kind := s.Kind()
		isField := kind == memberStatement && parent.Kind() == messageStatement
		switch {
		case kind == syntaxStatement:
			r.proto3 = s.Last() == `"proto3"`
		case len(s.Body) == 0 && (kind == oneofStatement || kind == extendStatement):
			continue
		case s.IsMap() && !slices.Contains(mapKeys, s.Words[2]):
			body = append(body, expandMap(s))
		case isField && !r.proto3 && !s.IsMap() && !slices.Contains(labels, s.Words[0]):
			return errAmbiguous // its syntax statement may be missing
		}
		body = append(body, s)
	}
	parent.Body = body
	return nil
}

func (r *repairer) isUnparsable(o statementOption) bool {
	text := "option " + o.String() + ";"
	err := r.checkText(text)
	if err == nil {
		_, err = parser.Parse(rootPath, strings.NewReader(text), reporter.NewHandler(nil))
	}
	if err != nil {
		r.noteDropped(o.Name)
	}
	return err != nil
}

// noteDropped records the loss of one of Confluent's options, whose tags can select what is masked.
func (r *repairer) noteDropped(option string) {
	if metaOption.MatchString(option) {
		r.fault = cmp.Or(r.fault, fmt.Errorf("the option %.100s is invalid; correct it", option))
	}
}

func (r *repairer) replaceHyphens(words []string) {
	for i, word := range words {
		if word[0] != '"' && strings.IndexByte(word, '-') > 0 {
			r.fault = cmp.Or(r.fault, fmt.Errorf("the name %.100s has a hyphen; replace it", word))
			words[i] = strings.ReplaceAll(word, "-", "_")
		}
	}
}

// expandMap makes a map field a list, and returns the declaration of its entries.
func expandMap(s *statement) *statement {
	key, value, name := s.Words[2], s.Words[4], s.Words[6]
	s.Words = []string{"repeated", entryName(name), name, "=", s.Last()}
	return &statement{Words: []string{"message", entryName(name)}, HasBody: true,
		Body: []*statement{
			{Words: []string{key, "key", "=", "1"}}, {Words: []string{value, "value", "=", "2"}}}}
}

// entryName returns the name that protoc gives the entries of a map field.
func entryName(field string) (name string) {
	for part := range strings.FieldsFuncSeq(field, func(c rune) bool { return c == '_' }) {
		name += strings.ToUpper(part[:1]) + part[1:]
	}
	return name + "Entry"
}

// dropUninterpreted visits a part of the descriptor after its options have been interpreted.
func (r *repairer) dropUninterpreted(m protoreflect.Message, _ protopath.Path) error {
	switch e := m.Interface().(type) {
	case *descriptorpb.FieldDescriptorProto:
		if r.proto3 {
			e.DefaultValue = nil // a missing field is zero
		}
	case interface {
		GetUninterpretedOption() []*descriptorpb.UninterpretedOption
	}:
		for _, o := range e.GetUninterpretedOption() {
			r.noteDropped(o.Name[0].GetNamePart())
		}
		m.Clear(m.Descriptor().Fields().ByName("uninterpreted_option"))
	}
	return nil
}
