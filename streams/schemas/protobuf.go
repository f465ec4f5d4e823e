package schemas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/schema"
	"odradek/schema/protobuf"
)

// Protobuf returns a codec for a generated message type, such as *orderpb.Order. Its schema is the
// message's file. Each import that is not built in is registered in the subject that has its path
// as name, as Confluent's serializers do.
//
// The codec reads messages of the same full name, and discards the fields that T lacks.
func Protobuf[T proto.Message](r *Registry, subject string, options ...Option) *Codec[T] {
	c := newCodec[T](r, subject, schema.Protobuf, options)
	var zero T
	if t := reflect.TypeFor[T](); t.Kind() != reflect.Pointer ||
		t.Elem().PkgPath() == "google.golang.org/protobuf/types/dynamicpb" {
		c.err = errors.New("the type is not a pointer to a generated message")
		return c
	}
	f := protobufFormat[T]{zero.ProtoReflect().Type()}
	c.format.compute = func(context.Context) (format[T], error) { return f, nil }
	c.define = func(ctx context.Context, application string) (schema.Definition, error) {
		known := map[string]schema.Reference{}
		for _, reference := range c.references {
			known[reference.Name] = reference
		}
		return c.defineFile(ctx, application, f.Descriptor().ParentFile(), known)
	}
	return c
}

// defineFile returns the definition of a file, after registering those imports that are not known.
func (c *Codec[T]) defineFile(
	ctx context.Context, application string, file protoreflect.FileDescriptor,
	known map[string]schema.Reference,
) (d schema.Definition, err error) {
	for i := range file.Imports().Len() {
		imported := file.Imports().Get(i).FileDescriptor
		path := imported.Path()
		if _, ok := known[path]; !ok && protobuf.Builtin(path) {
			continue
		} else if !ok {
			if known[path], err = c.registerImport(ctx, application, imported, known); err != nil {
				return d, fmt.Errorf("import %q: %w", path, err)
			}
		}
		d.References = append(d.References, known[path])
	}
	d.Type = schema.Protobuf
	d.Text, err = protobuf.Print(file)
	return d, err
}

func (c *Codec[T]) registerImport(
	ctx context.Context, application string, file protoreflect.FileDescriptor,
	known map[string]schema.Reference,
) (schema.Reference, error) {
	if file.IsPlaceholder() {
		return schema.Reference{}, errors.New("the program lacks its descriptor; pass schemas.Reference")
	}
	d, err := c.defineFile(ctx, application, file, known)
	if err != nil {
		return schema.Reference{}, err
	}
	v, err := c.findOrRegister(ctx, application, schema.Qualify(c.subject, file.Path()), d)
	_, subject := schema.SplitSubject(v.Subject)
	return schema.Reference{Name: file.Path(), Subject: subject, Version: v.Version}, err
}

type protobufFormat[T proto.Message] struct{ protoreflect.MessageType }

func (protobufFormat[T]) append(dst []byte, value T) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.MarshalAppend(dst, value)
}

func (f protobufFormat[T]) decoder(message schema.Message) (func([]byte) (T, error), error) {
	own, writer := f.Descriptor(), message.(*protobuf.Message).Descriptor()
	if own.FullName() != writer.FullName() {
		return nil, fmt.Errorf("the message is %s, not %s", writer.FullName(), own.FullName())
	}
	if err := checkWireTypes(own, writer, map[[2]protoreflect.FullName]bool{}); err != nil {
		return nil, err
	}
	options := proto.UnmarshalOptions{DiscardUnknown: true}
	return func(payload []byte) (T, error) {
		value := f.New().Interface().(T)
		return value, options.Unmarshal(payload, value)
	}, nil
}

func (f protobufFormat[T]) written(registered schema.Schema) (schema.Message, string, error) {
	message, err := registered.Message(string(f.Descriptor().FullName()))
	if err != nil {
		return nil, "", err
	}
	layout := layoutOf(f.Descriptor())
	if layoutOf(message.(*protobuf.Message).Descriptor()) != layout {
		return nil, "", errors.New("the registered message has other fields")
	}
	return message, layout, nil
}

// encodings maps the kinds that can be read as another kind to that one.
var encodings = map[protoreflect.Kind]protoreflect.Kind{
	protoreflect.Int32Kind: protoreflect.Int64Kind, protoreflect.Uint32Kind: protoreflect.Int64Kind,
	protoreflect.Uint64Kind: protoreflect.Int64Kind, protoreflect.BoolKind: protoreflect.Int64Kind,
	protoreflect.EnumKind: protoreflect.Int64Kind, protoreflect.Sint32Kind: protoreflect.Sint64Kind,
	protoreflect.StringKind:   protoreflect.BytesKind,
	protoreflect.Sfixed32Kind: protoreflect.Fixed32Kind,
	protoreflect.Sfixed64Kind: protoreflect.Fixed64Kind,
}

// checkWireTypes rejects a field whose type has changed, which would silently be zero or garbled.
func checkWireTypes(
	reader, writer protoreflect.MessageDescriptor, seen map[[2]protoreflect.FullName]bool,
) error {
	pair := [2]protoreflect.FullName{reader.FullName(), writer.FullName()}
	if seen[pair] {
		return nil
	}
	seen[pair] = true
	for i := range reader.Fields().Len() {
		r := reader.Fields().Get(i)
		switch w := writer.Fields().ByNumber(r.Number()); {
		case w == nil:
		case cmp.Or(encodings[r.Kind()], r.Kind()) != cmp.Or(encodings[w.Kind()], w.Kind()),
			w.IsPacked() && !r.IsList():
			return fmt.Errorf("field %s is %v %v, not %v %v",
				r.FullName(), w.Cardinality(), w.Kind(), r.Cardinality(), r.Kind())
		case r.Message() != nil:
			if err := checkWireTypes(r.Message(), w.Message(), seen); err != nil {
				return err
			}
		}
	}
	return nil
}

// layoutOf describes the fields of a message and of those that it contains.
func layoutOf(root protoreflect.MessageDescriptor) string {
	var layout strings.Builder
	messages := []protoreflect.MessageDescriptor{root}
	for i := 0; i < len(messages); i++ {
		var fields []protoreflect.FieldDescriptor
		for j := range messages[i].Fields().Len() {
			fields = append(fields, messages[i].Fields().Get(j))
		}
		slices.SortFunc(fields,
			func(a, b protoreflect.FieldDescriptor) int { return int(a.Number() - b.Number()) })
		for _, f := range fields {
			index := -1
			// The program and the registry can have different releases of a built-in file.
			if m := f.Message(); m != nil &&
				(m.ParentFile() == root.ParentFile() || !protobuf.Builtin(m.ParentFile().Path())) {
				if index = slices.Index(messages, m); index < 0 {
					index, messages = len(messages), append(messages, m)
				}
			}
			fmt.Fprintln(&layout, i, f.Number(), f.Kind(), f.Cardinality(), f.IsPacked(),
				f.HasPresence(), index)
		}
	}
	return layout.String()
}
