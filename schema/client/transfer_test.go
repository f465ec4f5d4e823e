package client

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/schema"
	"odradek/schema/registry/registrytest"
)

// fixture has a reference to a higher ID, a soft-deleted reference and referrer, a schema that
// returns after its deletion, a gap in the versions, a shared ID, a context, and read-only scopes.
const fixture = `{"format": "odradek-schemas-1",
"scopes": [
	{"scope": "", "config": {"compatibilityLevel": "FULL"}, "mode": "READONLY"},
	{"scope": ":.eu:", "config": {"compatibilityLevel": "NONE"}},
	{"scope": ":.eu:a", "mode": "READWRITE"},
	{"scope": "a", "config": {"compatibilityLevel": "NONE", "normalize": true}, "mode": "READONLY"},
	{"scope": "b/c"}, {"scope": "gone"}, {"scope": "z"}],
"versions": [
	{"subject": ":.eu:a", "version": 1, "id": 3, "schemaType": "JSON", "schema": "{ }"},
	{"subject": "a", "version": 1, "id": 3, "schema": "\"int\"", "deleted": true},
	{"subject": "a", "version": 2, "id": 4, "schema": "[\"null\",\"Z\"]",
		"references": [{"name": "Z", "subject": "z", "version": 2}]},
	{"subject": "a", "version": 5, "id": 3, "schema": "\"int\""},
	{"subject": "b/c", "version": 1, "id": 3, "schema": "\"int\""},
	{"subject": "gone", "version": 1, "id": 8, "schema": "[\"Z\"]", "deleted": true,
		"references": [{"name": "Z", "subject": "z", "version": 1}]},
	{"subject": "z", "version": 1, "id": 7, "deleted": true,
		"schema": "{\"type\":\"fixed\",\"name\":\"Z\",\"size\":1}"},
	{"subject": "z", "version": 2, "id": 9, "metadata": {"properties": {"owner": "ann"}},
		"schema": "{\"type\":\"fixed\",\"name\":\"Z\",\"size\":2}"}]}`

// target is an empty registry whose responses to changes can be lost.
type target struct {
	*Client
	handler http.Handler
	changes atomic.Int64
	// The response to change number lost is an error. With crash, later requests do not arrive.
	lost  int64
	crash bool
	merge bool
}

func newTarget(t *testing.T) *target {
	r := &target{handler: registrytest.Handler()}
	var err error
	if r.Client, err = New(Config{URLs: "127.0.0.1", Transport: r}); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *target) RoundTrip(request *http.Request) (*http.Response, error) {
	if r.crash && r.changes.Load() >= r.lost {
		return nil, errors.New("crashed")
	}
	response := httptest.NewRecorder()
	if request.Body == nil {
		request.Body = http.NoBody
	}
	r.handler.ServeHTTP(response, request)
	if request.Method != http.MethodGet && r.changes.Add(1) == r.lost {
		return nil, errors.New("lost")
	}
	return response.Result(), nil
}

func (r *target) load(t *testing.T, text string) error {
	s, err := ParseSnapshot(text)
	if err == nil && r.merge {
		err = s.Merge(t.Context(), r.Client)
	}
	if err != nil {
		return err
	}
	plan, err := s.Compare(t.Context(), r.Client)
	if err != nil {
		return err
	}
	return plan.Apply(t.Context(), r.Client, func(int) {})
}

func written(t *testing.T, s *Snapshot, err error) string {
	t.Helper()
	var text strings.Builder
	if err != nil || s.Write(&text) != nil {
		t.Fatal(err)
	}
	return text.String()
}

func (r *target) export(t *testing.T) string {
	t.Helper()
	s, err := Export(t.Context(), r.Client)
	return written(t, s, err)
}

func TestImportCanBeRepeatedAfterAnyChange(t *testing.T) {
	s, err := ParseSnapshot(fixture)
	want := written(t, s, err)
	for _, crash := range []bool{false, true} {
		for lost, interrupted := int64(1), true; interrupted; lost++ {
			r := newTarget(t)
			r.lost, r.crash = lost, crash
			err := r.load(t, fixture)
			interrupted, r.lost, r.crash = r.changes.Load() >= lost, 0, false
			if interrupted != (err != nil) {
				t.Fatalf("change %d, crash %v: %v", lost, crash, err)
			} else if !errors.Is(err, ErrModes) && strings.Contains(r.export(t), ModeImport) {
				t.Errorf("change %d, crash %v: IMPORT mode remains after %v", lost, crash, err)
			}
			if err := r.load(t, fixture); err != nil {
				t.Fatalf("change %d, crash %v: the repetition failed: %v", lost, crash, err)
			} else if diff := cmp.Diff(want, r.export(t)); diff != "" {
				t.Fatalf("change %d, crash %v:\n%s", lost, crash, diff)
			}
			if plan, err := s.Compare(t.Context(), r.Client); err != nil || !plan.Empty() {
				t.Fatalf("change %d, crash %v: %+v remains, %v", lost, crash, plan, err)
			}
		}
	}
}

func TestImportCompletesEncryptedProperties(t *testing.T) {
	export := func(properties string) string {
		version := `"version": 1, "id": 3, "schema": "\"int\"", ` +
			`"metadata": {"properties": {` + properties + `}, "sensitive": ["pin"]}}`
		return `{"format": "odradek-schemas-1", "scopes": [{"scope": "", "mode": "READWRITE"}], ` +
			`"versions": [{"subject": "a", ` + version +
			`, {"subject": "b", "deleted": true, ` + version + `]}`
	}
	r := newTarget(t)
	withheld := export(`"odradek:undecrypted": "pin"`)
	for _, text := range []string{withheld, export(`"pin": "1234"`), withheld} {
		if err := r.load(t, text); err != nil {
			t.Fatal(err)
		}
	}
	got := r.export(t)
	if strings.Count(got, "1234") != 2 || strings.Count(got, `"deleted"`) != 1 {
		t.Errorf("the registry has %s", got)
	}
}

func TestConflictsChangeNothing(t *testing.T) {
	for want, version := range map[string]string{
		"ID 9, which z":      `"subject": "other", "version": 1, "id": 9, "schema": "\"long\""`,
		"5 has ID 30, not 3": `"subject": "a", "version": 5, "id": 30, "schema": "\"int\""`,
		"5 has another":      `"subject": "a", "version": 5, "id": 3, "schema": "\"long\""`,
		"5 is soft-deleted":  `"subject":"a", "version":5, "id":3, "schema":"\"int\"", "deleted":true`,
		// Another registry's layout of the same schema.
		"<nil>": `"subject": "other", "version": 1, "id": 3, "schema": "{\"type\": \"int\"}"`,
	} {
		r := newTarget(t)
		if err := r.load(t, `{"format": "odradek-schemas-1", "versions": [{`+version+`}]}`); err != nil {
			t.Fatal(err)
		}
		before := r.changes.Load()
		if err := r.load(t, fixture); !strings.Contains(fmt.Sprint(err), want) ||
			err != nil && r.changes.Load() != before {
			t.Errorf("%s: got %v after %d changes, want %s", version, err, r.changes.Load()-before, want)
		}
	}
}

func TestMergeRestoresLostIDsAndCanBeRepeated(t *testing.T) {
	snapshot := func(versions ...string) string { // each is "SUBJECT VERSION ID TYPE DELETED"
		for i, v := range versions {
			f := strings.Fields(v)
			versions[i] = fmt.Sprintf(`{"subject":%q,"version":%s,"id":%s,"schema":%q,"deleted":%t}`,
				f[0], f[1], f[2], `"`+f[3]+`"`, len(f) > 4)
		}
		return `{"format": "odradek-schemas-1", "versions": [` + strings.Join(versions, ",") + `]}`
	}
	backup := snapshot("a 1 1 int", "a 2 2 long", "a 3 3 float", "b 1 1 int", "b 2 4 string",
		"c 2 2 long")
	current := snapshot("a 1 1 int", "a 2 5 float", "b 1 1 int", "c 1 5 float")
	merged := newTarget(t)
	if err := merged.load(t, snapshot("a 1 1 int", "a 2 5 float", "a 1002 2 long deleted",
		"a 1003 3 float deleted", "b 1 1 int", "b 2 4 string",
		"c 1 5 float", "c 1002 2 long deleted")); err != nil {
		t.Fatal(err)
	}
	for lost, interrupted := int64(1), true; interrupted; lost++ {
		r := newTarget(t)
		if err := r.load(t, current); err != nil {
			t.Fatal(err)
		}
		r.merge, r.lost, r.crash = true, r.changes.Load()+lost, true
		interrupted, r.lost, r.crash = r.load(t, backup) != nil, 0, false
		if err := r.load(t, backup); err != nil {
			t.Fatalf("change %d: the repetition failed: %v", lost, err)
		}
		// These snapshots have no modes, so IMPORT can remain after a crash.
		_, got, _ := strings.Cut(r.export(t), `"versions"`)
		_, want, _ := strings.Cut(merged.export(t), `"versions"`)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatalf("change %d:\n%s", lost, diff)
		}
	}
}

func TestMergeKeepsTheNumberOfAReferencedVersion(t *testing.T) {
	r := newTarget(t)
	r.merge = true
	if err := r.load(t, `{"format": "odradek-schemas-1", "versions": [
		{"subject": "z", "version": 2, "id": 30, "schema": "\"int\""}]}`); err != nil {
		t.Fatal(err)
	}
	if err := r.load(t, fixture); !errors.Is(err, ErrConflict) {
		t.Error(err)
	}
}

func TestParseRejects(t *testing.T) {
	for _, c := range [][3]string{
		{`2}"}]}`, `2}"}`, "not a complete export"},
		{"schemas-1", "schemas-2", "not an export"},
		{`"id": 8,`, "", "entry 6 of the versions lacks"},
		{`"id": 8,`, `"id": 7,`, "ID 7 has different schemas"},
		{`"version": 5`, `"version": 2`, "a version 2 occurs twice"},
		{`"version": 2}`, `"version": 3}`, "refers to z version 3, which is missing"},
	} {
		if _, err := ParseSnapshot(strings.Replace(fixture, c[0], c[1], 1)); err == nil ||
			!strings.Contains(err.Error(), c[2]) {
			t.Errorf("%q: got %v", c, err)
		}
	}
}

// inherited has what other registries leave: texts that we cannot parse, references to deleted and
// lost versions, one ID with different metadata, the ID 0, an erased highest ID and an alias.
const inherited = `{"format": "odradek-schemas-1",
"scopes": [
	{"scope": "", "config": {"compatibilityLevel": "FULL"}, "mode": "READWRITE", "highestId": 40},
	{"scope": "a"}, {"scope": "b"},
	{"scope": "alias", "config": {"alias": "a", "compatibilityLevel": "FULL"}}],
"versions": [
	{"subject": "a", "version": 1, "id": 0, "schemaType": "PROTOBUF", "schema": "message {"},
	{"subject": "a", "version": 2, "id": 2, "schemaType": "XML", "schema": "<a/>", "deleted": true},
	{"subject": "a", "version": 3, "id": 3, "schema": "{'type': 'int'}", "ruleSet": {"x": [{}]}},
	{"subject": "b", "version": 1, "id": 3, "schema": "{'type': 'int'}"},
	{"subject": "b", "version": 2, "id": 4, "schema": "[\"Z\"]", "references": [
		{"name": "Z", "subject": "z", "version": 1}, {"name": "Z", "subject": "a", "version": 2}]}],
"missing": [{"subject": "z", "version": 1}]}`

func TestInheritedSchemasSurviveACopy(t *testing.T) {
	s, err := ParseSnapshot(inherited)
	want := written(t, s, err)
	r := newTarget(t)
	if err := r.load(t, inherited); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, r.export(t)); diff != "" {
		t.Error(diff)
	}
	plain := schema.Definition{Text: `"int"`}
	if id, err := r.Register(t.Context(), "new", plain, false); id != 41 {
		t.Errorf("the next ID is %d, %v", id, err)
	}
	r = newTarget(t)
	if _, err := r.Register(t.Context(), "z", plain, false); err != nil {
		t.Fatal(err)
	}
	if err := r.load(t, inherited); !strings.Contains(fmt.Sprint(err), "z version 1 exists") {
		t.Errorf("a lost reference gets another target: %v", err)
	}
}

func TestSelectedContextKeepsItsInheritedConfig(t *testing.T) {
	s := Snapshot{Scopes: []Scope{
		{Config: Settings{"overrideRuleSet": []byte("1"), "normalize": []byte("2")}},
		{Name: ":.eu:", Config: Settings{"normalize": []byte("3")}}}}
	err := s.Select(".eu")
	got := fmt.Sprintf("%s", s.Scopes[0].Config)
	if err != nil || got != "map[normalize:3 overrideRuleSet:1]" {
		t.Errorf("got %s, %v", got, err)
	}
}
