package protobuf

import (
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/schema"
)

// file is a compiled file.
type file struct {
	protoreflect.FileDescriptor
	serialized []byte          // the FileDescriptorProto
	explicit   map[string]bool // the map entry types that the source spells out as messages
	bytes      int             // an estimate of its memory
	lenient    bool            // protoc would reject it
	fault      error           // see Schema.CheckNew
}

// compiler compiles a schema and what it imports. It calls the stages of protocompile itself, in
// order to check the limits between them and to report errors in a fixed order.
type compiler struct {
	texts   map[string]string
	loaded  map[string]*dependency // nil while the file is being compiled
	types   *types
	symbols int // in the files so far
	work    int
}

type dependency struct {
	linker.File
	reach int // the files that an importer sees, counted once for each path of public imports
}

func compile(text string, imports []schema.Import) (*Schema, error) {
	c := compiler{texts: map[string]string{}, loaded: map[string]*dependency{}, types: newTypes()}
	for _, imported := range imports {
		c.texts[imported.Name] = imported.Text
	}
	root, err := c.compile(rootPath, text)
	if err != nil {
		return nil, plain(err)
	}
	return &Schema{root: root, types: c.types}, nil
}

// compile compiles a file in either form, and adds it to c.types.
func (c *compiler) compile(path, text string) (*file, error) {
	f, err := c.compileStrictly(path, text)
	if err != nil {
		repaired, lenientErr := c.compileLeniently(path, text)
		if lenientErr != nil {
			return nil, err
		}
		f = repaired
	}
	c.types.bytes += f.bytes
	if c.types.bytes > schema.ParsedBytesMax {
		return nil, errTooLarge
	}
	return f, c.types.add(f.FileDescriptor)
}

func (c *compiler) compileStrictly(path, text string) (*file, error) {
	f := &file{}
	p, err := deserialize(text)
	switch {
	case err != nil:
	case p == nil:
		p, f.explicit, err = c.compileSource(path, text)
	case p.GetEdition() > descriptorpb.Edition_EDITION_2023:
		err = errEdition
	default:
		_, err = c.prepare(p)
	}
	if err != nil {
		return nil, err
	}
	if p, err = f.serialize(path, p); err != nil {
		return nil, err
	}
	f.FileDescriptor, err = protodesc.NewFile(p, c.types.files)
	return f, err
}

// serialize stores a linked descriptor, and returns the copy to build f.FileDescriptor from.
func (f *file) serialize(
	path string, p *descriptorpb.FileDescriptorProto,
) (_ *descriptorpb.FileDescriptorProto, err error) {
	p.Name, p.SourceCodeInfo = &path, nil
	if f.serialized, err = (proto.MarshalOptions{Deterministic: true}).Marshal(p); err != nil {
		return nil, err
	}
	// The copy does not keep the compiler's data alive through the values of custom options.
	if p, err = unmarshalFile(f.serialized); err != nil {
		return nil, err
	}
	eachMessage(p, preferFieldNames)
	f.bytes = estimate(p.ProtoReflect(), len(p.GetPackage())) + copiesMax*len(f.serialized)
	return p, nil
}

// preferFieldNames removes a JSON name that is another field's name. Decode writes the names of
// fields, and Encode would assign such a value to the wrong one.
func preferFieldNames(_ string, m *descriptorpb.DescriptorProto) {
	taken := map[string]bool{}
	for _, f := range m.Field {
		taken[f.GetName()] = true
	}
	for _, f := range m.Field {
		if f.JsonName != nil && taken[*f.JsonName] {
			f.JsonName = f.Name
		}
	}
}

// deserialize returns nil if the text is source.
func deserialize(text string) (*descriptorpb.FileDescriptorProto, error) {
	text = strings.TrimRight(strings.TrimSpace(text), "=")
	data, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil || strings.HasPrefix(text, "//") {
		return nil, nil
	}
	p, err := unmarshalFile(data)
	if err != nil {
		return nil, fmt.Errorf("the text is neither .proto source nor a FileDescriptorProto: %w", err)
	}
	return p, nil
}

// unmarshalFile leaves custom options as unknown fields, whichever ones the program has linked.
func unmarshalFile(data []byte) (*descriptorpb.FileDescriptorProto, error) {
	p := &descriptorpb.FileDescriptorProto{}
	o := proto.UnmarshalOptions{RecursionLimit: schema.NestingMax, Resolver: noTypes}
	return p, o.Unmarshal(data, p)
}

var noTypes *protoregistry.Types

var (
	unknownMeta  = regexp.MustCompile(`unknown extension \.?confluent\.\w+_meta`)
	metaOption   = regexp.MustCompile(`\bconfluent\.\w+_meta\b`)
	laterEdition = regexp.MustCompile(`(?m)^\s*edition\s*=\s*["']20(2[4-9]|[3-9])`)
	errEdition   = errors.New("editions after 2023 are not supported; use edition 2023 or proto3")
)

// compileSource compiles .proto source, including the two liberties that Confluent's Java libraries
// take: map entry types as messages, and Confluent's options without their import.
func (c *compiler) compileSource(
	path, text string,
) (*descriptorpb.FileDescriptorProto, map[string]bool, error) {
	p, explicit, err := c.link(path, text)
	if err != nil && unknownMeta.MatchString(err.Error()) && !strings.Contains(text, metaPath) {
		p, explicit, err = c.link(path, text+"\nimport \""+metaPath+"\";")
	}
	if err != nil && laterEdition.MatchString(text) {
		return nil, nil, errEdition
	}
	if at, ok := err.(reporter.ErrorWithPos); ok {
		err = at.Unwrap()
		if position := at.GetPosition(); position.Line > 0 {
			err = fmt.Errorf("line %d, column %d: %w", position.Line, position.Col, err)
		}
	}
	return p, explicit, err
}

func (c *compiler) link(
	path, text string,
) (_ *descriptorpb.FileDescriptorProto, explicit map[string]bool, _ error) {
	if err := c.checkText(text); err != nil {
		return nil, nil, err
	}
	h := reporter.NewHandler(nil)
	tree, err := parser.Parse(path, strings.NewReader(text), h)
	if err != nil {
		return nil, nil, err
	}
	parsed, err := parser.ResultFromAST(tree, false, h)
	if err != nil {
		return nil, nil, err
	}
	p := parsed.FileDescriptorProto()
	imports, err := c.prepare(p)
	if err != nil {
		return nil, nil, err
	}
	// Linking indexes the symbols of all indirect imports.
	if err := c.spend(c.symbols * symbolWork); err != nil {
		return nil, nil, err
	}
	if explicit = markEntries(p); len(explicit) > 0 {
		parsed = parser.ResultWithoutAST(p) // protodesc validates it later
	} else if parsed, err = parser.ResultFromAST(tree, true, h); err != nil {
		return nil, nil, err
	}
	symbols := &linker.Symbols{}
	linked, err := linker.Link(parsed, imports, symbols, h)
	if err != nil {
		return nil, nil, err
	}
	if _, err := options.InterpretOptions(linked, h); err != nil {
		return nil, nil, err
	}
	if err := linked.ValidateOptions(h, symbols); err != nil {
		return nil, nil, err
	}
	return linked.FileDescriptorProto(), explicit, nil
}

// markEntries interprets "option map_entry = true", which protoc forbids in source.
func markEntries(p *descriptorpb.FileDescriptorProto) map[string]bool {
	explicit := map[string]bool{}
	eachMessage(p, func(name string, m *descriptorpb.DescriptorProto) {
		all := m.GetOptions().GetUninterpretedOption()
		i := slices.IndexFunc(all, func(o *descriptorpb.UninterpretedOption) bool {
			return proto.Equal(o, mapEntryOption())
		})
		if i >= 0 {
			m.Options.UninterpretedOption, m.Options.MapEntry = slices.Delete(all, i, i+1), new(true)
			explicit[name] = true
		}
	})
	return explicit
}

func mapEntryOption() *descriptorpb.UninterpretedOption {
	return &descriptorpb.UninterpretedOption{
		Name: []*descriptorpb.UninterpretedOption_NamePart{
			{NamePart: new("map_entry"), IsExtension: new(false)}},
		IdentifierValue: new("true"),
	}
}

// prepare loads the imports of a file, and checks that the cost of linking it is within the limits.
func (c *compiler) prepare(p *descriptorpb.FileDescriptorProto) (linker.Files, error) {
	var imports linker.Files
	visible := 1
	for _, path := range p.Dependency {
		d, err := c.load(path)
		if err != nil {
			return nil, fmt.Errorf("import %.200q: %w", path, err)
		}
		if visible += d.reach; visible > 2*schema.ImportsMax {
			return nil, errors.New("the file has too many imports, counting public imports")
		}
		imports = append(imports, d.File)
	}
	return imports, c.checkSize(p, visible)
}

// has reports whether a file can be imported.
func (c *compiler) has(path string) bool {
	_, isReference := c.texts[path]
	return isReference || Builtin(path)
}

func (c *compiler) load(path string) (*dependency, error) {
	if !c.has(path) {
		return nil, errors.New("the file is not built in; register it and add a reference with this name")
	}
	if d, ok := c.loaded[path]; ok && d == nil {
		return nil, errors.New("the file imports itself")
	} else if ok {
		return d, nil
	}
	c.loaded[path] = nil
	descriptor, err := c.find(path)
	if err != nil {
		return nil, err
	}
	d := &dependency{reach: 1}
	var imports linker.Files
	for _, imported := range each(descriptor.Imports()) {
		next, err := c.load(imported.Path())
		if err != nil {
			return nil, err
		}
		if imports = append(imports, next.File); imported.IsPublic {
			d.reach += next.reach
		}
	}
	d.File, err = linker.NewFile(descriptor, imports)
	c.loaded[path] = d
	return d, err
}

// find prefers a reference to a built-in file, except for Protobuf's own files, on whose
// definitions the libraries depend.
func (c *compiler) find(path string) (protoreflect.FileDescriptor, error) {
	if descriptor := standardFile(path); descriptor != nil {
		return descriptor, c.types.add(descriptor)
	}
	text, ok := c.texts[path]
	if !ok {
		text, _ = builtinSource(path)
	}
	f, err := c.compile(path, text)
	if err != nil {
		return nil, err
	}
	return f.FileDescriptor, nil
}
