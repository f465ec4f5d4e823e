package confluent

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema/protobuf"
)

const (
	unionPrefix = "io.confluent.connect.protobuf.Union."
	// plannedMax bounds the fields of a codec, whose plans are for pairs of messages.
	plannedMax = 200_000
)

// plan converts a message to a struct and back.
type plan struct {
	*protoCodec
	descriptor protoreflect.MessageDescriptor
	schema     *data.Schema
	// fields are in the order of the struct: the members of unions, the other fields, and then the
	// null flags, which it does not show.
	fields []*planField
	flags  int          // the number of those flags
	sorted []*planField // in the order in which they are written
	unions []*data.Schema
}

// planField is the part of a plan for one field.
type planField struct {
	slot
	element
	data.Field
	descriptor protoreflect.FieldDescriptor
	// reader has the field's number in the version that supplies the names, or is descriptor.
	reader protoreflect.FieldDescriptor
	params annotation
	index  int          // in plan.fields
	item   *data.Schema // of one value
	blank  any          // the value if the payload lacks the field

	repeated, packed, required bool
	inMap                      bool         // the key or the value of a map field
	rivals                     []*planField // all members of its oneof
	entry                      *plan        // set if the values form a map
	flagged                    *planField   // the list whose null flag this is
	nullable                   bool         // null can be written
}

// plan compiles a message. If reader is not nil, the fields get the names and the oneofs that their
// numbers have there.
func (c *protoCodec) plan(d, reader protoreflect.MessageDescriptor) *plan {
	key := [2]protoreflect.MessageDescriptor{d, cmp.Or(reader, d)}
	if p := c.plans[key]; p != nil {
		return p
	}
	p := &plan{protoCodec: c, descriptor: d,
		schema: &data.Schema{Type: data.TypeStruct, Name: string(d.FullName())}}
	c.plans[key] = p
	c.planned += d.Fields().Len()
	if c.planned > plannedMax {
		c.err = fmt.Errorf("the schema expands to more than %d fields", plannedMax)
		return p
	}
	p.declare(key[1])
	unions, plain := p.arrange()
	// A recursive field shares this array before it is filled.
	p.schema.Fields = make([]data.Field, len(unions)+len(plain))
	for _, f := range p.fields {
		c.compileField(f)
	}
	for i, members := range unions {
		p.schema.Fields[i] = c.union(members)
		p.unions = append(p.unions, p.schema.Fields[i].Schema)
	}
	for i, f := range plain {
		p.schema.Fields[len(unions)+i] = f.Field
	}
	return p
}

func (p *plan) element() element { return element{p.schema, p.read, p.write} }

// declare creates the fields, without their types.
func (p *plan) declare(reader protoreflect.MessageDescriptor) {
	oneofs := map[protoreflect.OneofDescriptor][]*planField{}
	for i := range p.descriptor.Fields().Len() {
		d := p.descriptor.Fields().Get(i)
		f := &planField{slot: slotOf(d), descriptor: d, params: p.message.Params(d),
			reader:   reader.Fields().ByNumber(d.Number()),
			repeated: d.Cardinality() == protoreflect.Repeated, packed: d.IsPacked(),
			required: d.Cardinality() == protoreflect.Required, inMap: p.descriptor.IsMapEntry()}
		f.nullable = p.zeros || (d.HasPresence() && !f.inMap)
		if f.reader != nil {
			f.Name = string(f.reader.Name())
		} else {
			f.reader = d
			f.Name = fmt.Sprintf("%s = %d", d.Name(), d.Number()) // no field of the reader has this name
		}
		if o := protobuf.Oneof(d); o != nil {
			oneofs[o] = append(oneofs[o], f)
		}
		p.fields = append(p.fields, f)
	}
	for _, f := range p.fields {
		f.rivals = oneofs[protobuf.Oneof(f.descriptor)]
		list := p.descriptor.Fields().ByName(protoreflect.Name(f.params[nullFlagKey]))
		isFlag := f.implicit && f.descriptor.Kind() == protoreflect.BoolKind
		if isFlag && list != nil && list.Cardinality() == protoreflect.Repeated {
			f.flagged = p.fields[list.Index()]
			f.flagged.nullable = true
		}
	}
}

// arrange orders the fields, and returns those that the struct shows.
func (p *plan) arrange() (unions [][]*planField, plain []*planField) {
	var flags []*planField
	positions := map[protoreflect.OneofDescriptor]int{}
	for _, f := range p.fields {
		o := protobuf.Oneof(f.reader)
		switch i, known := positions[o]; {
		case f.flagged != nil:
			flags = append(flags, f)
		case o == nil || p.flatten:
			plain = append(plain, f)
		case known:
			unions[i] = append(unions[i], f)
		default:
			positions[o] = len(unions)
			unions = append(unions, []*planField{f})
		}
	}
	p.sorted = p.fields
	slices.SortFunc(p.sorted, func(a, b *planField) int {
		if p.oneofsLast {
			return protobuf.CompareGoOrder(a.descriptor, b.descriptor)
		}
		return cmp.Compare(a.number, b.number)
	})
	p.fields = slices.Concat(slices.Concat(unions...), plain, flags)
	p.flags = len(flags)
	for i, f := range p.fields {
		f.index = i
	}
	return unions, plain
}

func (c *protoCodec) union(members []*planField) data.Field {
	d := members[0].reader.ContainingOneof()
	s := &data.Schema{Type: data.TypeStruct, Name: unionPrefix + string(d.FullName()), Optional: true}
	for _, f := range members {
		s.Fields = append(s.Fields, f.Field)
	}
	name := string(d.Name())
	if c.indexUnions {
		name += fmt.Sprint("_", d.Index())
	}
	return data.Field{Name: name, Schema: s}
}

// compileField gives a field its type. That is optional, since a later version can lack the field.
func (c *protoCodec) compileField(f *planField) {
	f.element = c.element(f.descriptor, f.reader, f.params)
	f.item = mapping.Optional(f.element.schema)
	f.Schema = f.item
	switch {
	case f.repeated && c.isMap(f):
		f.entry = c.plan(f.descriptor.Message(), f.reader.Message())
		key := *f.item.Fields[0].Schema
		key.Optional = false
		key.Default = nil
		f.Schema = &data.Schema{Type: data.TypeMap, Optional: true,
			Key: &key, Value: f.item.Fields[1].Schema}
		f.blank = data.Map{}
	case f.repeated:
		f.Schema = &data.Schema{Type: data.TypeArray, Optional: true, Value: f.item}
		f.blank = []any{}
	case f.implicit:
		f.blank, _ = f.read(raw{}, f.item) // every scalar type has a zero
	}
	missingIsNull := c.sink && f.params.isNullableList()
	if c.isTarget && !missingIsNull {
		f.Schema.Default = f.blank
	}
	c.annotate(f)
}

// generatedEntry matches the names that converters give the entries of a map without a name.
var generatedEntry = regexp.MustCompile(`^ConnectDefault\d+Entry$`)

// isMap reports whether a repeated field is a map. Converters declare a map as a list of entries,
// but another program's list can have the same form, with a meaningful order and repeated keys.
func (c *protoCodec) isMap(f *planField) bool {
	members := f.item.Fields
	isEntry := len(members) == 2 && members[0].Name == "key" && members[1].Name == "value"
	if !isEntry || f.reader.Message() == nil {
		return false
	}
	name := string(f.reader.Message().Name())
	switch {
	case f.reader.IsMap(), generatedEntry.MatchString(name),
		c.readerParams(f)[typeKey] == data.TypeMap.String():
		return true
	case !c.sink, !strings.HasSuffix(name, "Entry"): // a source can write a map to a list
		return false
	case c.entriesChosen:
		return c.entryMaps
	}
	return c.mayBeNamedMap(f.reader)
}

// mayBeNamedMap reports whether a list has the form in which a converter without annotations
// declares a map that has a name.
func (c *protoCodec) mayBeNamedMap(f protoreflect.FieldDescriptor) bool {
	if f.Message().Parent() != f.ContainingMessage() {
		return false
	}
	file := f.ParentFile()
	isBare, known := c.bareFiles[file]
	if !known {
		isBare = mayBeDefined(file)
		c.bareFiles[file] = isBare
	}
	return isBare
}
