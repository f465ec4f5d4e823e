package connection

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	saslplain "github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/textfile"
	"odradek/core/metadata/config"
	"odradek/netio/certs"
)

// Environment variables of the commands that connect to a broker.
const (
	commandConfigVariable = "ODRADEK_COMMAND_CONFIG"
	userVariable          = "ODRADEK_USER"
	passwordVariable      = "ODRADEK_PASSWORD"
)

// ClientVariables lists the ODRADEK_ environment variables that are not broker configs.
var ClientVariables = []string{BootstrapVariable, commandConfigVariable, userVariable,
	passwordVariable}

// securityFlags configure TLS and SASL. Flags override the properties file, which overrides the
// environment.
type securityFlags struct {
	tls                           bool
	ca, certificate, key          string
	user, passwordFile, mechanism string
	propertiesFile                string
}

func (f *securityFlags) add(flags *pflag.FlagSet) {
	flags.BoolVar(&f.tls, "tls", false, "connect with TLS; the other --tls flags imply it")
	flags.StringVar(&f.ca, "tls-ca", "",
		"CA certificate `FILE` to use instead of the system CAs")
	flags.StringVar(&f.certificate, "tls-cert", "", "client certificate `FILE` for mutual TLS")
	flags.StringVar(&f.key, "tls-key", "", "private key `FILE`, if not included in --tls-cert")
	flags.StringVar(&f.user, "user", "", "SASL user `NAME` (default $"+userVariable+")")
	flags.StringVar(&f.passwordFile, "password-file", "",
		"`FILE` that contains the SASL password or token\n(default $"+passwordVariable+", or a prompt)")
	flags.StringVar(&f.mechanism, "mechanism", "",
		"SASL mechanism `NAME`: SCRAM-SHA-256 (default),\nSCRAM-SHA-512, PLAIN or OAUTHBEARER")
	flags.StringVar(&f.propertiesFile, "command-config", "",
		"Kafka client properties `FILE` with security settings\n(default $"+
			commandConfigVariable+")")
}

// Security holds the TLS and SASL settings. The zero value is unauthenticated plaintext.
type Security struct {
	TLS  *certs.Profile
	SASL sasl.Mechanism
	// bootstrap is bootstrap.servers from the properties file.
	bootstrap string
}

// Credentials are SASL credentials. For OAUTHBEARER, Password is the token.
type Credentials struct {
	Mechanism, User, Password string
	// delegated is set if User and Password are the ID and HMAC of a delegation token.
	delegated bool
}

// load reads the files that the flags name, and prompts for a missing password.
func (f *securityFlags) load(ctx context.Context, c *console.Console) (*Security, error) {
	file, err := readClientProperties(cmp.Or(f.propertiesFile, c.Getenv(commandConfigVariable)))
	if err != nil {
		return nil, err
	}
	s := &Security{bootstrap: file.bootstrap}
	if f.tls || f.ca+f.certificate+f.key != "" || file.protocol.TLS() {
		if s.TLS, err = certs.Load(f.overrideTLS(file.tls)); err != nil {
			return nil, clierr.Wrap("set up TLS", err)
		}
	}
	creds := file.credentials
	if f.user != "" && f.user != creds.User {
		creds = Credentials{Mechanism: creds.Mechanism, User: f.user}
	}
	if !file.given || file.protocol.SASL() {
		creds.User = cmp.Or(creds.User, c.Getenv(userVariable))
	}
	if creds.User+f.mechanism+f.passwordFile == "" && !file.protocol.SASL() {
		return s, nil
	}
	creds.Mechanism = strings.ToUpper(cmp.Or(f.mechanism, creds.Mechanism, "SCRAM-SHA-256"))
	if _, err := creds.SASL(); err != nil { // validate before prompting
		return nil, err
	}
	if creds.Password, err = f.password(ctx, c, creds); err != nil {
		return nil, err
	}
	s.SASL, err = creds.SASL()
	return s, err
}

func (f *securityFlags) overrideTLS(t config.TLS) config.TLS {
	if f.ca != "" {
		t.Truststore, t.InlineTrust = f.ca, ""
	}
	if f.certificate != "" {
		t.Keystore, t.InlineChain, t.KeyFile, t.InlineKey = f.certificate, "", "", ""
	}
	if f.key != "" {
		t.KeyFile, t.InlineKey = f.key, ""
	}
	return t
}

func (f *securityFlags) password(
	ctx context.Context, c *console.Console, creds Credentials,
) (string, error) {
	if f.passwordFile != "" {
		return textfile.ReadSecret(f.passwordFile)
	}
	if password := cmp.Or(creds.Password, c.Getenv(passwordVariable)); password != "" {
		return password, nil
	}
	if !c.ErrTerminal || creds.User == "" {
		return "", clierr.Usagef("authentication requires a password or token: set $%s or pass "+
			"--password-file",
			passwordVariable)
	}
	return console.PromptSecret(ctx, "Password for "+creds.User+": ")
}

// SASL returns the client mechanism for the credentials, or a usage error.
func (creds Credentials) SASL() (mechanism sasl.Mechanism, err error) {
	salted := scram.Auth{User: creds.User, Pass: creds.Password, IsToken: creds.delegated}
	switch creds.Mechanism {
	case "OAUTHBEARER":
		return oauth.Auth{Token: creds.Password}.AsMechanism(), nil
	case "PLAIN":
		mechanism = saslplain.Auth{User: creds.User, Pass: creds.Password}.AsMechanism()
	case "SCRAM-SHA-256":
		mechanism = salted.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		mechanism = salted.AsSha512Mechanism()
	default:
		return nil, clierr.Usagef("unsupported SASL mechanism %q: use SCRAM-SHA-256, SCRAM-SHA-512, "+
			"PLAIN or OAUTHBEARER", creds.Mechanism)
	}
	if creds.User == "" {
		return nil, clierr.Usagef("%s authentication requires --user NAME", creds.Mechanism)
	}
	return mechanism, nil
}
