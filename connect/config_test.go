package connect_test

import (
	"fmt"
	"strings"
	"testing"

	"odradek/connect"
)

var testSettings = []connect.Setting{
	{Name: "host", Required: true},
	{Name: "port", Type: connect.Short, Default: "80"},
	{Name: "wait.ms", Type: connect.Long},
	{Name: "transforms.mask.fields"},
	{Name: "ratio", Type: connect.Double},
	{Name: "tls", Type: connect.Boolean},
	{Name: "verbs", Type: connect.List, Values: []string{"GET", "PUT"}},
	{Name: "header.", Type: connect.Password, Prefix: true},
	{Name: "header.count", Type: connect.Int},
}

func TestConfigGetters(t *testing.T) {
	c, err := connect.NewConfig(testSettings, map[string]string{"host": "h", "tls": " TRUE",
		"wait.ms": "9223372036854775807", "ratio": "0.5", "verbs": "put, ,Get", "header.a": "secret"})
	got := fmt.Sprintln(c.Int("port"), c.Has("port"), c.Bool("tls"), c.Duration("wait.ms"),
		c.Float64("ratio"), c.List("verbs"), c.Prefixed("header."), err)
	if want := "80 false true 876000h0m0s 0.5 [PUT GET] map[a:secret] <nil>\n"; got != want {
		t.Errorf("got %swant %s", got, want)
	}
	if text := fmt.Sprintf("%v %#v", c, c); strings.Contains(text, "secret") {
		t.Errorf("printing a Config reveals its values: %s", text)
	}
}

func TestConfigErrorsNameTheSetting(t *testing.T) {
	for _, c := range []struct{ name, value, want string }{
		{"host", " ", "a value is required"},
		{"port", "32768", "must be a 16-bit integer"},
		{"header.count", "x", "must be a 32-bit integer"},
		{"ratio", "NaN", "must be a number"},
		{"tls", "yes", "must be true or false"},
		{"verbs", "GET,POST", "unsupported value; use one of: GET, PUT"},
		{"wait_ms", "1", "unsupported setting; did you mean wait.ms?"},
		{"fields", "a", "unsupported setting; did you mean transforms.mask.fields?"},
		{"something", "1",
			"unsupported setting; look for its equivalent in the list of settings"},
	} {
		_, err := connect.NewConfig(testSettings, map[string]string{"host": "h", c.name: c.value})
		if want := c.name + ": " + c.want; fmt.Sprint(err) != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestCompatibilitySettings(t *testing.T) {
	settings := []connect.Setting{
		{Name: "prefix", Required: true, Aliases: []string{"server"}},
		{Name: "license.", Prefix: true, Ignored: true},
		{Name: "mask", Type: connect.Boolean, Default: "false", Unsupported: "use a transform"},
	}
	for given, want := range map[string]string{
		"server=a":          "a []",
		"server=a prefix=a": "a []",

		"server=a prefix=b": "server: is the same setting as prefix; give both the same value",

		"server=":                           "prefix: a value is required",
		"prefix=a license.key=k mask=FALSE": "a [license.key]",
		"prefix=a mask=true":                "mask: use a transform",
	} {
		values := map[string]string{}
		for pair := range strings.FieldsSeq(given) {
			name, value, _ := strings.Cut(pair, "=")
			values[name] = value
		}
		c, err := connect.NewConfig(settings, values)
		got := fmt.Sprint(c.String("prefix"), " ", c.Ignored())
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", given, got, want)
		}
	}
}
