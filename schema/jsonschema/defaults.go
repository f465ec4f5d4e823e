package jsonschema

// WithDefaults returns a document with the defaults of the required properties that it lacks, as
// CanRead assumes. It follows $ref, allOf, properties and items, and does not validate.
func (s *Schema) WithDefaults(document []byte) ([]byte, error) {
	var value *Value
	f := filler{borrowed: map[*Value]bool{}}
	f.steps = stepsMin + stepsPerByte*len(document)
	err := catch(func() {
		parseDocument(&meter{}, document) // for its checks
		value = parseValue(&f.meter, string(document))
		f.fill(value, s.document)
	})
	if err != nil {
		return nil, err
	}
	return value.append(nil, compact), nil
}

type filler struct {
	meter
	borrowed map[*Value]bool // the defaults, which belong to the schema
}

func (f *filler) fill(v, subschema *Value) {
	if subschema == nil || v.Members == nil && v.Items == nil || f.borrowed[v] {
		return
	}
	f.descend()
	defer f.ascend()
	properties := subschema.Get("properties")
	f.charge(1 + len(subschema.Members)/8)
	f.fill(v, subschema.Ref)
	for _, inner := range itemsIn(subschema.Get("allOf")) {
		f.fill(v, inner)
	}
	prefix := itemsIn(subschema.Get("prefixItems"))
	if prefix == nil {
		prefix = itemsIn(subschema.Get("items")) // before draft 2020-12
	}
	for i, item := range v.Items {
		f.charge(1)
		if i < len(prefix) {
			f.fill(item, prefix[i])
		} else {
			f.fill(item, subschema.Get("items"))
		}
	}
	if v.Members == nil || properties == nil {
		return
	}
	required := itemsIn(subschema.Get("required"))
	f.charge(1 + len(v.Members) + len(required))
	for _, m := range v.Members {
		f.fill(m.Value, properties.Get(m.Key))
	}
	for _, name := range required {
		if d := properties.Get(name.Text()).Get("default"); d != nil && v.Get(name.Text()) == nil {
			f.hold(2 * (len(name.literal) + len(d.append(nil, compact)))) // for the result
			v.add(&f.meter, Member{name.Text(), d, name.literal})
			f.borrowed[d] = true
		}
	}
}

func itemsIn(v *Value) []*Value {
	if v == nil {
		return nil
	}
	return v.Items
}
