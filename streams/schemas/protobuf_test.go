package schemas

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/schema"
	"odradek/schema/protobuf"
	"odradek/schema/serde"
)

func describe(t *testing.T, text string, imports ...schema.Import) protoreflect.MessageDescriptor {
	s, err := protobuf.Parse(schema.Source{Type: schema.Protobuf, Text: text, Imports: imports})
	if err != nil {
		t.Fatal(err)
	}
	m, _ := s.Message("")
	return m.(*protobuf.Message).Descriptor()
}

const proto3 = `syntax = "proto3"; `

func TestImportsAreRegistered(t *testing.T) {
	order := describe(t, proto3+`import "shop/line.proto"; import "money.proto";
		import "google/protobuf/timestamp.proto";
		message Order { Line line = 1; Money total = 2; google.protobuf.Timestamp at = 3; }`,
		schema.Import{Name: "money.proto", Text: proto3 + `message Money { int64 cents = 1; }`},
		schema.Import{Name: "shop/line.proto",
			Text: proto3 + `import "money.proto"; message Line { Money price = 1; }`})
	c := newCodec[any](InMemory(), ":.test:orders", schema.Protobuf, nil)
	d, err := c.defineFile(t.Context(), "", order.ParentFile(), map[string]schema.Reference{})
	if err != nil || len(d.References) != 2 {
		t.Fatal(d, err)
	}
	entry, err := c.serde.ByWriter(t.Context(),
		&serde.Writer{Subject: c.subject, Definition: d, Register: true})
	if err != nil || entry.ID != 3 {
		t.Fatal(entry, err)
	}
	m, _ := entry.Schema.Message("Order")
	if layoutOf(m.(*protobuf.Message).Descriptor()) != layoutOf(order) {
		t.Error("the registered message differs")
	}
}

func TestChangedFieldTypes(t *testing.T) {
	message := func(field string) protoreflect.MessageDescriptor {
		return describe(t, proto3+`message A { B b = 1; A next = 2; } message B { `+field+` }`)
	}
	for field, want := range map[string]string{
		"int32 n = 1;": "", "string other = 2;": "",
		"string n = 1;": "B.n", "sint64 n = 1;": "B.n", "repeated int64 n = 1;": "B.n",
	} {
		err := checkWireTypes(message("int64 n = 1;"), message(field),
			map[[2]protoreflect.FullName]bool{})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", field, err, want)
		}
	}
}
