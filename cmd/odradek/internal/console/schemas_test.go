package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/node/nodetest"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/registry/registrytest"
)

// testRegistry is a schema registry that counts its requests, and can fail.
type testRegistry struct {
	*client.Client
	t        *testing.T
	config   *web.RegistryConfig
	requests atomic.Int64
	// status, if set, is the response to every request.
	status atomic.Int64
}

func startRegistry(t *testing.T, handler http.Handler) *testRegistry {
	s := &testRegistry{t: t}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.requests.Add(1); s.status.Load() != 0 {
			w.WriteHeader(int(s.status.Load()))
		} else {
			handler.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	s.config = &web.RegistryConfig{Config: client.Config{URLs: server.URL}, Trusted: true}
	var err error
	if s.Client, err = client.New(s.config.Config); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *testRegistry) add(subject string, format schema.Type, text string) int {
	s.t.Helper()
	id, err := s.Register(s.t.Context(), subject, schema.Definition{Type: format, Text: text}, false)
	if err != nil {
		s.t.Fatal(err)
	}
	return id
}

// avroRecord returns an Avro schema with the given fields.
func avroRecord(name string, fields ...string) string {
	return `{"type":"record","name":"` + name + `","fields":[` + strings.Join(fields, ",") + `]}`
}

const (
	idField       = `{"name":"id","type":"long"}`
	optionalField = `{"name":"note","type":"string","default":"<b>"}`
	requiredField = `{"name":"paid","type":"boolean"}`
)

// startSchemas returns a console with an empty registry. The section needs no broker without
// sign-in.
func startSchemas(t *testing.T) (*visitor, *testRegistry) {
	s := startRegistry(t, registrytest.Handler())
	v := visit(t, []string{"seed.invalid:1"})
	v.router = routes(web.Options{}, s.config)
	return v, s
}

var seenField = regexp.MustCompile(`name="seen" value="(\w+)"`)

func (r response) seen() string {
	r.t.Helper()
	return seenField.FindStringSubmatch(r.expect(200, "?").Body.String())[1]
}

func (r response) lacks(texts ...string) response {
	r.t.Helper()
	for _, text := range texts {
		if strings.Contains(r.text(), text) {
			r.t.Errorf("unexpected %q in: %s", text, r.text())
		}
	}
	return r
}

func TestSubjectList(t *testing.T) {
	v, s := startSchemas(t)
	v.get("/schemas").expect(200, "No subjects yet")
	for i := range 60 {
		s.add(fmt.Sprintf("t%02d-value", i), schema.Avro, `"long"`)
	}
	for subject := range strings.FieldsSeq(":.eu:t01-key t01-shop.Order t01-eu-value ../a/b ..") {
		s.add(subject, schema.JSON, "{}")
		v.get(web.Path("schemas", subject)).expect(200, subject, "JSON Schema")
	}
	if _, err := s.DeleteSubject(t.Context(), "t02-value", false); err != nil {
		t.Fatal(err)
	}
	before := s.requests.Load()
	v.get("/schemas?page=2").expect(200, "51–64 of 64", "t59-value Avro 1 1")
	if n := s.requests.Load() - before; n > 20 {
		t.Errorf("a page of 14 rows sent %d requests", n)
	}
	v.get("/schemas?context=.eu").expect(200, ":.eu:t01-key").lacks("t01-value")
	v.get("/schemas?q=T02").expect(200, "No matching subjects")
	v.get("/schemas?q=T02&deleted=on").expect(200, "t02-value Soft-deleted")
	v.get("/topics/t01/schemas").expect(200, "t01-key", "t01-value", "shop.Order").lacks("eu-value")
	for target, status := range map[string]int{"/schemas/none": 404, "/schemas/~": 404,
		"/schemas/:.eu:": 404, "/schemas/t01-value?version=2": 404, "/schemas/t01-value?version=0": 400,
		"/schema-ids/99": 404, "/schema-ids/x": 400, "/schema-settings?context=eu": 400} {
		v.get(target).expect(status)
	}
	s.status.Store(404) // as from a proxy without a backend
	v.get("/schemas").expect(503, "unavailable")
	v.get("/schemas/t01-value").expect(503, "unavailable")
	v.get("/topics/t01/schemas").expect(503, "unavailable").lacks("No subjects")
	v.router = routes(web.Options{}, nil)
	v.get("/schemas").expect(200, "No schema registry", "--registry-url")
}

func TestSchemaEvolution(t *testing.T) {
	v, s := startSchemas(t)
	const check, register, subject = "/new/schema/check", "/new/schema", "/schemas/:.eu:orders"
	s.add(":.eu:address", schema.Avro, avroRecord("Address"))
	submit := func(target string, fields ...string) response {
		text := avroRecord("Order", append(fields, `{"name":"to","type":"Address"}`)...)
		return v.post(target, "subject", ":.eu:orders", "schema", "\ufeff"+text,
			"references", "Address = address@1\r\n\r\n")
	}
	submit(check, idField).expect(200, "nothing to check against")
	submit(register, idField).expect(303)
	submit(check, idField, requiredField).expect(200, "Incompatible", "paid")
	submit(register, idField, requiredField).expect(409, "Incompatible", "paid", "address@1")
	submit(check, idField, optionalField).expect(200, "compatible at the level BACKWARD")
	submit(check+"?against=7", idField).expect(404)
	submit(check, "{").expect(400, "Cannot check the schema")
	v.post(check, "subject", "new", "schema", "{").expect(400, "Cannot check the schema")
	v.post(check, "subject", "a", "schema", "{}", "references", "x").expect(400, "SUBJECT@VERSION")
	v.post(register, "subject", ":.eu:", "schema", `"int"`).expect(400, "Enter a subject")
	v.get(subject).expect(200, "Version 1").lacks("Version 2")
	submit(register, idField, optionalField).expect(303)

	page := v.get(subject).expect(200, "Version 2 latest", "ID 3", `"<b>"`, "address, version 1")
	if !strings.Contains(page.Body.String(), "/schemas/:.eu:address?version=1") {
		t.Error("the reference does not link to its context")
	}
	v.get("/schemas/:.eu:address").expect(200, "Referenced by Schema 2 :.eu:orders, version 1")
	v.get("/schema-ids/3?subject=:.eu:").expect(200, "Registered as :.eu:orders, version 2")
	v.get(subject+"/diff").expect(200, "From version 1 (ID 2) to version 2", `+ "name": "note"`)
	v.get(subject+"/diff?from=2&to=1").expect(200, `- "name": "note"`)
	v.get(subject+"/diff?from=2").expect(200, "No differences")
	v.get(subject+"/text?version=1").expect(200, `"name": "Order"`).lacks("note")
	v.get("/new/schema?subject=:.eu:orders&version=2").expect(200, "note", "address@1")

	v.post(subject+"/settings", "level", "NONE").expect(200, "will not be checked")
	v.post(subject+"/settings", "level", "NONE", "confirm", "yes").expect(303)
	submit(check, requiredField).expect(200, "level is NONE")
	v.post(subject+"/settings", "level", "inherit").expect(303)
	v.post("/schema-settings?context=.eu", "level", "FULL").expect(303)
	v.post("/schema-settings?context=.eu", "mode", "READONLY", "confirm", "yes").expect(303)
	v.get(subject+"/settings").expect(200, "Inherit (FULL)", "Inherit (READONLY)")
	submit(register, optionalField, idField).expect(400, "Cannot register the schema")
	v.post("/schema-settings", "level", "inherit").expect(400, "expected one of")

	v.router = routes(web.Options{ReadOnly: true}, s.config)
	submit(check, requiredField).expect(200, "Incompatible").lacks("Register")
	submit(register, idField).expect(403, "read-only")
	v.get(subject).expect(200).lacks("Delete")
}

func TestInheritingALevelNamesTheOtherSettings(t *testing.T) {
	v, s := startSchemas(t)
	s.add("a", schema.Avro, `"long"`)
	settings := client.Settings{client.LevelKey: []byte(`"FULL"`), "normalize": []byte("true")}
	if err := s.SetSettings(t.Context(), "a", settings); err != nil {
		t.Fatal(err)
	}
	v.post("/schemas/a/settings", "level", "inherit").expect(200, "Remove all settings", "normalize")
}

func TestSchemaDeletion(t *testing.T) {
	v, s := startSchemas(t)
	const remove = "/schemas/a/delete"
	confirm := func(typed string, pairs ...string) response {
		seen := v.post(remove, pairs...).seen()
		return v.post(remove, append(pairs, "seen", seen, "confirm", typed)...)
	}
	s.add("a", schema.Avro, `"int"`)
	seen := v.post(remove).expect(200, "delete 1 version.").seen()
	s.add("a", schema.Avro, `"long"`)
	v.post(remove, "seen", seen, "confirm", "yes").expect(409, "Nothing was deleted")
	confirm("a", "version", "2", "permanent", "yes").expect(404, "Cannot delete version 2")
	confirm("yes", "version", "2").expect(303)
	v.get("/schemas/a").expect(200, "Version 2 deleted", "Version 1 latest")
	confirm("b", "version", "2", "permanent", "yes").expect(400, "does not match")
	confirm("a", "version", "2", "permanent", "yes").expect(303)
	v.get("/schemas/a").expect(200).lacks("Version 2")
	confirm("yes").expect(303)
	v.get("/schemas/a/settings").expect(200, "Delete subject permanently")
	if to := confirm("a", "permanent", "yes").Header().Get("Location"); to != "/schemas" {
		t.Errorf("redirected to %q", to)
	}
	v.get("/schemas/a").expect(404)
}

func TestSchemaChangesAreAudited(t *testing.T) {
	s := startRegistry(t, registrytest.Handler())
	c := startConsole(t, Config{Registry: s.config}, nodetest.Start(t).Addrs()...)
	form := "subject=a&type=AVRO&schema=" + url.QueryEscape(`"long"`)
	c.logs("/new/schema/check", form)
	c.logs("/new/schema/check", "subject=a&schema=x")
	c.logs("/new/schema", form, "register schema", "object=a", "AVRO schema 1", "outcome=applied")
	c.logs("/new/schema", form, "outcome=unchanged")
	c.logs("/schemas/a/settings", "level=FULL", "object=a", "level: inherit -> FULL", "applied=true")
	c.logs("/schema-settings", "level=FULL", "level: BACKWARD -> FULL", "applied=true")
	seen := c.logs("/schemas/a/delete", "version=1").seen()
	c.logs("/schemas/a/delete", "version=1&confirm=yes&seen="+seen, "version=1", "applied=true")
}
