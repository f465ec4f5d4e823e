package data_test

import (
	"fmt"
	"log"

	"odradek/connect/data"
)

// A struct has one value for each field of its schema. A logical type, such as a decimal, keeps
// its physical value.
func ExampleStruct() {
	schema := &data.Schema{Type: data.TypeStruct, Name: "order", Fields: []data.Field{
		{Name: "id", Schema: &data.Schema{Type: data.TypeInt64}},
		{Name: "total", Schema: &data.Schema{Type: data.TypeBytes, Name: data.DecimalName,
			Parameters: []data.Parameter{{Name: "scale", Value: "2"}}}},
		{Name: "note", Schema: &data.Schema{Type: data.TypeString, Optional: true}},
	}}
	total, err := data.ParseDecimal("12.5", 2)
	if err != nil {
		log.Fatal(err)
	}
	order := data.Value{Schema: schema,
		Data: &data.Struct{Schema: schema, Values: []any{int64(42), total, nil}}}

	line, err := data.AppendJSON(nil, order)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s\n", line)
	// Output: {"id":42,"total":12.50,"note":null}
}

// Field reads a member of a schemaless JSON object in the same way as a field of a struct.
func ExampleValue_Field() {
	order := data.Value{Data: data.Map{{Key: "id", Value: int64(42)}}}
	id, ok := order.Field("id")
	fmt.Println(id.Data, data.TypeOf(id.Data), ok)
	_, ok = order.Field("total")
	fmt.Println(ok)
	// Output:
	// 42 int64 true
	// false
}
