package console

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"odradek/client/connectapi"
)

func TestMask(t *testing.T) {
	d := declarations{unknown: []string{"transforms.x."},
		types: map[string]string{"pin": "PASSWORD", "api.token": "STRING", "token.ttl": "INT"}}
	for _, c := range []struct{ name, value, want string }{
		{"pin", "s3cret", "*"},
		{"pin", "${env:PIN}", "${env:PIN}"},
		{"api.token", "s3cret", "*"},
		{"token.ttl", "5", "5"},
		{"token.url", "https://h/t?k=s3cret", "https://h/t?k=*"},
		{"value.converter.basic.auth.user.info", "u:s3cret", "*"},
		{"url", "mongodb://u:s3cret@h", "mongodb://u:*@h"},
		{"url", "jdbc:oracle:thin:u/s3cret@h", "*"},
		{"url", "jdbc:x://h;PWD=s3cret", "*"},
		{"headers", "Authorization: Basic s3cret", "*"},
		{"transforms.x.salt", "s3cret", "*"},
		{"transforms.x.type", "Hash", "Hash"},
		{"key.converter", "Json", "Json"},
	} {
		s := d.mask(connectapi.Config{c.name: c.value})
		if got := strings.ReplaceAll(s.masked[c.name], connectapi.Hidden, "*"); got != c.want {
			t.Errorf("%s=%s is shown as %s, want %s", c.name, c.value, got, c.want)
		}
		if got := s.scrub("invalid value " + c.value); strings.Contains(got, "s3cret") {
			t.Errorf("%s: an error is shown as %s", c.name, got)
		}
	}
}

func TestRestore(t *testing.T) {
	s := declarations{}.mask(connectapi.Config{classSetting: "c", "host": "a", "tls": "on",
		"password": "one", "transforms.t.token": "two"})
	const both = "password transforms.t.token"
	for patch, want := range map[string]string{
		`{}`:                                "",
		`{"tasks.max": 3, "batch.size": 5}`: "",
		`{"host": "b"}`:                     both,
		`{"proxy": ""}`:                     both,
		`{"tls": null}`:                     both,
		`{"connector.class": "d"}`:          both,
		`{"topic": "[hidden]"}`:             "topic",
		`{"password": "x[hidden]"}`:         both,
		`{"transforms.t.url": "b"}`:         "transforms.t.token",
		`{"host": "b", "password": "new", "transforms.t.token": null}`: "",
	} {
		edited, expected := maps.Clone(s.masked), maps.Clone(s.stored)
		err := errors.Join(edited.UnmarshalJSON([]byte(patch)), expected.UnmarshalJSON([]byte(patch)))
		if err != nil {
			t.Fatal(err)
		}
		restored, problems := s.restore(edited)
		var names []string
		for _, p := range problems {
			names, expected = append(names, p.Setting), nil
		}
		if strings.Join(names, " ") != want || !maps.Equal(restored, expected) {
			t.Errorf("%s: got %v with problems %v, want problems in %q", patch, restored, problems, want)
		}
	}
}

// Java workers return salts, so the console masks and restores them itself.
func TestSaltsAreHiddenAndRestored(t *testing.T) {
	const prefix = "column.mask.hash.MD5.with.salt."
	stored := connectapi.Config{prefix + "s3cret1": "a", prefix + "s3cret2": "b"}
	s := declarations{}.mask(stored)
	if shown := s.text() + s.scrub("bad "+prefix+"s3cret1"); strings.Contains(shown, "s3cret") {
		t.Errorf("shown: %s", shown)
	}
	if restored, problems := s.restore(s.masked); !maps.Equal(restored, stored) {
		t.Errorf("restored %v: %v", restored, problems)
	}
	if _, problems := (connectorSettings{}).restore(s.masked); len(problems) != 2 {
		t.Errorf("a copy has the problems %v", problems)
	}
	if again := (declarations{}).mask(s.masked); !maps.Equal(again.masked, s.masked) {
		t.Errorf("masked names became %v", again.masked)
	}
}
