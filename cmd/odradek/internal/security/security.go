package security

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/core/metadata/config"
	"odradek/netio/certs"
)

const (
	// certificateValidity is the lifetime of the generated certificates.
	certificateValidity = 365 * 24 * time.Hour
	trialUser           = "admin"
)

// Command returns `odradek security`.
func Command(c *cli.Console) *cobra.Command {
	return cli.Group(&cobra.Command{
		Use:     "security",
		Short:   "Set up a broker with TLS, authentication and ACLs",
		Example: cli.Examples("odradek security try demo"),
	}, tryCommand(c))
}

// trial describes the setup that `security try` generates.
type trial struct {
	dir   string
	hosts []string
	port  int
}

func tryCommand(c *cli.Console) *cobra.Command {
	var t trial
	command := &cobra.Command{
		Use:   "try DIR [flags]",
		Short: "Generate certificates, an initial user and configuration for a secured broker",
		Long: `Generate a secured setup in a new directory: a certificate authority, certificates valid
for one year, the super user admin with a random password, and broker and client configuration. The
command prints how to start the broker and connect from Java, librdkafka, Python and Go.

Clients authenticate with SASL/SCRAM on --port, or with mutual TLS on the next port.`,
		Example: cli.Examples(
			"odradek security try demo",
			"odradek serve --config demo/server.properties",
			"odradek security try demo --host broker.example.com   # for clients on other machines",
		),
		Args: cli.Args(1, 1, "a new directory"),
		RunE: func(_ *cobra.Command, args []string) (err error) {
			if t.dir, err = filepath.Abs(args[0]); err != nil {
				return err
			}
			if err := t.check(); err != nil {
				return err
			}
			if err := t.write(c.Now()); err != nil {
				return err
			}
			_, err = fmt.Fprint(c.Out, t.fill(trialInstructions))
			return err
		},
	}
	command.Flags().StringSliceVar(&t.hosts, "host", nil,
		"listen on all addresses, for clients that connect to these `NAMES`\n(default: localhost only)")
	command.Flags().IntVar(&t.port, "port", 9093, "SASL_SSL `PORT`; mutual TLS uses the next port")
	return command
}

func (t *trial) check() error {
	if t.port < 1 || t.port >= math.MaxUint16 {
		return cli.Usagef("--port must be between 1 and %d", math.MaxUint16-1)
	}
	for _, host := range t.hosts {
		if net.ParseIP(host) == nil && !regexp.MustCompile(`^[\w.-]+$`).MatchString(host) {
			return cli.Usagef("--host %q is neither a host name nor an IP address", host)
		}
	}
	if strings.ContainsAny(t.dir, ",\\\"'\n") {
		return cli.Usagef("path %q must not contain a comma, quote, backslash or newline", t.dir)
	}
	if entries, _ := os.ReadDir(t.dir); len(entries) > 0 { // t.write reports an unusable directory
		return &cli.Error{Message: t.dir + " is not empty",
			Hint: "specify a new directory; existing keys are never overwritten"}
	}
	return nil
}

func (t *trial) write(now time.Time) error {
	authority, err := certs.NewAuthority("Odradek trial authority", now.Add(certificateValidity))
	if err != nil {
		return err
	}
	server, serverErr := authority.Issue("broker", append(t.hosts, "localhost", "127.0.0.1")...)
	client, clientErr := authority.Issue(trialUser)
	if err := cmp.Or(serverErr, clientErr, os.MkdirAll(t.dir, 0o700)); err != nil {
		return cli.FileError(err)
	}
	password := rand.Text()
	for name, text := range map[string]string{
		"ca.pem":                 authority.Certificate,
		"ca.key":                 authority.Key,
		"server.pem":             server.Key + server.Certificate,
		"client.pem":             client.Key + client.Certificate,
		"password":               password,
		"server.properties":      t.fill(trialServer),
		"client.properties":      t.fill(trialJava, "{password}", password),
		"client-cert.properties": t.fill(trialJavaCertificate),
		"librdkafka.properties":  t.fill(trialLibrdkafka, "{password}", password),
	} {
		if err := os.WriteFile(filepath.Join(t.dir, name), []byte(text), 0o600); err != nil {
			return cli.FileError(err)
		}
	}
	return addFirstUser(filepath.Join(t.dir, "data"), trialUser, password)
}

// fill expands the {placeholders} in text. more holds additional placeholder-value pairs.
func (t *trial) fill(text string, more ...string) string {
	host, bind, inShell := "localhost", "127.0.0.1", t.dir
	if len(t.hosts) > 0 {
		host, bind = t.hosts[0], ""
	}
	if !regexp.MustCompile(`^[\w./-]+$`).MatchString(t.dir) {
		inShell = "'" + t.dir + "'"
	}
	port := uint16(t.port)
	return strings.NewReplacer(append(more, "{dir}", t.dir, "{sh}", inShell, "{user}", trialUser,
		"{login}", config.JoinHostPort(host, port), "{mutual}", config.JoinHostPort(host, port+1),
		"{bind-login}", config.JoinHostPort(bind, port),
		"{bind-mutual}", config.JoinHostPort(bind, port+1))...).Replace(text)
}
