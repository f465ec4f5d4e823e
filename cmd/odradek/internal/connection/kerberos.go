package connection

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/client/clientconfig"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/netio/kerberos"
)

// renewDelay is how long a command runs before it starts to renew its tickets in the background.
// Until then, it reports a failed login itself.
const renewDelay = 30 * time.Second

func kerberosEnvironment(c *cli.Console) clientconfig.Environment {
	return clientconfig.Environment{Getenv: c.Getenv, Open: os.Open}
}

// mechanismFor returns the SASL mechanism that the flags and a file's settings select. user is the
// user from any source.
func (f *securityFlags) mechanismFor(
	c *cli.Console, file clientconfig.Properties, user string,
) string {
	mechanism := cmp.Or(f.mechanism, file.Credentials.Mechanism)
	if f.mechanism == "" && f.keytab+f.service != "" ||
		mechanism+user+f.passwordFile == "" && file.Kerberos.Configured(kerberosEnvironment(c)) {
		return config.MechanismGSSAPI
	}
	return strings.ToUpper(cmp.Or(mechanism, mechanismDefault))
}

// loadKerberos applies the flags to a file's Kerberos settings.
func (f *securityFlags) loadKerberos(
	c *cli.Console, settings clientconfig.Kerberos,
) (*kerberos.Client, error) {
	settings.Principal = cmp.Or(f.user, settings.Principal)
	settings.Keytab = cmp.Or(f.keytab, settings.Keytab)
	switch {
	case f.passwordFile != "":
		return nil, cli.Usagef("GSSAPI takes no password: run kinit, or pass --keytab FILE")
	case f.keytab != "" && settings.Principal == "" && settings.Module == nil:
		return nil, cli.Usagef("--keytab requires --user PRINCIPAL")
	}
	login, err := settings.Login(kerberosEnvironment(c))
	if err != nil {
		return nil, clierr.Wrap("set up Kerberos", err)
	}
	login.ServiceName = cmp.Or(f.service, login.ServiceName)
	return kerberos.NewClient(login)
}

// checkKerberosPaths rejects a login module whose files depend on the working directory, which a
// profile must not.
func checkKerberosPaths(settings clientconfig.Kerberos) error {
	if settings.Module == nil || settings.Keytab != "" {
		return nil
	}
	for _, option := range []string{"keyTab", "ticketCache"} {
		path := settings.Module.Option(option)
		if path != "" && !filepath.IsAbs(path) && !strings.Contains(path, ":/") {
			return cli.Usagef("a profile requires an absolute path for %s in sasl.jaas.config", option)
		}
	}
	return nil
}

// renewTickets keeps the tickets of a long-running command valid until ctx ends.
func (k *Connector) renewTickets(ctx context.Context) {
	select {
	case <-ctx.Done():
		return
	case <-time.After(renewDelay):
	}
	k.Security.tickets.Renew(ctx, func(err error) {
		if k.logger != nil && k.logger.Load() != nil {
			k.logger.Load().Warn("cannot renew the Kerberos tickets", "error", err)
		} else {
			fmt.Fprintf(k.Console.Err, "odradek: %v\n", err)
		}
	})
}

// LogTo sends the warnings of background work to a logger instead of stderr.
func (k *Connector) LogTo(logger *slog.Logger) { k.logger.Store(logger) }

// awaitKDC obtains the ticket for a broker ahead of the connection, and fails only if no KDC
// responds. The broker would otherwise be blamed for the timeout.
func (k *Connector) awaitKDC(ctx context.Context, address string) error {
	if k.Security.tickets == nil {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, k.Timeout)
	defer cancel()
	_, _, err := k.Security.SASL.Authenticate(limited, address)
	if ctx.Err() != nil {
		return cli.ErrInterrupted
	} else if errors.Is(err, kerberos.ErrUnreachable) {
		return err
	}
	return nil
}

// javaOptionsOnly hides all environment variables but those with Java options.
func javaOptionsOnly(getenv func(string) string) func(string) string {
	return func(name string) string {
		if !slices.Contains(clientconfig.JavaOptionVariables, name) {
			return ""
		}
		return getenv(name)
	}
}
