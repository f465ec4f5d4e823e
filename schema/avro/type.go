package avro

import (
	"cmp"
	"strconv"
	"strings"
)

// Kind is the kind of a type, as a schema spells it.
type Kind string

// The kinds.
const (
	Null    Kind = "null"
	Boolean Kind = "boolean"
	Int     Kind = "int"
	Long    Kind = "long"
	Float   Kind = "float"
	Double  Kind = "double"
	Bytes   Kind = "bytes"
	String  Kind = "string"
	Record  Kind = "record"
	Enum    Kind = "enum"
	Fixed   Kind = "fixed"
	Array   Kind = "array"
	Map     Kind = "map"
	Union   Kind = "union"
)

func (k Kind) primitive() bool {
	switch k {
	case Null, Boolean, Int, Long, Float, Double, Bytes, String:
		return true
	}
	return false
}

func (k Kind) floating() bool { return k == Float || k == Double }

// Type is a node of a schema. All uses of a named type share one Type.
type Type struct {
	Kind  Kind
	Props Object // the attributes that Avro does not reserve, including those of a logical type

	// Logical is the logical type, if it is a standard one and valid for this type.
	Logical          string
	Precision, Scale int // of a decimal

	Name    string   // the full name of a record, an enum or a fixed
	Aliases []string // full names
	Doc     *string

	Fields   []*Field // of a record
	Symbols  []string // of an enum
	Default  string   // the default symbol, or empty
	Size     int      // of a fixed
	Items    *Type    // of an array, or the values of a map
	Branches []*Type  // of a union

	imported bool                  // a reference defines the type
	isError  bool                  // the record is declared as "error"
	index    map[string]int        // positions of the fields, the symbols or the branches' tags
	shapes   [JSONObject + 1]int32 // how many of the branches have each shape
}

// Field is a field of a record.
type Field struct {
	Name    string
	Type    *Type
	Doc     *string
	Default *Value // as written, so it may not match Type; see DefaultPayload
	Aliases []string
	Props   Object

	order string // empty if ascending
}

// ShortName returns Name without the namespace.
func (t *Type) ShortName() string {
	_, short := splitName(t.Name)
	return short
}

// String describes the type for an error message.
func (t *Type) String() string {
	switch {
	case t.Name != "":
		return string(t.Kind) + " " + t.label()
	case t.Logical != "":
		return string(t.Kind) + " (" + t.Logical + ")"
	case t.Kind != Union:
		return string(t.Kind)
	}
	branch := func(i int) string { return t.Branches[i].label() }
	return "union [" + list(len(t.Branches), branch) + "]"
}

// label is like tag, but escapes the control characters that a namespace can have.
func (t *Type) label() string {
	quoted := strconv.Quote(t.tag())
	return quoted[1 : len(quoted)-1]
}

// tag returns the name of the type as a branch of a union.
func (t *Type) tag() string { return cmp.Or(t.Name, string(t.Kind)) }

func splitName(full string) (namespace, short string) {
	dot := strings.LastIndexByte(full, '.')
	return full[:max(dot, 0)], full[dot+1:]
}

// qualify returns the full name that a name has in a namespace.
func qualify(name, namespace string) string {
	if strings.Contains(name, ".") {
		namespace, name = splitName(name)
	}
	if namespace == "" {
		return name
	}
	return namespace + "." + name
}
