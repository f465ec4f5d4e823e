package confluent

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/temporal"
	"odradek/schema"
)

// A schema that a source cannot choose freely, such as that of existing keys, can have a plain
// number for a time. The source then remembers the unit, and stops if it changes. With Protobuf, it
// also names the unit in a header, which has the schema ID and a path and a type for each field:
//
//	__odradek.key.units: 7 .at=io.debezium.time.Timestamp
//
// A source that remembers no unit for a topic adopts that of its first record.

const allowUnitChanges = "allow.time.unit.changes"

// checkedUnits is the result of checkUnits for one schema of records.
type checkedUnits struct {
	target *binding
	header []byte
}

// unitsKey identifies the schema that a header gives to the records of another.
type unitsKey struct {
	schema *data.Schema
	header string
}

func (c *converter) unitsHeader() string {
	if c.role.Key {
		return "__odradek.key.units"
	}
	return "__odradek.value.units"
}

// Header implements convert.Remote.
func (c *converter) Header() connect.Header {
	return connect.Header{Key: c.unitsHeader(), Value: c.header}
}

// checkUnits fails if a plain number of the target has had another unit in the topic. It returns
// the value of the header, or nil.
func (c *converter) checkUnits(topic string, s *data.Schema, target *binding) ([]byte, error) {
	key := schemaKey{topic, s}
	if checked := c.checked[key]; checked.target == target {
		return checked.header, nil
	}
	counts := c.projector.Counts(s, target.Schema())
	if err := c.rememberUnits(topic, target.message.Name(), counts); err != nil {
		return nil, err
	}
	c.written[topic] = true
	var header []byte
	if c.kind == schema.Protobuf && c.config.Bool("connect.meta.data") {
		header = formatUnits(target.entry.ID, counts)
	}
	c.reserve(string(header))
	c.checked[key] = checkedUnits{target, header}
	return header, nil
}

func (c *converter) rememberUnits(topic, message string, counts []mapping.Count) error {
	if len(counts) == 0 {
		return nil
	}
	note := "units/value/" + topic
	if c.role.Key {
		note = "units/key/" + topic
	}
	var earlier map[string]string
	c.memory.Load(note, &earlier)
	if earlier == nil {
		earlier = map[string]string{}
	}
	for _, n := range counts {
		field := message + n.Path
		was := &data.Schema{Type: n.Unit.Type, Name: earlier[field]}
		changed := was.Name != "" && temporal.UnitOf(was) != temporal.UnitOf(n.Unit)
		if changed && !c.config.Bool(allowUnitChanges) {
			isNew, err := c.isNew(topic)
			if err != nil {
				return err
			}
			if isNew {
				c.memory.Store(note, nil)
				return c.rememberUnits(topic, message, counts)
			}
			return fmt.Errorf("%w: %s in topic %s has changed from %s to %s, but consumers know it as "+
				"a plain number; restore the unit, write to a new topic, or convert the consumers' data "+
				"and set the converter's %s=true",
				convert.ErrSchema, field, topic, was.Name, n.Unit.Name, allowUnitChanges)
		}
		if n.Plain || n.Hidden || was.Name != "" {
			earlier[field] = n.Unit.Name
		}
	}
	if len(earlier) > 0 {
		c.memory.Store(note, earlier)
	}
	return nil
}

// formatUnits omits dates, because a sink assumes days for them anyway.
func formatUnits(id int, counts []mapping.Count) (header []byte) {
	for _, n := range counts {
		if !n.Plain || temporal.UnitOf(n.Unit).Length == temporal.Day {
			continue
		}
		if header == nil {
			header = strconv.AppendInt(nil, int64(id), 10)
		}
		header = fmt.Appendf(header, " %s=%s", n.Path, n.Unit.Name)
	}
	return header
}

// addUnits gives the plain numbers of a sink's record the types that its header names.
func (c *converter) addUnits(v data.Value, raw, header []byte) (data.Value, error) {
	const prefixBytes = 5
	id, fields, _ := strings.Cut(string(header), " ")
	if v.Schema == nil || len(raw) < prefixBytes ||
		id != strconv.Itoa(int(binary.BigEndian.Uint32(raw[1:]))) {
		return v, nil // another program has copied the header to a record of its own
	}
	key := unitsKey{v.Schema, fields}
	typed := c.typed[key]
	if typed == nil {
		typed = v.Schema
		for field := range strings.FieldsSeq(fields) {
			path, name, _ := strings.Cut(field, "=")
			typed = withTypeName(typed, strings.Split(path, ".")[1:], name)
			c.bytes += entryBytes * len(v.Schema.Fields)
		}
		c.reserve(fields)
		c.typed[key] = typed
	}
	value, err := c.projector.Project(v, typed)
	return data.Value{Schema: typed, Data: value}, err
}

// withTypeName returns a copy of s in which the plain integer at a path has exact.TypeName.
func withTypeName(s *data.Schema, path []string, name string) *data.Schema {
	typed := *s
	switch {
	case s.Value != nil:
		typed.Value = withTypeName(s.Value, path, name)
	case len(path) > 0:
		i := slices.IndexFunc(s.Fields, func(f data.Field) bool { return f.Name == path[0] })
		if i < 0 {
			return s
		}
		typed.Fields = slices.Clone(s.Fields)
		typed.Fields[i].Schema = withTypeName(s.Fields[i].Schema, path[1:], name)
	case s.Type <= data.TypeInt64 && s.Name == "":
		mapping.SetParameter(&typed, exact.TypeName, name)
	}
	return &typed
}
