package confluent

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/jsontext"
)

// annotation has what Protobuf's types omit. It is stored as the params of Confluent's options,
// whose converter reads only the first three keys.
type annotation map[string]string

const (
	typeKey      = "connect.type"
	scaleKey     = "scale"
	precisionKey = "precision"
	// nullFlagKey marks a bool that is true if the list of the given name is null.
	nullFlagKey = "connect.null.flag.of"
	// plainKey marks a field that sinks have known without its annotation, and keep reading so.
	plainKey = "connect.plain"
	// completeKey marks a file in which a field without an annotation has nothing to annotate.
	completeKey = metadataSetting

	// The keys below follow itemPrefix for a value, and listPrefix for the array or map that it is in.
	itemPrefix    = "connect."
	listPrefix    = "connect.list."
	nameKey       = "name"
	versionKey    = "version"
	parametersKey = "parameters"
	defaultKey    = "default"
	optionalKey   = "optional"
)

// String returns the value of the option.
func (a annotation) String() string {
	var params []string
	for _, key := range slices.Sorted(maps.Keys(a)) {
		params = append(params, fmt.Sprintf("{key: %q, value: %q}", key, a[key]))
	}
	return "{params: [" + strings.Join(params, ", ") + "]}"
}

func (a annotation) integerType() data.Type {
	for _, t := range []data.Type{data.TypeInt8, data.TypeInt16} {
		if a[typeKey] == t.String() {
			return t
		}
	}
	return data.TypeInt32
}

func (a annotation) name() string { return a[itemPrefix+nameKey] }

func (a annotation) isPlain() bool { return a[plainKey] != "" }

func (a annotation) isNullableList() bool { return a[listPrefix+optionalKey] == "true" }

// addType adds what Confluent's converter also writes.
func (a annotation) addType(s *data.Schema) {
	if scale, ok := s.Scale(); ok {
		a[scaleKey] = strconv.Itoa(scale)
		if precision, err := strconv.Atoi(s.Parameter(mapping.PrecisionParameter)); err == nil {
			a[precisionKey] = strconv.Itoa(precision)
		}
	} else if s.Type <= data.TypeInt16 {
		a[typeKey] = s.Type.String()
	}
}

// addName adds a name that the field's type does not imply.
func (a annotation) addName(prefix string, s *data.Schema) {
	if _, implied := logicalMessages[s.Name]; s.Name == "" || implied {
		return
	}
	a[prefix+nameKey] = s.Name
	if s.Version != 0 {
		a[prefix+versionKey] = strconv.Itoa(s.Version)
	}
	if s.Type == data.TypeMap {
		a[typeKey] = s.Type.String()
	}
}

// addDetails adds the parameters, and the default if it is valid.
func (a annotation) addDetails(prefix string, s *data.Schema) {
	unwritten := func(p data.Parameter) bool {
		return s.Name != data.DecimalName || (p.Name != scaleKey && p.Name != mapping.PrecisionParameter)
	}
	if slices.ContainsFunc(s.Parameters, unwritten) {
		a[prefix+parametersKey] = mapping.ParametersJSON(s)
	}
	if s.Default != nil || (prefix == listPrefix && s.Optional) {
		a[prefix+optionalKey] = strconv.FormatBool(s.Optional)
	}
	if s.Default == nil {
		return
	}
	if text, err := data.AppendJSON(nil, data.Value{Schema: s, Data: s.Default}); err == nil {
		a[prefix+defaultKey] = string(text)
	}
}

func (c *protoCodec) readerParams(f *planField) annotation {
	if f.reader == f.descriptor {
		return f.params
	}
	return c.reader.Params(f.reader)
}

// annotate applies a field's annotation to its schemas.
func (c *protoCodec) annotate(f *planField) {
	wanted := c.readerParams(f)
	if wanted.isPlain() && f.params.name() != "" && f.item.Type <= data.TypeInt64 {
		mapping.SetParameter(f.item, exact.TypeName, f.params.name())
	}
	if wanted.isPlain() && c.sink {
		return
	}
	c.apply(f, itemPrefix, f.item)
	if f.repeated {
		c.apply(f, listPrefix, f.Schema)
	}
	isBareInteger := f.item.Type <= data.TypeInt64 && f.item.Name == ""
	if isBareInteger && strings.HasPrefix(wanted.name(), mapping.DebeziumTime) {
		c.err = fmt.Errorf("field %s has no unit of time, so it cannot be converted to %.100s; "+
			"remove use.latest.version until these records are read", f.Name, wanted.name())
	}
}

func (c *protoCodec) apply(f *planField, prefix string, s *data.Schema) {
	name := f.params[prefix+nameKey]
	_, implied := logicalMessages[name]
	if name != "" && !implied && (s.Name == "" || s.Type == data.TypeStruct) {
		s.Name = name
		s.Version, _ = strconv.Atoi(f.params[prefix+versionKey]) // 0 if there is none
	}
	if text := f.params[prefix+parametersKey]; text != "" {
		scanner := jsontext.Scanner{Text: text}
		for more := scanner.Open('{', '}'); more; more = scanner.Next('}') {
			mapping.SetParameter(s, scanner.Key(), scanner.Quoted())
		}
	}
	text := f.params[prefix+defaultKey]
	if text == "" {
		return
	}
	c.defaults = append(c.defaults, func() {
		// As in Avro, an invalid default is no reason to reject records, which have all their fields.
		if v, err := parseDefault(text, f, s); err == nil && v != nil {
			s.Default = v
			s.Optional = f.params[prefix+optionalKey] != "false"
		}
	})
}

// parseDefault returns a value of s, which is the schema of a field or of its items.
func parseDefault(text string, f *planField, s *data.Schema) (any, error) {
	var p mapping.Projector
	parsed, err := p.ParseJSON([]byte(text))
	if err != nil {
		return nil, err
	}
	// The text has Kafka's milliseconds, whichever way the messages for times are read.
	written := s
	if m := f.descriptor.Message(); m != nil && kafkaTimes[m.FullName()] != nil {
		written = kafkaTimes[m.FullName()]
		if s != f.item {
			written = &data.Schema{Type: data.TypeArray, Value: written}
		}
	}
	v, err := p.Project(data.Value{Data: parsed}, written)
	if err != nil {
		return nil, err
	}
	return p.Project(data.Value{Schema: written, Data: v}, s)
}
