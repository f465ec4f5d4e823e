package confluent

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/formats"
	"odradek/schema/registry/registrytest"
	"odradek/schema/serde"
)

var kinds = []schema.Type{schema.Avro, schema.Protobuf, schema.JSON} // in the order of Classes

const selectLatest = "auto.register.schemas=false use.latest.version=true "

// fixture is a registry without compatibility checks.
type fixture struct {
	testing.TB
	url    string
	client *client.Client
	// intercept, if set, sees each request, and returns false to keep it from the registry.
	intercept func(http.ResponseWriter, *http.Request) bool
}

func newFixture(t testing.TB) *fixture {
	f, registry := &fixture{TB: t}, registrytest.Handler()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f.intercept == nil || f.intercept(w, r) {
			registry.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	var err error
	f.url = server.URL
	f.client, err = client.New(client.Config{URLs: f.url})
	suite.NoError(f, err)
	suite.NoError(f, f.client.SetLevel(t.Context(), "", "NONE"))
	return f
}

// configure returns a converter for settings of the form "a=1 b=2".
func (f *fixture) configure(
	t schema.Type, role convert.Role, settings string,
) (convert.Remote, error) {
	values := map[string]string{urlSetting: f.url}
	for pair := range strings.FieldsSeq(settings) {
		name, value, _ := strings.Cut(pair, "=")
		values[name] = value
	}
	class := Classes[slices.Index(kinds, t)]
	config, err := connect.NewConfig(class.Settings, values)
	if err != nil {
		return nil, err
	}
	return class.NewRemote(config, role)
}

func (f *fixture) open(t schema.Type, role convert.Role, settings string) convert.Remote {
	f.Helper()
	c, err := f.configure(t, role, settings)
	suite.NoError(f, err)
	access, err := connect.NewAccess(nil, []string{strings.TrimPrefix(f.url, "http://")})
	suite.NoError(f, err)
	suite.NoError(f, c.Open(access))
	f.Cleanup(c.Close)
	return c
}

func (f *fixture) encode(t schema.Type, settings string, v data.Value) ([]byte, error) {
	return f.open(t, convert.Role{}, settings).Append(f.Context(), []byte{}, "t", v)
}

func (f *fixture) decode(t schema.Type, settings string, raw []byte) (data.Value, error) {
	return f.open(t, convert.Role{Sink: true}, settings).Decode(f.Context(), raw, "t", nil)
}

// register adds a version to the subject t-value.
func (f *fixture) register(
	t schema.Type, text string, references ...schema.Reference,
) *serde.Entry {
	f.Helper()
	id, err := f.client.Register(f.Context(), "t-value",
		schema.Definition{Type: t, Text: text, References: references}, false)
	suite.NoError(f, err)
	entry, err := serde.New(f.client, serde.Options{}).ByID(f.Context(), "", id)
	suite.NoError(f, err)
	return entry
}

// produce returns the record that another program writes for a document.
func (f *fixture) produce(entry *serde.Entry, document string) []byte {
	f.Helper()
	message, err := entry.Schema.Message("")
	suite.NoError(f, err)
	raw, err := entry.Encode(nil, message, []byte(document))
	suite.NoError(f, err)
	return raw
}

// consume returns the document that another program reads from a record.
func (f *fixture) consume(raw []byte) string {
	f.Helper()
	payload, err := serde.New(f.client, serde.Options{}).Open(f.Context(), "", raw, nil)
	suite.NoError(f, err)
	document, err := payload.AppendJSON(nil)
	suite.NoError(f, err)
	return string(document)
}

// expectSchema compares the latest version of t-value with a text.
func (f *fixture) expectSchema(t schema.Type, text string) {
	f.Helper()
	got, err := f.client.ByVersion(f.Context(), "t-value", schema.Latest)
	suite.NoError(f, err)
	want, err := formats.Parse(schema.Source{Type: t, Text: text})
	if suite.NoError(f, err); got.Text != want.Text() {
		f.Errorf("got  %s\nwant %s", got.Text, want.Text())
	}
}

// envelope returns the value of a record of Kafka's JSON converter.
func envelope(t testing.TB, schemaText, payload string) data.Value {
	t.Helper()
	v, err := jsonConverter(t).Decode(fmt.Appendf(nil, `{"schema":%s,"payload":%s}`, schemaText,
		payload))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func jsonConverter(t testing.TB) convert.Converter {
	config, err := connect.NewConfig(
		convert.Classes[0].Settings, map[string]string{"replace.null.with.default": "false"})
	if err != nil {
		t.Fatal(err)
	}
	c, err := convert.Classes[0].New(config)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// show returns a value with its types, such as `{a int32?} {"a":1}`, or else the error.
func show(v data.Value, err error) string {
	var text []byte
	if err == nil {
		text, err = data.AppendJSON(nil, v)
	}
	if err != nil {
		return "error: " + err.Error()
	}
	return outline(v.Schema) + " " + string(text)
}

func outline(s *data.Schema) (text string) {
	switch {
	case s == nil:
		return "any"
	case s.Type == data.TypeStruct:
		var fields []string
		for _, f := range s.Fields {
			fields = append(fields, f.Name+" "+outline(f.Schema))
		}
		text = "{" + strings.Join(fields, ", ") + "}"
	case s.Type == data.TypeArray:
		text = "[" + outline(s.Value) + "]"
	case s.Type == data.TypeMap:
		text = "<" + outline(s.Key) + " " + outline(s.Value) + ">"
	case s.Name != "":
		text = s.Name[strings.LastIndexByte(s.Name, '.')+1:]
	default:
		text = s.Type.String()
	}
	if s.Optional {
		text += "?"
	}
	return text
}

// matches compares a result, or checks that an error contains the text after "error: ".
func matches(got, want string) bool {
	part, isError := strings.CutPrefix(want, "error: ")
	return got == want || isError && strings.HasPrefix(got, "error: ") && strings.Contains(got, part)
}
