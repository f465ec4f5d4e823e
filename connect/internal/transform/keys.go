package transform

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/temporal"
)

// ExactKeys is the setting that allows keys to differ from those of Java and release 0.4.
const ExactKeys = "exact.keys"

// ErrCorrectedKey is the error for a key that needs ExactKeys.
var ErrCorrectedKey = fmt.Errorf("%w: Java and release 0.4 convert this key inexactly, so the "+
	"exact key could select another partition or row; set the connector's %s=true, with a new "+
	"topic or table if either has written to this one", convert.ErrSchema, ExactKeys)

// A KeyGuard stops a connector whose transforms would correct a key, because its topic or table may
// have the uncorrected one.
type KeyGuard struct {
	// Sink is set if the key selects a row. It cannot have a null then.
	Sink bool
	// ValueFields, unless nil, replace the record's key. An empty list stands for all fields.
	ValueFields []string

	copied []string // the value's fields that become the key
}

// keyCheck is about one field that a transform changes, or without a name about its whole operand.
type keyCheck struct {
	field   string
	differs func(data.Value) bool // nil if only null can get another result
}

// Wrap returns apply with the checks that it needs. Call it for each transform, the last one first.
func (g *KeyGuard) Wrap(class string, c connect.Config, apply Func) Func {
	name, operand, _ := strings.Cut(strings.TrimPrefix(class, kafkaPackage), "$")
	isKey := operand == "Key"
	checks := keyChecks(name, c)
	if g.ValueFields != nil && (isKey || name == "ValueToKey") {
		return apply
	}
	if g.copied == nil {
		g.copied = slices.Clone(g.ValueFields)
	}
	allFields := g.ValueFields != nil && len(g.ValueFields) == 0
	if !isKey && !allFields {
		g.follow(name, c)
		checks = slices.DeleteFunc(checks,
			func(k keyCheck) bool { return !slices.Contains(g.copied, k.field) })
	}
	if len(checks) == 0 {
		return apply
	}
	// Only Cast converts the default too, so that ValueToKey can still insert it.
	losesDefault := !isKey && name != "Cast" && !c.Has(replaceNull.Name)
	return func(r *connect.Record, offset int64) (bool, error) {
		v := r.Value
		if isKey {
			v = r.Key
		}
		for _, k := range checks {
			if k.fails(v, isKey && !g.Sink, losesDefault) {
				return false, ErrCorrectedKey
			}
		}
		return apply(r, offset)
	}
}

func (g *KeyGuard) follow(name string, c connect.Config) {
	switch name {
	case "ValueToKey":
		g.copied = append(g.copied, c.List("fields")...)
	case "HoistField":
		if slices.Contains(g.copied, c.String("field")) {
			g.copied = append(g.copied, "")
		}
	case "ReplaceField":
		for _, pair := range c.List("renames") {
			from, to, _ := strings.Cut(pair, ":")
			if slices.Contains(g.copied, strings.TrimSpace(to)) {
				g.copied = append(g.copied, strings.TrimSpace(from))
			}
		}
	}
}

func (k keyCheck) fails(v data.Value, needsField, losesDefault bool) bool {
	if k.field != "" {
		field, found := v.Field(k.field)
		if !found { // Java adds it as null
			return needsField && data.TypeOf(v.Data) == data.TypeMap
		}
		v = field
	}
	if v.Data == nil && v.Schema != nil && v.Schema.Default != nil {
		if losesDefault && v.Schema.Optional {
			return true
		}
		v.Data = v.Schema.Default
	}
	return v.Data != nil && k.differs != nil && k.differs(v)
}

func keyChecks(name string, c connect.Config) (checks []keyCheck) {
	switch name {
	case "TimestampConverter":
		t := new(timestampConverter)
		_, _, _ = t.configure(c) // the transform has reported any error
		return []keyCheck{{c.String("field"), t.differsInMillis}}
	case "MaskField":
		for _, field := range c.List("fields") {
			checks = append(checks, keyCheck{field: field})
		}
	case "Cast":
		for _, spec := range c.List("spec") {
			var k keyCheck
			if field, _, named := strings.Cut(spec, ":"); named {
				k.field = strings.TrimSpace(field)
			}
			switch spec = strings.ToLower(spec); {
			case strings.HasSuffix(spec, "boolean"):
				k.differs = isFalseOnlyInJava
			case strings.HasSuffix(spec, "string"):
				k.differs = hasOtherText
			}
			checks = append(checks, k)
		}
	}
	return checks
}

// hasOtherText also finds the strings of JSON text, whose quotes release 0.4 kept.
func hasOtherText(v data.Value) bool {
	text, isText := v.Data.(string)
	if !isText || v.Schema == nil {
		return convert.HasTimeOutsideDay(v)
	}
	isAlternative := v.Schema.Parameter(convert.AlternativesParameter) != ""
	return isAlternative || convert.UnquoteDocument(v).Data != text
}

func isFalseOnlyInJava(v data.Value) bool {
	if result, ok := cast(v, data.TypeBoolean); !ok || result != true {
		return false
	}
	if text, isText := v.Data.(string); isText {
		return !strings.EqualFold(text, "true")
	}
	whole, ok := cast(v, data.TypeInt64)
	return ok && whole == int64(0)
}

// differsInMillis reports whether Java has another result. It knows only Kafka's types, computes in
// milliseconds, and rounds towards zero.
func (t *timestampConverter) differsInMillis(v data.Value) bool {
	result, err := t.value(v)
	if err != nil {
		return false
	}
	java := *t
	java.format.CountsMillis = true
	at, err := java.parse(v)
	millis := at.UnixMilli()
	isKafkas := v.Schema != nil && v.Schema.Name == data.TimestampName
	if n, isInt64 := v.Data.(int64); isInt64 && !isKafkas {
		millis, _ = temporal.Rescale(n, t.unit, time.Millisecond)
	}
	if t.target == "unix" && t.unit == time.Second {
		millis -= millis % 1000
	}
	inJava, rangeErr := java.render(time.UnixMilli(millis).UTC())
	return err == nil && rangeErr == nil && inJava != result
}
