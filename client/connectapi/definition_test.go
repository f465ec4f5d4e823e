package connectapi

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

var definitionCases = []struct{ text, want string }{
	{`{"name":"a","config":{"connector.class":"c","n":9007199254740993,"b":true,"x":null}}`,
		"map[b:true connector.class:c n:9007199254740993 name:a]"},
	{` {"name":" a ","connector.class":"c"}`, "map[connector.class:c name:a]"},
	{`{"config": {"name":"a","connector.class":"c"},"tasks":[]}`, "map[connector.class:c name:a]"},
	{"# x\nname = a \nconnector.class: c\t\ns=\\t", "map[connector.class:c name:a s:\t]"},
	{`{"_comment":1,"name":"a","config":{"connector.class":"c"}}`, "map[connector.class:c name:a]"},
	{"", "connector.class is required"},
	{"connector.class=c", `"name" is required`},
	{`connector.class="c"`, "contains quotes"},
	{"bootstrap.servers=b", "configures a worker"},
	{`{"name":"a","config":{"name":"b","connector.class":"c"}}`, "two names"},
	{`{"name":"a","topics":"t","config":{}}`, `unknown field "topics"`},
	{`{"topics":["a"]}`, `setting "topics" is an array`},
	{"{\n\"name\":\"a\",\n}", "invalid JSON in line 3"},
	{"{}\n{}", "text follows the value that ends in line 1"},
	{"[{}]", "unexpected JSON array"},
}

func TestParseDefinition(t *testing.T) {
	for _, c := range definitionCases {
		d, err := ParseDefinition(c.text, false)
		got := fmt.Sprint(d.Config)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%q: got %q, want %q", c.text, got, c.want)
		}
	}
}

// FuzzParseDefinition checks that an accepted file means the same when it is sent as JSON.
func FuzzParseDefinition(f *testing.F) {
	for _, c := range definitionCases {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := ParseDefinition(strings.ToValidUTF8(text, "?"), false)
		if err != nil {
			return
		}
		encoded, _ := json.Marshal(d)
		again, err := ParseDefinition(string(encoded), true)
		if err != nil || !reflect.DeepEqual(d, again) {
			t.Errorf("%q became %q: %v", d, again, err)
		}
	})
}
