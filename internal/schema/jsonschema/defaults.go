package jsonschema

// WithDefaults returns a document with the defaults of the required properties that it lacks, as
// CanRead assumes. It follows $ref, allOf, properties and items, and does not validate.
func (s *Schema) WithDefaults(document []byte) ([]byte, error) {
	value, err := parseValue(document, true)
	if err != nil {
		return nil, err
	}
	f := filler{borrowed: map[*Value]bool{}}
	f.steps = stepsMin + stepsPerByte*len(document)
	if err := catch(func() { f.fill(value, s.document) }); err != nil {
		return nil, err
	}
	return value.append(nil, false), nil
}

type filler struct {
	meter
	borrowed map[*Value]bool // the defaults, which belong to the schema
}

func (f *filler) fill(v, subschema *Value) {
	if subschema == nil || v.Members == nil && v.Items == nil || f.borrowed[v] {
		return
	}
	defer f.descend()()
	properties := subschema.Get("properties")
	f.charge(1 + len(subschema.Members)/8)
	f.fill(v, subschema.Ref)
	for _, inner := range itemsIn(subschema.Get("allOf")) {
		f.fill(v, inner)
	}
	for _, item := range v.Items {
		f.charge(1)
		f.fill(item, subschema.Get("items"))
	}
	if v.Members == nil || properties == nil {
		return
	}
	required := itemsIn(subschema.Get("required"))
	f.charge(1 + (len(v.Members)+len(required))*(len(v.Members)+len(properties.Members))/64)
	for _, m := range v.Members {
		f.fill(m.Value, properties.Get(m.Key))
	}
	for _, name := range required {
		if d := properties.Get(name.Text()).Get("default"); d != nil && v.Get(name.Text()) == nil {
			f.charge(len(d.append(nil, false)) / 4)
			v.Members, f.borrowed[d] = append(v.Members, Member{name.Text(), d, name.literal}), true
		}
	}
}

func itemsIn(v *Value) []*Value {
	if v == nil {
		return nil
	}
	return v.Items
}
