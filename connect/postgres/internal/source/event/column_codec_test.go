package event

import (
	"encoding/asn1"
	"math/big"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/source/catalog"
	_ "odradek/dev/testkit/suite/fixedseed"
)

func base(name string, modifier int32) catalog.Type {
	return catalog.Type{Name: name, Kind: catalog.Base, Modifier: modifier}
}

func format(t *testing.T, c ColumnCodec, value any) string {
	c.Schema.Optional = true
	text, err := data.AppendJSON(nil, data.Value{Schema: &c.Schema, Data: value})
	if err != nil {
		t.Fatalf("%#v does not match %+v: %v", value, c.Schema, err)
	}
	return string(text)
}

// TestColumnDecode has the edge cases that the recordings of Debezium lack.
func TestColumnDecode(t *testing.T) {
	for _, c := range []struct {
		dataType   catalog.Type
		text, want string
	}{
		{base("numeric", 3<<16|-2&0x7ff+4), "12300", "123E+2"},
		{base("money", -1), "-$92,233,720,368,547,758.08", "-9223372036854775808"},
		{base("timestamp", -1), "294276-12-31 23:59:59", "9223372036854775807"},
		{base("timetz", -1), "23:00:00-01:02:03", `"00:02:03Z"`},
		{base("interval", -1), "PT-0.000001S", "-1"},
		{base("interval", -1), "P178000000Y", "9223372036854775807"},
		{base("int2", -1), "32768", errSyntax.Error()},
	} {
		codec, _ := ColumnModes{}.Codec(c.dataType)
		value, err := codec.Decode(c.text)
		got := format(t, codec, value)
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s %s: got %s, want %s", c.dataType.Name, c.text, got, c.want)
		}
	}
}

func TestColumnLossy(t *testing.T) {
	for _, c := range []struct {
		timeMode    string
		dataType    catalog.Type
		lossy, kept string
	}{
		{"", base("interval", -1), "P1D|P-1MT1S|infinity|PT2562047788H", "PT0S|PT-100H1.5S"},
		{"", base("varbit", -1), "0|01", "|10"},
		{"", base("varbit", 3), "|1|011", "100"},
		{"", base("varbit", 1), "", "0|1"},
		{"", base("timetz", -1), "01:00:00+02|01:00:00+00:30|24:00:00+00", "01:00:00+00"},
		{"", base("numeric", -1), "NaN|-Infinity|1.50", "100|1.5"},
		{"", base("numeric", 5<<16|2+4), "NaN", "1.50"},
		{"", base("timestamp", -1), "294276-01-01 00:00:00", "infinity|0044-03-15 00:00:00 BC"},
		{"nanoseconds", base("timestamp", 0), "9999-01-01|2000-01-01 BC", "-infinity|2000-01-01"},
		{"isostring", base("time", -1), "24:00:00", "00:24:00"},
		{"", catalog.Type{Element: new(base("interval", -1))}, "{P1D,PT1S}|[0:0]={PT1S}", "{NULL,PT1S}"},
	} {
		codec, _ := ColumnModes{Time: c.timeMode}.Codec(c.dataType)
		for want, texts := range map[bool]string{true: c.lossy, false: c.kept} {
			for text := range strings.SplitSeq(texts, "|") {
				if codec.Lossy(text) != want {
					t.Errorf("%s %q: lossy is %t", c.dataType.Name, text, !want)
				}
			}
		}
	}
}

func TestColumnDefault(t *testing.T) {
	for _, c := range [][3]string{
		{"text", `'it''s'::character varying`, `"it's"`},
		{"text", `('a'::text || 'b'::text)`, "null"},
		{"text", `NULL::character varying`, "null"},
		{"text", "", "null"},
		{"int4", `'-7'::integer`, "-7"},
		{"int4", "1.5", "null"},
		{"float8", "(2)::double precision", "2.0"},
		{"bool", "true", "true"},
		{"date", "CURRENT_DATE", "0"},
		{"uuid", "public.uuid_generate_v4()", `"00000000-0000-0000-0000-000000000000"`},
	} {
		codec, _ := ColumnModes{}.Codec(base(c[0], -1))
		if got := format(t, codec, codec.Default(c[1])); got != c[2] {
			t.Errorf("%s DEFAULT %s: got %s, want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestZonedTimestampAgreesWithPackageTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		instant := time.UnixMicro(rapid.Int64Range(-6e16, 25e16).Draw(t, "microseconds")).UTC()
		zone := time.FixedZone("", 3600*rapid.IntRange(-1, 1).Draw(t, "zone"))
		got, err := zonedTimestamp(-1).Decode(instant.In(zone).Format("2006-01-02 15:04:05.999999-07"))
		if want := instant.Format("2006-01-02T15:04:05.000000Z"); got != want {
			t.Fatalf("got %v, %v, want %s", got, err, want)
		}
	})
}

// FuzzColumnDecode checks that every codec fails or returns a value of its schema.
func FuzzColumnDecode(f *testing.F) {
	var codecs []ColumnCodec
	for _, modes := range []ColumnModes{
		{Placeholder: "p", Time: "adaptive"},
		{Placeholder: "p", Time: "connect", Decimal: "double", Hstore: "map"},
		{Placeholder: "p", Time: "isostring", Decimal: "string", Interval: "string", Binary: "hex"},
	} {
		for _, name := range []string{"bool", "int4", "float4", "numeric", "money", "uuid", "bytea",
			"varbit", "point", "hstore", "date", "time", "timetz", "timestamp", "timestamptz", "interval"} {
			scalar, _ := modes.Codec(base(name, -1))
			codecs = append(codecs, scalar, modes.array(scalar))
		}
	}
	for _, seed := range []string{"", "-1.50", `{"a\`, `{1,NULL}`, `"k"=>NULL`, "P-1MT1.5S", `\x0`,
		"2024-02-29 12:34:56.78+00", "0044-03-15 BC", "(1,2)", "$1.00", "NaN"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, c := range codecs {
			decoded, _ := c.Decode(text)
			fallback := c.Default("'" + text + "'")
			for _, value := range []any{decoded, fallback, c.Zero, c.Unavailable} {
				format(t, c, value)
			}
		}
	})
}

func TestDecimalsAreExactAndMinimal(t *testing.T) {
	codec := ColumnModes{}.decimal(0)
	for shift := range uint(80) {
		for _, base := range []int64{-1, 1, 125} {
			for delta := range int64(3) {
				n := new(big.Int).Lsh(big.NewInt(base), shift)
				n.Add(n, big.NewInt(delta-1))
				want, _ := asn1.Marshal(n) // a tag, a length, and the shortest two's complement
				if got, err := codec.Decode(n.String()); !reflect.DeepEqual(got, want[2:]) {
					t.Errorf("%s: got %x, %v, want %x", n, got, err, want[2:])
				}
			}
		}
	}
}
