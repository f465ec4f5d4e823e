package convert

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"odradek/connect"
	"odradek/connect/data"
)

func jsonWith(t testing.TB, values map[string]string) *jsonConverter {
	config, err := connect.NewConfig(jsonSettings, values)
	if err != nil {
		t.Fatal(err)
	}
	c, err := newJSON(config)
	if err != nil {
		t.Fatal(err)
	}
	return c.(*jsonConverter)
}

var schemaless = map[string]string{"schemas.enable": "false"}

func reencode(c Converter, text string) (string, error) {
	v, err := c.Decode([]byte(text))
	if err != nil {
		return "", err
	}
	out, err := c.Append([]byte{}, v)
	return string(out), err
}

// FuzzSchemaless compares the converter's result with that of encoding/json, after another record
// has filled the converter's caches.
func FuzzSchemaless(f *testing.F) {
	f.Add(`[12,"a"]`, `[123,"a\"b\\ 12345678 \ud83d\ude00 é"]`)
	f.Add(`[1x`, `[1x]`)
	f.Add(`[1:`, `{1:2}`)
	f.Add(`{"a":tru`, ` {"a":true, "b":[-0.5e+3,null,{}], "a":false}`)
	f.Fuzz(func(t *testing.T, previous, text string) {
		c := jsonWith(t, schemaless)
		_, _ = reencode(c, previous)
		out, err := reencode(c, text)
		if text == "" || len(text) > 1000 || strings.HasPrefix(text, "\uFEFF") {
			return
		}
		if err != nil && strings.Contains(err.Error(), "surrogate") {
			return // encoding/json replaces it with U+FFFD
		}
		if valid := json.Valid([]byte(text)) && utf8.ValidString(text); valid != (err == nil) {
			t.Fatalf("valid is %t, but got %v", valid, err)
		}
		var got, want any
		if err == nil && json.Unmarshal([]byte(text), &want) == nil &&
			(json.Unmarshal([]byte(cmp.Or(out, "null")), &got) != nil || !reflect.DeepEqual(got, want)) {
			t.Fatalf("got %s", out)
		}
	})
}

// FuzzEnvelope checks that an earlier record never changes the result.
func FuzzEnvelope(f *testing.F) {
	const prefix = `{"schema":{"type":"array","items":{"type":"int8"}},"payload":`
	f.Add(prefix+`[1]}`, prefix+`[12],"extra":{}}`)
	f.Add(prefix+`[1]}`, strings.Replace(prefix, "int8", "float", 1)+`[1]}`)
	f.Add(prefix+`[1]}`, prefix)
	f.Add(changeEvent(1), changeEvent(10))
	f.Fuzz(func(t *testing.T, previous, text string) {
		c := jsonWith(t, nil)
		_, _ = reencode(c, previous)
		got, err := reencode(c, text)
		if want, _ := reencode(jsonWith(t, nil), text); got != want {
			t.Fatalf("got %s, %v; want %s", got, err, want)
		}
	})
}

func TestNumbersStayExact(t *testing.T) {
	const text = `[9007199254740993,-9223372036854775809,0.1234567890123456789,1e999,1e-999,0.1]`
	if got, err := reencode(jsonWith(t, schemaless), text); got != text {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestLimits(t *testing.T) {
	const decimals = `{"type":"array","items":{"type":"bytes","name":"` + data.DecimalName +
		`","parameters":{"scale":"0"}}}`
	for _, c := range []struct{ schema, payload, want string }{
		{"null", strings.Repeat("[", 1<<20), "levels deep"},
		{decimals, "[1e999999999]", "digits"},
		{decimals, "[" + strings.Repeat("1e9999,", 1000) + "1]", "expands"},
		{decimals, "[0.5]", "decimal places"},
	} {
		_, err := reencode(jsonWith(t, nil), beforeSchema+c.schema+afterSchema+c.payload+"}")
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}

func TestWideObjects(t *testing.T) {
	var fields, members []string
	for i := range 2 * maxSearched {
		fields = append(fields, fmt.Sprintf(`{"type":"int8","field":"f%d"}`, i))
		members = append(members, fmt.Sprintf(`"f%d":%d`, i, i))
	}
	want := strings.Join(members, ",")
	slices.Reverse(members)
	payload := "{" + strings.ReplaceAll(want, ":", ":-") + "," + strings.Join(members, ",") + "}"
	wide := `{"type":"struct","fields":[` + strings.Join(fields, ",") + "]}"
	for _, s := range []string{"null", wide} {
		got, err := reencode(jsonWith(t, nil), beforeSchema+s+afterSchema+payload+"}")
		if !strings.HasSuffix(got, "{"+want+"}}") {
			t.Errorf("got %s, %v", got, err)
		}
	}
}

func TestSchemaCacheIsBounded(t *testing.T) {
	c := jsonWith(t, map[string]string{"schemas.cache.size": "4"})
	for i := range 20 {
		text := fmt.Sprintf(`{"schema":{"type":"int8","optional":true,"name":"%d"},"payload":1}`, i%7)
		if got, err := reencode(c, text); got != text || len(c.schemas)+len(c.prefixes) > 4 {
			t.Fatalf("got %s, %v with %d schemas", got, err, len(c.schemas))
		}
	}
}

// changeEvent resembles Debezium's event for an update by pgbench.
func changeEvent(n int) string {
	fields := func(kind, names string) (text string) {
		for name := range strings.FieldsSeq(names) {
			text += fmt.Sprintf(`,{"type":%s,"optional":true,"field":%q}`, kind, name)
		}
		return text
	}
	structure := func(fields string) string { return `"struct","fields":[` + fields[1:] + "]" }
	row := structure(fields(`"int32"`, "aid bid abalance") + fields(`"string"`, "filler"))
	source := structure(fields(`"string"`, "version connector name snapshot db schema table") +
		fields(`"int64"`, "ts_ms ts_us ts_ns txId lsn xmin"))
	event := structure(fields(row, "before after") + fields(source, "source") +
		fields(`"string"`, "op") + fields(`"int64"`, "ts_ms ts_us ts_ns"))
	us := 1700000000000000 + 100*int64(n)
	times := fmt.Sprintf(`"ts_ms":%d,"ts_us":%d,"ts_ns":%d`, us/1000, us, us*1000)
	return fmt.Sprintf(`{"schema":{"type":%s},"payload":{"before":null,"after":{"aid":%d,"bid":1,`+
		`"abalance":%d,"filler":"%84s"},"source":{"version":"3.7.1","connector":"postgresql",`+
		`"name":"db","snapshot":"false","db":"postgres","schema":"public","table":"pgbench_accounts",`+
		`%s,"txId":%d,"lsn":%d,"xmin":null},"op":"u",%s}}`, event, n, -n, "", times, n, 999*n, times)
}

func BenchmarkChangeEvent(b *testing.B) {
	c := jsonWith(b, nil)
	var events [256][]byte
	for i := range events {
		events[i] = []byte(changeEvent(1000 + i))
	}
	v, err := c.Decode(events[0])
	b.Run("decode", func(b *testing.B) {
		for i := 0; b.Loop() && err == nil; i++ {
			_, err = c.Decode(events[i%len(events)])
		}
	})
	b.Run("encode", func(b *testing.B) {
		for out := []byte{}; b.Loop() && err == nil; {
			out, err = c.Append(out[:0], v)
		}
	})
	if err != nil {
		b.Fatal(err)
	}
}
