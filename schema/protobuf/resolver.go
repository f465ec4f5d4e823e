package protobuf

import (
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// types resolves the extensions and the contents of Any in a schema and its imports.
type types struct {
	*dynamicpb.Types
	files      *protoregistry.Files
	extensions map[protoreflect.FullName][]protoreflect.FieldDescriptor // by extended message
	hasAny     bool
	goOrder    bool // see Message.InGoOrder
	bytes      int  // an estimate of the memory of the files
}

func newTypes() *types {
	files := &protoregistry.Files{}
	return &types{Types: dynamicpb.NewTypes(files), files: files,
		extensions: map[protoreflect.FullName][]protoreflect.FieldDescriptor{}}
}

func (t *types) add(f protoreflect.FileDescriptor) error {
	index := func(list protoreflect.ExtensionDescriptors) {
		for _, x := range each(list) {
			name := x.ContainingMessage().FullName()
			t.extensions[name] = append(t.extensions[name], x)
		}
	}
	t.bytes += fileBytes
	index(f.Extensions())
	for d := range declared(f.Messages()) {
		index(d.Extensions())
		t.hasAny = t.hasAny || d.FullName() == anyName
	}
	return t.files.RegisterFile(f)
}

// find returns the declaration with a full name, or nil.
func (t *types) find(name string) protoreflect.Descriptor {
	d, _ := t.files.FindDescriptorByName(protoreflect.FullName(name))
	return d
}

// findType is like find, for messages and enums.
func (t *types) findType(name string) protoreflect.Descriptor {
	switch d := t.find(name).(type) {
	case protoreflect.MessageDescriptor, protoreflect.EnumDescriptor:
		return d
	}
	return nil
}

// field returns a field or an extension of a message, or nil.
func (t *types) field(
	d protoreflect.MessageDescriptor, number protoreflect.FieldNumber,
) protoreflect.FieldDescriptor {
	return findField(d, number, t)
}

func findField(
	d protoreflect.MessageDescriptor, number protoreflect.FieldNumber,
	extensions protoregistry.ExtensionTypeResolver,
) protoreflect.FieldDescriptor {
	if f := d.Fields().ByNumber(number); f != nil || !d.ExtensionRanges().Has(number) {
		return f
	}
	if x, err := extensions.FindExtensionByNumber(d.FullName(), number); err == nil {
		return x.TypeDescriptor()
	}
	return nil
}

// content returns the type that an Any names, or nil. Well-known types need no import.
func (t *types) content(url string) protoreflect.MessageType {
	if found, err := t.Types.FindMessageByURL(url); err == nil {
		return found
	}
	found, err := protoregistry.GlobalTypes.FindMessageByURL(url)
	if err != nil || standardFile(found.Descriptor().ParentFile().Path()) == nil {
		return nil
	}
	return found
}

// FindMessageByURL makes protojson treat content of an unknown type as a BytesValue, whose JSON
// form is {"@type": URL, "value": BASE64}. The callers of protojson add and remove that wrapper.
func (t *types) FindMessageByURL(url string) (protoreflect.MessageType, error) {
	if found := t.content(url); found != nil {
		return found, nil
	}
	return (*wrapperspb.BytesValue)(nil).ProtoReflect().Type(), nil
}
