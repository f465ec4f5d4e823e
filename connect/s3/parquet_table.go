package s3

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/parquet-go/parquet-go"

	"odradek/connect/data"
	"odradek/connect/internal/jsontext"
	"odradek/connect/internal/temporal"
)

const (
	maxColumns = 4096
	// maxDepth keeps definition levels within a byte.
	maxDepth = 50
)

// parquetTable is the Parquet form of a schema.
type parquetTable struct {
	schema *parquet.Schema
	root   *parquetNode
	kinds  []parquet.Kind // the physical type of each column
	err    error
}

// parquetNode is a subtree of a schema. It covers the columns in [first, end).
type parquetNode struct {
	schema     *data.Schema
	optional   bool
	children   []*parquetNode
	first, end int
	decimal    *decimalColumn
}

func newParquetTable(s *data.Schema) *parquetTable {
	t := &parquetTable{}
	var root parquet.Node
	if t.root, root = t.add(s, false, 0); s.Type != data.TypeStruct {
		root = parquet.Group{"value": root}
	}
	if t.err == nil {
		t.schema = parquet.NewSchema(cmp.Or(s.Name, "record"), root)
	}
	return t
}

func (t *parquetTable) add(s *data.Schema, optional bool, depth int) (*parquetNode, parquet.Node) {
	if depth > maxDepth || len(t.kinds) >= maxColumns {
		t.err = fmt.Errorf("the schema has more than %d columns or %d levels; "+
			"use JsonFormat", maxColumns, maxDepth)
		return nil, parquet.String()
	}
	n := &parquetNode{schema: s, optional: optional, first: len(t.kinds)}
	child := func(s *data.Schema, optional bool) parquet.Node {
		added, result := t.add(s, optional, depth+1)
		n.children = append(n.children, added)
		return result
	}
	var result parquet.Node
	switch s.Type {
	case data.TypeStruct:
		if len(s.Fields) == 0 {
			t.err = errors.New("a struct without fields has no Parquet form; remove it with ReplaceField")
		}
		group := orderedGroup{Group: parquet.Group{}}
		for _, f := range s.Fields {
			group.Group[f.Name] = child(f.Schema, f.Schema.Optional)
			group.fields = append(group.fields, parquet.Group{f.Name: group.Group[f.Name]}.Fields()...)
		}
		result = group
	case data.TypeArray:
		result = parquet.List(child(s.Value, s.Value.Optional))
	case data.TypeMap:
		result = parquet.Map(child(s.Key, false), child(s.Value, s.Value.Optional))
	default:
		if n.decimal = newDecimalColumn(s); n.decimal != nil {
			result = n.decimal.column()
		} else {
			result = leaf(s)
		}
		t.kinds = append(t.kinds, result.Type().Kind())
	}
	if n.end = len(t.kinds); optional {
		result = parquet.Optional(result)
	}
	return n, result
}

// orderedGroup keeps the order of its fields, which parquet.Group sorts by name.
type orderedGroup struct {
	parquet.Group
	fields []parquet.Field
}

func (g orderedGroup) Fields() []parquet.Field { return g.fields }

func leaf(s *data.Schema) parquet.Node {
	switch unit := temporal.UnitOf(s).Length; {
	case s.Type == data.TypeString && s.Parameter(jsontext.DocumentParameter) != "":
		return parquet.JSON()
	case s.Type != data.TypeInt64 || !temporal.IsInstant(s):
	case unit == time.Microsecond:
		return parquet.Timestamp(parquet.Microsecond)
	case unit == time.Nanosecond:
		return parquet.Timestamp(parquet.Nanosecond)
	}
	return cmp.Or(leaves[leafType{s.Type, s.Name}], leaves[leafType{s.Type, ""}])
}

type leafType struct {
	physical data.Type
	name     string
}

const debeziumTime = "io.debezium.time."

var leaves = map[leafType]parquet.Node{
	{data.TypeInt8, ""}:    parquet.Int(8),
	{data.TypeInt16, ""}:   parquet.Int(16),
	{data.TypeInt32, ""}:   parquet.Int(32),
	{data.TypeInt64, ""}:   parquet.Int(64),
	{data.TypeFloat32, ""}: parquet.Leaf(parquet.FloatType),
	{data.TypeFloat64, ""}: parquet.Leaf(parquet.DoubleType),
	{data.TypeBoolean, ""}: parquet.Leaf(parquet.BooleanType),
	{data.TypeString, ""}:  parquet.String(),
	{data.TypeBytes, ""}:   parquet.Leaf(parquet.ByteArrayType),

	{data.TypeInt32, data.DateName}:      parquet.Date(),
	{data.TypeInt32, data.TimeName}:      parquet.Time(parquet.Millisecond),
	{data.TypeInt64, data.TimestampName}: parquet.Timestamp(parquet.Millisecond),

	{data.TypeInt32, debeziumTime + "Date"}:      parquet.Date(),
	{data.TypeInt32, debeziumTime + "Time"}:      parquet.TimeAdjusted(parquet.Millisecond, false),
	{data.TypeInt64, debeziumTime + "MicroTime"}: parquet.TimeAdjusted(parquet.Microsecond, false),
	{data.TypeInt64, debeziumTime + "NanoTime"}:  parquet.TimeAdjusted(parquet.Nanosecond, false),

	{data.TypeInt64, debeziumTime + "Timestamp"}:      localTimestamp(parquet.Millisecond),
	{data.TypeInt64, debeziumTime + "MicroTimestamp"}: localTimestamp(parquet.Microsecond),
	{data.TypeInt64, debeziumTime + "NanoTimestamp"}:  localTimestamp(parquet.Nanosecond),
}

func localTimestamp(unit parquet.TimeUnit) parquet.Node {
	return parquet.TimestampAdjusted(unit, false)
}
