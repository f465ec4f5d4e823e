package transform

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/timeunit"
)

// ExactKeys is the source setting that allows keys to differ from those of Java and release 0.4.
const ExactKeys = "exact.keys"

// A KeyGuard stops a source whose transforms would correct a key, because its topic may have the
// uncorrected one.
type KeyGuard struct {
	copied []string // the value's fields that a later ValueToKey copies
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
	if !isKey {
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
			if k.fails(v, isKey, losesDefault) {
				return false, fmt.Errorf("%w: Java and release 0.4 convert this key inexactly, so the "+
					"exact key could select another partition; set the connector's %s=true, with a new "+
					"topic if either has written to this one", convert.ErrSchema, ExactKeys)
			}
		}
		return apply(r, offset)
	}
}

func (g *KeyGuard) follow(name string, c connect.Config) {
	switch name {
	case "ValueToKey":
		g.copied = append(g.copied, c.List("fields")...)
	case "ReplaceField":
		for _, pair := range c.List("renames") {
			from, to, _ := strings.Cut(pair, ":")
			if slices.Contains(g.copied, strings.TrimSpace(to)) {
				g.copied = append(g.copied, strings.TrimSpace(from))
			}
		}
	}
}

func (k keyCheck) fails(v data.Value, isKey, losesDefault bool) bool {
	if k.field != "" {
		field, found := v.Field(k.field)
		if !found { // Java adds it as null
			return isKey && data.TypeOf(v.Data) == data.TypeMap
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
			if strings.HasSuffix(strings.ToLower(spec), "boolean") {
				k.differs = isFalseOnlyInJava
			}
			checks = append(checks, k)
		}
	}
	return checks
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
		millis, _ = timeunit.Rescale(n, t.unit, time.Millisecond)
	}
	if t.target == "unix" && t.unit == time.Second {
		millis -= millis % 1000
	}
	inJava, rangeErr := java.render(time.UnixMilli(millis).UTC())
	return err == nil && rangeErr == nil && inJava != result
}
