package integration

import (
	"maps"
	"math/big"
	"slices"
	"strings"
	"time"
)

const flatDelimiter = "|"

// fieldsOf returns the fields that settings can name, and that have only values of type T, or null.
func fieldsOf[T any](t *topic) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(t.meanings[0])) {
		other := func(row object) bool {
			_, ok := row[name].(T)
			return !ok && row[name] != nil
		}
		if t.meanings[0][name] != nil && !strings.Contains(name, " ") &&
			!slices.ContainsFunc(t.meanings, other) {
			names = append(names, name)
		}
	}
	return names
}

// apply adds transforms, separated by semicolons, and their effect on the meanings.
func (t *topic) apply(transforms string, effect func(row object)) {
	t.transforms = append(t.transforms, strings.Split(transforms, ";")...)
	for _, row := range t.meanings {
		effect(row)
	}
}

func unchanged(object) {}

func (t *topic) addTransform(g *generator) {
	if times := fieldsOf[moment](t); times != nil && !t.schemaless && g.oneIn(3) {
		t.convertTime(g, oneOf(g, times...))
		return
	}
	if numbers := fieldsOf[*big.Rat](t); numbers != nil && g.extreme && g.oneIn(2) {
		name := oneOf(g, numbers...)
		t.apply("Cast$Value spec="+name+oneOf(g, ":int8", ":int32", ":int64"), func(row object) {
			if n, ok := row[name].(*big.Rat); ok {
				row[name] = new(big.Rat).SetInt(new(big.Int).Quo(n.Num(), n.Denom()))
			}
		})
		return
	}
	if names := fieldsOf[string](t); names != nil && g.oneIn(4) {
		t.apply("Cast$Value spec="+oneOf(g, names...)+":string", unchanged)
		return
	}
	const insert = "InsertField$Value static.field=added static.value=x;"
	switch choice := g.IntN(7); {
	case choice == 0:
		t.apply(insert+"ReplaceField$Value renames=added:new", func(row object) { row["new"] = "x" })
	case choice == 1:
		t.apply(insert+"MaskField$Value fields=added", func(row object) { row["added"] = "" })
	case choice == 2:
		t.apply(insert+"ValueToKey fields=added;HeaderFrom$Value fields=added headers=h operation=move",
			unchanged)
	case choice == 3:
		t.apply("HoistField$Value field=row;ExtractField$Value field=row", unchanged)
	case choice == 4 && !t.schemaless:
		t.apply("HoistField$Value field=after;SetSchemaMetadata$Value schema.name=t.Envelope;"+
			"ExtractNewRecordState delete.tombstone.handling.mode=rewrite",
			func(row object) { row["__deleted"] = "false" })
	case choice == 5:
		t.flattened = true
		t.apply("Flatten$Value delimiter="+flatDelimiter, unchanged)
	}
}

func (t *topic) convertTime(g *generator, name string) {
	target := oneOf(g, "Timestamp", "Date", "unix unix.precision=nanoseconds")
	t.apply("TimestampConverter$Value field="+name+" target.type="+target, func(row object) {
		m, ok := row[name].(moment)
		floor := func(kind string, unit time.Duration) moment {
			return moment{kind, new(big.Int).Div(m.nanos(), big.NewInt(int64(unit))), unit}
		}
		switch {
		case !ok:
		case target == "Timestamp":
			row[name] = floor("instant", time.Millisecond)
		case target == "Date":
			row[name] = floor("date", day)
		default:
			row[name] = new(big.Rat).SetInt(m.nanos())
		}
	})
}

// unflatten nests the fields that Flatten has joined.
func unflatten(row object) object {
	result, groups := object{}, map[string]object{}
	for name, v := range row {
		outer, inner, joined := strings.Cut(name, flatDelimiter)
		if !joined {
			result[name] = v
			continue
		}
		if groups[outer] == nil {
			groups[outer] = object{}
		}
		groups[outer][inner] = v
	}
	for name, group := range groups {
		if result[name] == nil {
			result[name] = unflatten(group)
		}
	}
	return result
}
