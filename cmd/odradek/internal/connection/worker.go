package connection

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"odradek/client/connectapi"
	"odradek/client/saslcheck"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/netio/certs"
)

// WorkerDefault is the default address of a Connect worker's REST API.
const WorkerDefault = "127.0.0.1:8083"

// WorkerFlags holds the flags that select a Connect worker and authenticate to it.
type WorkerFlags struct {
	URL, User, PasswordFile, CA string
	// Prefix precedes the flag names in error messages.
	Prefix string
	// Profile is read by Resolve.
	Profile ProfileFlag
	adopted profile
	// cluster, if set, has the credentials for a worker that asks for those of a Kafka user.
	cluster *Connector
}

// Target names the worker and its profile, for a prompt.
func (f *WorkerFlags) Target() string { return "the worker at " + f.adopted.label(f.URL) }

// Client configures transport and returns a client that uses it. Missing credentials come from the
// environment or a prompt.
func (f *WorkerFlags) Client(
	ctx context.Context, c *cli.Console, transport *http.Transport,
) (client connectapi.Client, err error) {
	scheme := "http://"
	if f.CA != "" {
		scheme = "https://"
	}
	if client.URL = f.URL; !strings.Contains(f.URL, "://") {
		client.URL = scheme + f.URL
	}
	u, err := url.Parse(client.URL)
	switch {
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		return client, cli.Usagef("invalid worker URL: expected one such as http://%s", WorkerDefault)
	case u.User != nil:
		return client, cli.Usagef(
			"pass credentials with --%[1]suser and --%[1]spassword-file, not in the URL", f.Prefix)
	case f.CA != "" && u.Scheme != "https":
		return client, cli.Usagef("--%stls-ca requires an https:// URL", f.Prefix)
	case f.CA != "":
		profile, err := certs.Load(config.TLS{Truststore: f.CA})
		if err != nil {
			return client, clierr.Wrap("set up TLS", err)
		}
		transport.TLSClientConfig = profile.Client(u.Hostname())
	}
	client.Transport = transport
	if k := f.cluster; k != nil {
		load := sync.OnceValues(func() (string, error) { return k.loadAuthorization(ctx) })
		client.Transport = &saslcheck.Transport{Next: transport,
			Authorization: func(*http.Request) (string, error) { return load() }}
	}
	if client.User = f.User; f.adopted.Name == "" {
		client.User = cmp.Or(f.User, c.Getenv(cli.ConnectUserVariable))
	}
	client.Password = c.Getenv(cli.ConnectPasswordVariable)
	if f.PasswordFile != "" {
		client.Password, err = cli.ReadSecret(f.PasswordFile)
	} else if client.User != "" && client.Password == "" && c.ErrTerminal {
		client.Password, err = cli.PromptSecret(ctx, "Password for "+client.User+": ")
	}
	return client, err
}

// loadAuthorization is like authorization, for a command that need not have read its settings.
func (k *Connector) loadAuthorization(ctx context.Context) (string, error) {
	if k.Security == nil {
		if _, _, err := k.settings(); err != nil {
			return "", err
		}
	}
	return k.authorization(ctx)
}
