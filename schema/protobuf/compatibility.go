package protobuf

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/schema"
)

// CanRead compares the messages of the writer's file, and the imported ones that their fields use,
// with the reader's messages of the same names. It matches fields by number. A path is the full
// name of a message or field.
//
// A field can change its type only within one encoding, and can gain or lose "repeated" only if it
// is a string, bytes or a message. A map is equal to a list of messages with a key and a value.
// Enums can change freely. The reader must keep the writer's package, messages and required fields,
// and must not require more. The message type of a field must keep its name.
func (s *Schema) CanRead(writer schema.Schema) []schema.Incompatibility {
	w, ok := writer.(*Schema)
	if !ok {
		return []schema.Incompatibility{{Path: "schema", Reason: "the writer is not Protobuf"}}
	}
	c := checker{reader: s, writer: w, seen: map[[2]protoreflect.FullName]bool{}}
	if s.root.Package() != w.root.Package() {
		c.report("package", "the reader has package %q, but the writer has %q; keep the package",
			s.root.Package(), w.root.Package())
	}
	c.matchMessages(s.root.Messages(), w.root.Messages())
	for i := 0; i < len(c.queue) && len(c.found) < schema.IncompatibilitiesMax; i++ {
		c.compareMessages(c.queue[i])
	}
	return c.found
}

type checker struct {
	reader, writer *Schema
	queue          []pair // instead of recursion, because a chain of types can be long
	seen           map[[2]protoreflect.FullName]bool
	found          []schema.Incompatibility
}

type pair struct {
	path           string
	reader, writer protoreflect.MessageDescriptor
}

func (c *checker) report(path, format string, args ...any) {
	if len(c.found) < schema.IncompatibilitiesMax {
		c.found = append(c.found,
			schema.Incompatibility{Path: path, Reason: fmt.Sprintf(format, args...)})
	}
}

func (c *checker) enqueue(path string, r, w protoreflect.MessageDescriptor) {
	if key := [2]protoreflect.FullName{r.FullName(), w.FullName()}; !c.seen[key] {
		c.seen[key] = true
		c.queue = append(c.queue, pair{path, r, w})
	}
}

func (c *checker) matchMessages(readers, writers protoreflect.MessageDescriptors) {
	for _, w := range each(writers) {
		switch r := readers.ByName(w.Name()); {
		case w.IsMapEntry(), strings.HasSuffix(string(w.Name()), enumScopeSuffix):
		case r == nil:
			c.report(string(w.FullName()), "the reader lacks this message of the writer; keep it")
		default:
			c.enqueue(string(r.FullName()), r, w)
			c.matchMessages(r.Messages(), w.Messages())
		}
	}
}

func (c *checker) compareMessages(p pair) {
	for _, r := range each(p.reader.Fields()) {
		c.compareFields(fieldPath(p.path, r), r, c.writer.types.field(p.writer, r.Number()))
	}
	for _, r := range c.reader.types.extensions[p.reader.FullName()] {
		c.compareFields(fieldPath(p.path, r), r, c.writer.types.field(p.writer, r.Number()))
	}
	for _, w := range each(p.writer.Fields()) {
		if required(w) && p.reader.Fields().ByNumber(w.Number()) == nil {
			c.report(fieldPath(p.path, w), "the reader lacks the writer's required field %d; keep it",
				w.Number())
		}
	}
	for _, r := range each(p.reader.Oneofs()) {
		c.checkExclusive(p, r)
	}
	for _, w := range each(p.writer.Oneofs()) {
		c.checkMembers(p, w)
	}
}

func fieldPath(message string, f protoreflect.FieldDescriptor) string {
	return message + "." + f.TextName()
}

func required(f protoreflect.FieldDescriptor) bool {
	return f != nil && f.Cardinality() == protoreflect.Required
}

// compareFields compares the fields with one number. The writer's is nil if it has none.
func (c *checker) compareFields(path string, r, w protoreflect.FieldDescriptor) {
	if required(r) && !required(w) {
		c.report(path, "the reader requires field %d, which the writer's data can lack; "+
			"make it optional", r.Number())
	}
	switch {
	case w == nil:
	case encoding(r.Kind()) != encoding(w.Kind()) || r.Message() != nil && !c.sameMessage(r, w),
		numeric(r.Kind()) && r.IsList() != w.IsList():
		c.report(path, "field %d is %s in the reader, but %s in the writer; use a new field number",
			r.Number(), describe(r), describe(w))
	case r.IsMap() || w.IsMap():
		c.enqueue(path, r.Message(), w.Message())
	case r.Message() != nil:
		c.enqueue(string(r.Message().FullName()), r.Message(), w.Message())
	}
}

// sameMessage reports whether the types of two message fields correspond. A map is encoded as a
// list of messages with a key and a value, and the name of that type follows the name of the field.
func (c *checker) sameMessage(r, w protoreflect.FieldDescriptor) bool {
	if r.IsMap() || w.IsMap() {
		return entries(r) && entries(w)
	}
	rm, wm := r.Message(), w.Message()
	// A change of the schema's package is reported once, not for each field.
	return rm.FullName() == wm.FullName() ||
		rm.ParentFile().Path() == rootPath && wm.ParentFile().Path() == rootPath &&
			localName(rm) == localName(wm)
}

func entries(f protoreflect.FieldDescriptor) bool {
	fields := f.Message().Fields()
	return f.Cardinality() == protoreflect.Repeated && fields.Len() == 2 &&
		fields.ByNumber(1) != nil && fields.ByNumber(2) != nil
}

func localName(d protoreflect.Descriptor) string {
	return strings.TrimPrefix(string(d.FullName()), string(d.ParentFile().Package())+".")
}

// encoding returns the same kind for all kinds that are interchangeable.
func encoding(k protoreflect.Kind) protoreflect.Kind {
	switch k {
	case protoreflect.Int32Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind,
		protoreflect.BoolKind, protoreflect.EnumKind:
		return protoreflect.Int64Kind
	case protoreflect.Sint32Kind:
		return protoreflect.Sint64Kind
	case protoreflect.Sfixed32Kind:
		return protoreflect.Fixed32Kind
	case protoreflect.Sfixed64Kind:
		return protoreflect.Fixed64Kind
	case protoreflect.StringKind:
		return protoreflect.BytesKind
	}
	return k
}

func describe(f protoreflect.FieldDescriptor) string {
	name := f.Kind().String()
	switch {
	case f.IsMap():
		return fmt.Sprintf("map<%s, %s>", describe(f.MapKey()), describe(f.MapValue()))
	case f.Message() != nil:
		name += " " + string(f.Message().FullName())
	case f.Enum() != nil:
		name += " " + string(f.Enum().FullName())
	}
	if f.IsList() {
		return "repeated " + name
	}
	return name
}

// Oneof returns the declared oneof that contains a field. The field and the result can be nil.
func Oneof(f protoreflect.FieldDescriptor) protoreflect.OneofDescriptor {
	if f == nil || f.ContainingOneof() == nil || f.ContainingOneof().IsSynthetic() {
		return nil
	}
	return f.ContainingOneof()
}

// checkExclusive checks that the writer sets at most one member of a oneof of the reader.
func (c *checker) checkExclusive(p pair, r protoreflect.OneofDescriptor) {
	var first protoreflect.FieldDescriptor
	for _, member := range each(r.Fields()) {
		switch w := c.writer.types.field(p.writer, member.Number()); {
		case w == nil:
		case first == nil:
			first = w
		case Oneof(w) == nil || Oneof(w) != Oneof(first):
			c.report(p.path+"."+string(r.Name()), "the writer can set both %s and %s, but the reader's "+
				"oneof keeps only one; leave existing fields outside it", first.Name(), w.Name())
			return
		}
	}
}

// checkMembers checks that a oneof of the writer loses no member, unless it is removed as a whole.
// The reader's oneof can have another name, and a member can move out of it.
func (c *checker) checkMembers(p pair, w protoreflect.OneofDescriptor) {
	if w.IsSynthetic() {
		return
	}
	r := p.reader.Oneofs().ByName(w.Name())
	for _, member := range each(w.Fields()) {
		r = cmp.Or(r, Oneof(p.reader.Fields().ByNumber(member.Number())))
	}
	for _, member := range each(w.Fields()) {
		if r != nil && p.reader.Fields().ByNumber(member.Number()) == nil {
			c.report(fieldPath(p.path, member), "the reader's oneof %s lacks the writer's member %d; "+
				"keep it, and mark it as deprecated", r.Name(), member.Number())
		}
	}
}
