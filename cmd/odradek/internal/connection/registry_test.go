package connection

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
)

// connectRegistry applies flags and NAME=VALUE variables. The properties are the profile "p", and
// the file that PATH stands for. It sends no request.
func connectRegistry(t *testing.T, properties, line string) (*Registry, error) {
	home := t.TempDir()
	path := filepath.Join(home, "odradek", "profiles", "p.properties")
	if err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o700),
		os.WriteFile(path, []byte(properties), 0o600)); err != nil {
		t.Fatal(err)
	}
	variables, args := map[string]string{"XDG_CONFIG_HOME": home}, []string{}
	for word := range strings.FieldsSeq(strings.ReplaceAll(line, "PATH", path)) {
		if name, value, _ := strings.Cut(word, "="); strings.HasPrefix(name, "ODRADEK_") {
			variables[name] = value
		} else {
			args = append(args, word)
		}
	}
	command := &cobra.Command{}
	k := Register(&cli.Console{Err: io.Discard,
		Getenv: func(name string) string { return variables[name] }}, command)
	flags := AddRegistryFlags(command.Flags(), "")
	if err := command.ParseFlags(args); err != nil {
		t.Fatal(err)
	}
	return flags.Connect(t.Context(), k)
}

const saslProperties = "bootstrap.servers=kafka.invalid:9092\nsecurity.protocol=SASL_PLAINTEXT\n" +
	"sasl.username=ann\nsasl.password=secret\n"

func TestRegistrySelection(t *testing.T) {
	const own = "bootstrap.servers=kafka.invalid:9092\nschema.registry.url=https://own.invalid\n" +
		"basic.auth.user.info=key:pass:word\n"
	for _, c := range []struct{ properties, line, want string }{
		{"", "", "http://127.0.0.1:8081 : inherits=false"},
		{"", "-b localhost,localhost:9093", "http://127.0.0.1:8081"},
		{"", "-b kafka.invalid", "no schema registry is set for the cluster at kafka.invalid:9092"},
		{"", "-b 127.0.0.1:19092", "no schema registry is set"},
		{saslProperties, "--command-config PATH", "no schema registry is set"},
		{saslProperties, "--profile p", "no schema registry is set"},
		{"", "--registry-url=", "is empty"},
		{"", "--registry-url http://a:b@r.invalid", "not in the URL"},
		{"", "ODRADEK_REGISTRY_URL=http://a:b@r.invalid", "http://r.invalid : inherits=false"},
		{"", "--registry-url r.invalid --registry-user bob", "requires a password"},
		{"", "--registry-url http://r.invalid --registry-tls-ca PATH", "require an https:// URL"},

		// Credentials stay with their own registry.
		{own, "--profile p", "https://own.invalid key:pass:word"},
		{own, "--command-config PATH", "https://own.invalid key:pass:word"},
		{own, "--command-config PATH ODRADEK_REGISTRY_URL=r.invalid", "http://r.invalid : "},
		{own, "ODRADEK_PROFILE=p --registry-url r.invalid", "http://r.invalid : "},
		{own, "ODRADEK_PROFILE=p ODRADEK_REGISTRY_URL=r.invalid", "is not the schema registry of"},
		{own, "--profile p --registry-url r.invalid", "has another schema registry"},
		{own, "--profile p --registry-user bob ODRADEK_REGISTRY_PASSWORD=x", "own.invalid bob:x"},

		// Those of the cluster need a named registry and a private connection.
		{saslProperties, "--command-config PATH -b localhost", "127.0.0.1:8081 : inherits=false"},
		{saslProperties, "--command-config PATH --registry-url localhost:1", "inherits=true"},
		{saslProperties, "--command-config PATH --registry-url https://r.invalid", "inherits=true"},
		{saslProperties, "--command-config PATH --registry-url localhost:1,r.invalid", "inherits=false"},
		{saslProperties, "--profile p --registry-url https://r.invalid", "inherits=false"},
		{saslProperties + "schema.registry.url=https://r.invalid", "--profile p", "inherits=true"},
	} {
		r, err := connectRegistry(t, c.properties, c.line)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%s %s:%s inherits=%v", r.Address, r.Config.User, r.Config.Password,
				r.Config.Transport.(*registryTransport).fallback != "")
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.line, got, c.want)
		}
	}
}

func TestClusterCredentialsAreSentOnlyOnDemand(t *testing.T) {
	for _, c := range []struct{ realm, property, want string }{
		{"", "", ":{}"},
		{"Other", "", ":{}"},
		{"Odradek schema registry", "", ":{}secret:{}"},
		{"Other", "basic.auth.credentials.source=SASL_INHERIT", ":{}secret:{}"},
	} {
		var received strings.Builder
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, password, ok := r.BasicAuth()
			body, _ := io.ReadAll(r.Body)
			fmt.Fprintf(&received, "%s:%s", password, body)
			if !ok && c.realm != "" {
				w.Header().Set("WWW-Authenticate", fmt.Sprintf("Basic realm=%q", c.realm))
				w.WriteHeader(http.StatusUnauthorized)
			}
		}))
		r, err := connectRegistry(t, saslProperties+c.property,
			"--command-config PATH --registry-url "+server.URL)
		if err != nil {
			t.Fatal(err)
		}
		_ = r.Do(t.Context(), http.MethodPost, "/subjects/a", nil, struct{}{}, nil) // can be denied
		if server.Close(); received.String() != c.want {
			t.Errorf("%+v: the registry received %q", c, &received)
		}
	}
}
