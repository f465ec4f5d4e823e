package protobuf

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/jhump/protoreflect/v2/protoprint"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/schema"
)

// Print returns the source of a file, in the form of Schema.FormerText.
func Print(f protoreflect.FileDescriptor) (_ string, err error) {
	defer guard(&err)
	files := &protoregistry.Files{}
	if err := registerImports(files, f); err != nil {
		return "", plain(err)
	}
	return printFile(protodesc.ToFileDescriptorProto(f), files)
}

func registerImports(files *protoregistry.Files, f protoreflect.FileDescriptor) error {
	for _, imported := range each(f.Imports()) {
		if _, err := files.FindFileByPath(imported.Path()); err == nil {
			continue
		}
		err := cmp.Or(files.RegisterFile(imported.FileDescriptor), registerImports(files, imported))
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Schema) print(steps ...func(*descriptorpb.FileDescriptorProto)) (string, error) {
	p, err := unmarshalFile(s.root.serialized)
	if err != nil {
		return "", plain(err)
	}
	for _, step := range steps {
		step(p)
	}
	return printFile(p, s.types.files)
}

// keepEntries leaves an explicit map entry type as a message if another message follows it. The
// Java client counts the messages in the text, so it would otherwise misread its own indexes.
func (s *Schema) keepEntries(p *descriptorpb.FileDescriptorProto) {
	eachMessage(p, func(name string, m *descriptorpb.DescriptorProto) {
		followed := false
		for _, nested := range slices.Backward(m.NestedType) {
			if o := nested.Options; !o.GetMapEntry() {
				followed = true
			} else if followed && s.root.explicit[join(name, nested.GetName())] {
				o.MapEntry, o.UninterpretedOption = nil, append(o.UninterpretedOption, mapEntryOption())
			}
		}
	})
}

// printFile modifies p.
func printFile(p *descriptorpb.FileDescriptorProto, imports *protoregistry.Files) (string, error) {
	p.SourceCodeInfo = arrange(p)
	f, err := protodesc.NewFile(p, imports)
	if err != nil {
		return "", plain(err)
	}
	printer := protoprint.Printer{Compact: true, ForceFullyQualifiedNames: true}
	var out textWriter
	if err := printer.PrintProtoFile(f, &out); err != nil {
		return "", plain(err)
	}
	text := blankLines.Replace(dottedExtension.ReplaceAllString(string(out), "$1$2"))
	if len(text) > schema.TextBytesMax {
		return "", errTextSize
	}
	return text, nil
}

// The printer gives an extension in a message literal a leading dot, which is a syntax error there.
var dottedExtension = regexp.MustCompile(`("(?:[^"\\]|\\.)*")|(\[)\.`)

var blankLines = strings.NewReplacer("\nmessage ", "\n\nmessage ", "\nenum ", "\n\nenum ",
	"\nservice ", "\n\nservice ", "\nextend ", "\n\nextend ")

var errTextSize = fmt.Errorf("with fully qualified names, the schema exceeds %d bytes; "+
	"move some definitions to an import", schema.TextBytesMax)

type textWriter []byte

func (w *textWriter) Write(b []byte) (int, error) {
	if len(*w)+len(b) > schema.TextBytesMax {
		return 0, errTextSize
	}
	*w = append(*w, b...)
	return len(b), nil
}

// The field numbers in descriptor.proto that occur in source locations.
const (
	fileMessages      = 4
	fileExtensions    = 7
	messageFields     = 2
	messageMessages   = 3
	messageExtensions = 6
)

// layout invents the source locations by which the printer orders messages and fields. A map field
// or a group declares a message too, so other messages must keep their places between those fields.
type layout struct {
	descriptorpb.SourceCodeInfo
	groups bool // the syntax has groups
}

// member is a field or an extension, with the last two elements of its path.
type member struct {
	*descriptorpb.FieldDescriptorProto
	list, index int32
}

func members(list int32, fields []*descriptorpb.FieldDescriptorProto) (all []member) {
	for i, f := range fields {
		all = append(all, member{f, list, int32(i)})
	}
	return all
}

func arrange(p *descriptorpb.FileDescriptorProto) *descriptorpb.SourceCodeInfo {
	l := &layout{groups: p.GetSyntax() != "editions"}
	l.scope(nil, p.GetPackage(), fileMessages, p.MessageType, members(fileExtensions, p.Extension))
	return &l.SourceCodeInfo
}

// scope places each message as early as possible.
func (l *layout) scope(
	path []int32, name string, list int32, messages []*descriptorpb.DescriptorProto, fields []member,
) {
	// The type of the field that declares a message, by the message's type name.
	implicit := map[string]descriptorpb.FieldDescriptorProto_Type{}
	typeName := func(i int) string { return "." + join(name, messages[i].GetName()) }
	for i, m := range messages {
		if m.GetOptions().GetMapEntry() {
			implicit[typeName(i)] = descriptorpb.FieldDescriptorProto_TYPE_MESSAGE
		}
	}
	for _, f := range fields {
		if l.groups && f.GetType() == descriptorpb.FieldDescriptorProto_TYPE_GROUP {
			implicit[f.GetTypeName()] = f.GetType()
		}
	}
	next := 0
	placeMessages := func() {
		for ; next < len(messages) && implicit[typeName(next)] == 0; next++ {
			l.place(path, list, int32(next))
		}
	}
	placeMessages()
	for _, f := range fields {
		if l.place(path, f.list, f.index); implicit[f.GetTypeName()] == f.GetType() {
			next++
			placeMessages()
		}
	}
	for i, m := range messages {
		l.scope(append(slices.Clip(path), list, int32(i)), typeName(i)[1:], messageMessages, m.NestedType,
			append(members(messageFields, m.Field), members(messageExtensions, m.Extension)...))
	}
}

func (l *layout) place(path []int32, list, index int32) {
	l.Location = append(l.Location, &descriptorpb.SourceCodeInfo_Location{
		Path: append(slices.Clip(path), list, index), Span: []int32{int32(len(l.Location) + 1), 0, 1}})
}
