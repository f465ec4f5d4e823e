package worker

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	"odradek/client/connectapi"
)

func TestResolveStaysWithinTheAllowLists(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("SHOP_KEY", "from-env")
	t.Setenv("OTHER_SHOP_KEY", "private")
	setup := errors.Join(os.Mkdir("in", 0o700), os.WriteFile("in/db", []byte("k=from-file"), 0o600),
		os.WriteFile("out", []byte("k=private"), 0o600), os.Symlink("../out", "in/link"),
		os.WriteFile("in/large", []byte(strings.Repeat("x", 1<<20)), 0o600))
	some, err1 := newSecretResolver([]string{"in"}, []string{"SHOP_*"})
	none, err2 := newSecretResolver(nil, nil)
	if err := errors.Join(setup, err1, err2); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		resolver    *secretResolver
		value, want string
	}{
		{some, "${topic} ${env:SHOP_KEY} ${file:in/db:k}", "${topic} from-env from-file"},
		{some, "${directory:in:db}", "k=from-file"},
		{some, "${env:OTHER_SHOP_KEY}", "not allowed"},
		{some, "${file:in/../out:k}", "outside"},
		{some, "${file:in/link:k}", "outside"},
		{some, strings.Repeat("${directory:in:large}", 100), "expand to more than"},
		{none, "${env:SHOP_KEY}", "not allowed"},
		{none, "${file:in/db:k}", "not allowed"},
		{none, "${directory:in:db}", "not allowed"},
	} {
		resolved, _, err := c.resolver.resolve(map[string]string{"x": c.value}, isPassword)
		got := fmt.Sprint(err, resolved)
		if !strings.Contains(got, c.want) || strings.Contains(got, "private") {
			t.Errorf("%.50s: got %.200s, want %s", c.value, got, c.want)
		}
	}
}

func isPassword(name string) bool { return name == "password" }

func TestScrubber(t *testing.T) {
	r, _ := newSecretResolver(nil, nil)
	for _, c := range []struct{ name, value, text, want string }{
		{"password", "", "text", "text"},
		{"password", `a "b"`, `a "b", a \"b\", a+%22b%22`, "*, *, *"},
		{"password", "token\n", "bad token.", "bad *."},
		{"password", "abcd,cdef", "abcdef", "*"},
		{"password", "a", "a password", "* password"},
		{"password", "s", "the topic's key 's'", "the topic's key '*'"},
		{"url", "postgres://u:p%40ss@db/x", "u p@ss p%40ss", "u * *"},
		{"url", "jdbc:postgresql://db/x?password=open&ssl=1", "open ssl", "* ssl"},
		{"headers", "Authorization: Bearer abcd", "bad abcd", "bad *"},
	} {
		_, s, _ := r.resolve(map[string]string{c.name: c.value}, isPassword)
		if got := strings.ReplaceAll(s.Text(c.text), connectapi.Hidden, "*"); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestLoggerScrubsEveryValue(t *testing.T) {
	var out strings.Builder
	scrubber := connectapi.NewScrubber([]string{"s3cret"})
	logger := scrubber.Logger(slog.New(slog.NewJSONHandler(&out, nil)))
	logger.With("a", "s3cret").WithGroup("g").Info("s3cret", "error", errors.New("s3cret"),
		slog.Group("inner", "bytes", []byte("s3cret"), "struct", &struct{ X string }{"s3cret"}))
	if strings.Count(out.String(), connectapi.Hidden) != 5 {
		t.Error(out.String())
	}
}

func TestDeclaredProviders(t *testing.T) {
	const class = "org.apache.kafka.common.config.provider.EnvVarConfigProvider"
	t.Setenv("BY_FLAG", "flag")
	t.Setenv("BY_LIST", "list")
	r, err := newSecretResolver(nil, []string{"BY_FLAG"})
	if err == nil {
		err = r.declare(map[string]string{"config.providers": "alias,listed,vault",
			"config.providers.alias.class": class, "config.providers.vault.class": "Vault",
			"config.providers.listed.class":                   class,
			"config.providers.listed.param.allowlist.pattern": "BY_L.*"})
	}
	if err != nil {
		t.Fatal(err)
	}
	for reference, want := range map[string]string{"${alias:BY_FLAG}": "flag", "${alias:BY_LIST}": "",
		"${listed:BY_LIST}": "list", "${listed:BY_FLAG}": "", "${vault:x}": "",
		"${own:BY_FLAG}": "flag", "${own:BY_LIST}": ""} {
		got, _, err := r.resolve(map[string]string{"x": reference, "config.providers.own.class": class,
			"config.providers.own.param.allowlist.pattern": ".*"}, func(string) bool { return false })
		if got["x"] != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v", reference, got["x"], err)
		}
	}
}
