package protobuf

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"odradek/schema"
)

// What a decoded value costs in addition to its names and bytes. Two bytes of payload can be a
// message, which takes far more memory, and whose JSON form lists the defaults of its fields.
const (
	messageBytes = 100
	valueBytes   = 8
)

// decoder parses one record. It scans a payload first, because proto.Unmarshal has no limit on
// memory and sets aside what does not match the schema.
type decoder struct {
	*types
	free   int // of schema.DecodedBytesMax
	sawAny bool
	// inOptions allows unknown fields other than Confluent's options.
	inOptions bool
	// mayLack is set once a required field can be missing. The check for that is slow.
	mayLack bool
}

func newDecoder(t *types) *decoder { return &decoder{types: t, free: schema.DecodedBytesMax} }

// decode is like unmarshal, but also checks the content of each Any and prepares it for protojson.
func (d *decoder) decode(
	t protoreflect.MessageDescriptor, payload []byte, depth int,
) (*dynamicpb.Message, error) {
	d.sawAny = false
	m, err := d.unmarshal(t, payload, depth)
	if err != nil || !d.sawAny {
		return m, err
	}
	return m, d.wrap(m, depth)
}

func (d *decoder) unmarshal(
	t protoreflect.MessageDescriptor, payload []byte, depth int,
) (*dynamicpb.Message, error) {
	if err := d.scan(t, payload, depth); err != nil {
		return nil, err
	}
	m := dynamicpb.NewMessage(t)
	err := proto.UnmarshalOptions{Resolver: d.types, AllowPartial: true}.Unmarshal(payload, m)
	if err != nil {
		return nil, plain(err)
	}
	if d.mayLack && proto.CheckInitialized(m) != nil {
		return nil, walk(m, checkRequired) // the library names a random one of the missing fields
	}
	return m, nil
}

func checkRequired(m protoreflect.Message, path protopath.Path) error {
	for _, number := range each(m.Descriptor().RequiredNumbers()) {
		if f := m.Descriptor().Fields().ByNumber(number); !m.Has(f) {
			return fmt.Errorf("$%s.%s: the required field is missing", path[1:], f.TextName())
		}
	}
	return nil
}

func (d *decoder) scan(t protoreflect.MessageDescriptor, b []byte, depth int) error {
	if depth > schema.NestingMax {
		return errRecordNesting
	}
	d.sawAny = d.sawAny || t.FullName() == anyName
	// An entry without a value stands for an empty message, which is not scanned.
	d.mayLack = d.mayLack || t.RequiredNumbers().Len() > 0 || t.IsMapEntry()
	d.free -= messageBytes
	for i, fields := 0, t.Fields(); i < fields.Len(); i++ {
		if d.free--; !fields.Get(i).HasPresence() {
			d.free -= len(fields.Get(i).Name()) + valueBytes
		}
	}
	for len(b) > 0 && d.free >= 0 {
		number, wire, n := protowire.ConsumeTag(b)
		if n < 0 {
			return malformed(t)
		}
		size := protowire.ConsumeFieldValue(number, wire, b[n:])
		if size < 0 {
			return malformed(t)
		}
		f := d.field(t, number)
		if f == nil && d.inOptions && number != metaNumber {
			b = b[n+size:]
			continue
		} else if f == nil {
			return fmt.Errorf("the data has field %d, which the schema does not define in %s",
				number, t.FullName())
		}
		if err := d.scanField(f, wire, b[n:n+size], depth); err != nil {
			return err
		}
		b = b[n+size:]
	}
	if d.free < 0 {
		return errRecordSize
	}
	return nil
}

func malformed(d protoreflect.Descriptor) error {
	return fmt.Errorf("the data of %s is truncated or is not Protobuf", d.FullName())
}

func (d *decoder) scanField(
	f protoreflect.FieldDescriptor, wire protowire.Type, b []byte, depth int,
) error {
	want := WireType(f.Kind())
	packed := wire == protowire.BytesType && f.IsList() && numeric(f.Kind())
	if wire != want && !packed {
		return fmt.Errorf("the data of %s has wire type %d, which is not that of %s",
			f.FullName(), wire, f.Kind())
	}
	if f.HasPresence() || f.IsExtension() {
		d.free -= len(f.TextName())
	}
	switch wire {
	case protowire.BytesType:
		b, _ = protowire.ConsumeBytes(b)
	case protowire.StartGroupType:
		b, _ = protowire.ConsumeGroup(f.Number(), b)
	}
	if f.Message() != nil {
		return d.scan(f.Message(), b, depth+1)
	}
	if !numeric(f.Kind()) {
		d.free -= len(b) + valueBytes
		return nil
	}
	for len(b) > 0 && d.free >= 0 {
		n := protowire.ConsumeFieldValue(f.Number(), want, b)
		if n < 0 {
			return malformed(f)
		}
		if f.Enum() != nil {
			number, _ := protowire.ConsumeVarint(b)
			if v := f.Enum().Values().ByNumber(protoreflect.EnumNumber(number)); v != nil {
				d.free -= len(v.Name())
			}
		}
		b, d.free = b[n:], d.free-valueBytes
	}
	return nil
}

// WireType returns the encoding of one value of a kind.
func WireType(k protoreflect.Kind) protowire.Type {
	switch k {
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.GroupKind:
		return protowire.StartGroupType
	}
	return protowire.VarintType
}

// numeric reports whether repeated values of a kind can be packed.
func numeric(k protoreflect.Kind) bool {
	return WireType(k) != protowire.BytesType && k != protoreflect.GroupKind
}
