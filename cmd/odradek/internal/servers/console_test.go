package servers

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/cmd/odradek/internal/console/web"
)

func TestInvalidFlags(t *testing.T) {
	const listen = "--console 127.0.0.1:0 --console-"
	taken := clitest.SilentListener(t).Addr().String()
	for args, want := range map[string]string{
		"--console localhost":             "expected HOST:PORT",
		listen + "registry-user a":        "require --console-registry-url",
		"--console " + taken:              "address already in use",
		"--console-read-only":             "requires --console HOST:PORT",
		listen + "https-key k.pem":        "requires --console-https-cert",
		listen + "https-cert none.pem":    "no such file",
		listen + "allow-host https://a":   "invalid name",
		listen + "connect-user alice":     "require --console-connect-url",
		listen + "connect-url a:b@c.test": "with --console-connect-user",
	} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		e := EmbedConsole(&cli.Console{Getenv: func(string) string { return "" }}, flags)
		if err := flags.Parse(strings.Fields(args)); err != nil {
			t.Fatal(err)
		}
		clitest.ExpectText(t, fmt.Sprint(e.Listen(t.Context())), want)
		e.Close()
	}
}

func TestBarePortAndWindowsPEM(t *testing.T) {
	path := filepath.Join(clitest.WriteCertificates(t), "node.pem")
	pem, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	pem = []byte("\ufeff" + strings.ReplaceAll(string(pem), "\n", "\r\n"))
	if err := os.WriteFile(path, pem, 0o600); err != nil {
		t.Fatal(err)
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	e := EmbedConsole(&cli.Console{Getenv: func(string) string { return "" }}, flags)
	if err := flags.Parse([]string{"--console", "0", "--console-https-cert", path}); err != nil {
		t.Fatal(err)
	}
	if err := e.Listen(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	clitest.ExpectText(t, e.URL(), "https://127.0.0.1:")
}

func TestInvalidProxyFlagsAreNamed(t *testing.T) {
	for flag, o := range map[string]*consoleOptions{
		"--console-public-url":    {publicURL: "ops.example/kafka"},
		"--console-trusted-proxy": {trustedProxies: []string{"10.0.0.0/8", "nginx"}},
	} {
		o.Prefix = "console-"
		if err := o.parseProxy(&o.config); err == nil || !strings.Contains(err.Error(), flag) {
			t.Errorf("%s: got %v", flag, err)
		}
	}
}

func TestRegistryFlags(t *testing.T) {
	for _, c := range []struct {
		arguments, variable, want string
		trusted                   bool
	}{
		{"", "", "", false},
		{"", "127.0.0.1:1", "127.0.0.1:1", true},
		{"--console-registry-url https://registry.test", "127.0.0.1:1", "https://registry.test", true},
		{"--console-registry-url http://registry.test", "", "http://registry.test", false},
	} {
		flags := pflag.NewFlagSet("serve", pflag.ContinueOnError)
		environment := map[string]string{cli.RegistryURLVariable: c.variable}
		getenv := func(name string) string { return environment[name] }
		e := EmbedConsole(&cli.Console{Getenv: getenv}, flags)
		if err := flags.Parse(strings.Fields("--console 0 " + c.arguments)); err != nil {
			t.Fatal(err)
		} else if err := e.Listen(t.Context()); err != nil {
			t.Fatal(err)
		}
		e.Close()
		got := cmp.Or(e.options.config.Registry, &web.RegistryConfig{})
		if got.URLs != c.want || got.Trusted != c.trusted {
			t.Errorf("%+v: got %q, trusted: %t", c, got.URLs, got.Trusted)
		}
	}
}
