package api

import (
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"odradek/schema"
)

func TestEncodingsDistinguishEveryField(t *testing.T) {
	var cache encodings
	var body versionBody
	for _, change := range []func(){
		func() { body.Text = `"<int>"` },
		func() { body.Subject = "a" },
		func() { body.Version.Version = 1 },
		func() { body.ID = encodingsMax }, // the same slot
		func() { body.GUID = "g" },
		func() { body.Type = schema.JSON },
		func() { body.References = []schema.Reference{{Name: "r", Version: 1}} },
		func() { body.References = []schema.Reference{{Name: "r", Version: 2}} },
		func() { body.Metadata = []byte(`{}`) },
		func() { body.RuleSet = []byte(`{}`) },
		func() { body.Deleted = true },
		func() { body.MaxID = 2 },
		func() { body.Text = strings.Repeat(" ", encodingBytesMax) },
	} {
		change()
		want, _ := json.Marshal(body.fields())
		first, second := cache.encode(new(body)), cache.encode(new(body))
		if string(first) != string(want)+"\n" || string(second) != string(first) {
			t.Errorf("got %.200s and %.200s, want %.200s", first, second, want)
		}
		if cached := &first[0] == &second[0]; cached != (len(first) <= encodingBytesMax) {
			t.Errorf("a body of %d bytes: cached is %t", len(first), cached)
		}
	}
	value := reflect.ValueOf(body)
	for _, field := range reflect.VisibleFields(value.Type()) {
		if value.FieldByIndex(field.Index).IsZero() {
			t.Errorf("add the field %s to this test and to versionBody.equal", field.Name)
		}
	}
}

func TestTextsThatShareASlot(t *testing.T) {
	var cache encodings
	for i := range encodingsMax + 1 {
		var body versionBody
		body.Text = strconv.Itoa(i)
		if got := string(cache.encode(&body)); got != `{"schema":"`+body.Text+`"}`+"\n" {
			t.Fatalf("got %s for %s", got, body.Text)
		}
	}
}

func TestLookupsFollowChanges(t *testing.T) {
	newClient(t).run(`
		POST /subjects/a/versions @int => 200 {"id":1}
		GET /schemas/ids/1 => 200 {"schema":"\"int\""}
		DELETE /subjects/a => 200 [1]
		DELETE /subjects/a?permanent=true => 200 [1]
		GET /schemas/ids/1 => 404 ~40403`)
}
