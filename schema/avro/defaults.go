package avro

import (
	"errors"
	"fmt"
)

// CheckNew implements schema.Strict. It fails if a default, also one of an imported type, is not a
// value of its field's type. The default of a union can match any branch. Unlike Java, it also
// checks an enum's symbol and a fixed's size. A schema that is exempt from the check fails only
// when a record needs the default.
func (s *Schema) CheckNew() error {
	c := defaultChecker{encoder{work: workMin}, map[*Type]bool{}}
	if err := c.check(s.root); err != nil {
		return fmt.Errorf("%w; correct or remove the default", at(s.rootStep(), err))
	}
	return nil
}

type defaultChecker struct {
	encoder encoder // with one budget for all defaults
	seen    map[*Type]bool
}

func (c *defaultChecker) check(t *Type) error {
	if c.seen[t] {
		return nil
	}
	c.seen[t] = true
	for _, branch := range t.Branches {
		if err := c.check(branch); err != nil {
			return err
		}
	}
	if t.Items != nil {
		if err := c.check(t.Items); err != nil {
			return at(itemsStep(t.Kind), err)
		}
	}
	for _, f := range t.Fields {
		err := c.check(f.Type) // first, because this default can depend on those within the type
		if err == nil && f.Default != nil {
			err = c.encoder.fallback(f)
		}
		if err != nil {
			return at("."+f.Name, err)
		}
	}
	return nil
}

// DefaultPayload returns the default in Avro's binary encoding. It fails if there is no default,
// or if it does not match the type.
func (f *Field) DefaultPayload() ([]byte, error) {
	e := encoder{work: workMin}
	if err := e.fallback(f); err != nil {
		return nil, at(f.Name, err)
	}
	return e.out, nil
}

// fallback encodes the default of a field.
func (e *encoder) fallback(f *Field) error {
	if f.Default == nil {
		return errors.New("the field is missing and has no default")
	}
	if f.Default.Shape == JSONString && f.Type.Kind.floating() { // see quotedFloat
		return e.float(f.Type, f.Default)
	}
	nested := e.inDefault
	e.inDefault = true
	err := e.value(f.Type, f.Default)
	switch e.inDefault = nested; {
	case err == nil || nested:
		return err
	case e.work < 0:
		return errors.New("expanding the schema's defaults takes too many steps")
	}
	// The path within the default is not a part of the field's path, so err is not wrapped.
	return errors.New("the schema's default does not match the field's type: " + err.Error())
}
