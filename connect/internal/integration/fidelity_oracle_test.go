package integration

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"time"

	"odradek/dev/testkit/suite"
)

// The meaning of a value is nil, a bool, a string, bytes, a float, a *big.Rat, a []any or one of
// these types. A sink's output has no floats, and has a json.Number where it has no types.
type (
	object  = map[string]any
	entries [][2]any
	// zoned is an instant in the format of RFC 3339.
	zoned string
	// scaled is a decimal with a scale of its own.
	scaled struct {
		unscaled []byte
		scale    int
	}
	moment struct {
		kind  string // instant, local, date or clock; or column, for PostgreSQL's timestamp
		count *big.Int
		unit  time.Duration
	}
)

const day = 24 * time.Hour

func (m moment) nanos() *big.Int { return new(big.Int).Mul(m.count, big.NewInt(int64(m.unit))) }

func (m moment) String() string { return fmt.Sprintf("%s %s × %s", m.kind, m.count, m.unit) }

func momentAt(kind string, t time.Time) moment {
	nanos := new(big.Int).Mul(big.NewInt(t.Unix()), big.NewInt(1e9))
	return moment{kind, nanos.Add(nanos, big.NewInt(int64(t.Nanosecond()))), time.Nanosecond}
}

func whole(n int64) *big.Rat { return big.NewRat(n, 1) }

func rational(text string) *big.Rat {
	r, _ := new(big.Rat).SetString(text)
	return r
}

func (s scaled) value() *big.Rat {
	n := new(big.Int).SetBytes(s.unscaled)
	if s.unscaled[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(s.unscaled))))
	}
	return rational(fmt.Sprintf("%se%d", n, -s.scale))
}

func parseJSON(text []byte) (v any) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	suite.MustSucceed(d.Decode(&v))
	return v
}

func toJSON(v any) string { return string(suite.Must(json.Marshal(v))) }

// number returns nil unless got is a finite number.
func number(got any) *big.Rat {
	if text, ok := got.(json.Number); ok {
		return rational(string(text))
	}
	r, _ := got.(*big.Rat)
	return r
}

// oracle compares a meaning with a sink's output. A missing member equals null.
type oracle struct {
	schemaless bool // the topic has no types, so a time is a number in every sink
	flattened  bool // a null or empty object equals one that has only nulls
}

func (o oracle) compare(want, got any) error {
	if o.flattened && isBlank(want) && isBlank(got) {
		return nil
	}
	members, isObject := got.(object)
	list, isList := got.([]any)
	switch want := want.(type) {
	case object:
		if isObject {
			return o.compareMembers(want, members)
		}
		if isList && o.sameEntries(entriesOf(want), list) { // Parquet's map
			return nil
		}
	case []any:
		if isList && len(list) == len(want) {
			for i := range want {
				if err := o.compare(want[i], list[i]); err != nil {
					return fmt.Errorf("[%d] %w", i, err)
				}
			}
			return nil
		}
	case entries:
		for key, value := range members {
			list = append(list, []any{key, value})
		}
		if (isList || isObject) && o.sameEntries(want, list) {
			return nil
		}
	case scaled:
		if isObject {
			return o.compare(object{"scale": whole(int64(want.scale)), "value": want.unscaled}, got)
		}
		return o.compare(want.value(), got)
	default:
		if o.sameScalar(want, got) {
			return nil
		}
	}
	return fmt.Errorf("got %T %+q, want %T %+q", got, fmt.Sprint(got), want, fmt.Sprint(want))
}

func entriesOf(members object) (all entries) {
	for name, member := range members {
		all = append(all, [2]any{name, member})
	}
	return all
}

func isBlank(v any) bool {
	switch v := v.(type) {
	case entries:
		return !slices.ContainsFunc(v, func(e [2]any) bool { return !isBlank(e[1]) })
	case object:
		return isBlank(entriesOf(v))
	}
	return v == nil
}

func (o oracle) compareMembers(want, got object) error {
	for name, member := range want {
		if err := o.compare(member, got[name]); err != nil {
			return fmt.Errorf("%q %w", name, err)
		}
	}
	for name, member := range got {
		if _, known := want[name]; !known && o.compare(nil, member) != nil {
			return fmt.Errorf("got the additional member %q: %v", name, member)
		}
	}
	return nil
}

func (o oracle) sameEntries(want entries, got []any) bool {
	got = slices.Clone(got)
	mayVanish := o.flattened && o.schemaless
	for _, e := range want {
		i := slices.IndexFunc(got, func(pair any) bool { return o.compare(e[:], pair) == nil })
		if i >= 0 {
			got = slices.Delete(got, i, i+1)
		} else if !mayVanish || !isBlank(e[1]) {
			return false
		}
	}
	return len(got) == 0 || (mayVanish && !slices.ContainsFunc(got,
		func(pair any) bool { return !isBlank(pair.([]any)[1]) }))
}

func (o oracle) sameScalar(want, got any) bool {
	if text, ok := got.(parquetString); ok {
		return o.sameScalar(want, string(text)) || (number(want) != nil &&
			o.sameScalar(want, json.Number(text)))
	}
	switch want := want.(type) {
	case *big.Rat:
		return number(got) != nil && number(got).Cmp(want) == 0
	case float32:
		return o.sameFloat(float64(want), 32, got)
	case float64:
		return o.sameFloat(want, 64, got)
	case []byte:
		raw, isBytes := got.([]byte)
		return (isBytes && bytes.Equal(raw, want)) || got == base64.StdEncoding.EncodeToString(want)
	case zoned:
		at := momentAt("instant", suite.Must(time.Parse(time.RFC3339, string(want))))
		return got == string(want) || o.sameMoment(at, got)
	case moment:
		return o.sameMoment(want, got)
	}
	return want == got
}

func (o oracle) sameFloat(want float64, bits int, got any) bool {
	if math.IsNaN(want) || math.IsInf(want, 0) {
		text, _ := got.(string)
		f, _ := strconv.ParseFloat(text, 64)
		return fmt.Sprint(f) == fmt.Sprint(want)
	}
	r := number(got)
	if text, ok := got.(string); ok && o.schemaless { // an earlier "NaN" has created a text column
		r = rational(text)
	}
	if r == nil {
		return false
	}
	if bits == 32 {
		f, _ := r.Float32()
		return float64(f) == want
	}
	f, _ := r.Float64()
	return f == want
}

func (o oracle) sameMoment(want moment, got any) bool {
	m, isMoment := got.(moment)
	if !isMoment {
		_, untyped := got.(json.Number)
		return (untyped || o.schemaless) && o.sameScalar(new(big.Rat).SetInt(want.count), got)
	}
	nanos := m.nanos()
	if m.kind == "column" && want.kind == "instant" {
		m.kind = "instant"
		nanos.Sub(nanos, big.NewInt(int64(databaseOffset)))
	} else if m.kind == "column" {
		m.kind = "local"
	}
	return m.kind == want.kind && nanos.Cmp(want.nanos()) == 0
}
