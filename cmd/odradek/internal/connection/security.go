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

// ClientVariables are no settings of a broker, although they begin like them.
var ClientVariables = []string{BootstrapVariable, commandConfigVariable, userVariable,
	passwordVariable}

// securityFlags say how a command encrypts its connections and logs in. Flags win over the
// properties file, and that over the environment.
type securityFlags struct {
	tls                           bool
	authority, certificate, key   string
	user, passwordFile, mechanism string
	propertiesFile                string
}

func (f *securityFlags) add(flags *pflag.FlagSet) {
	flags.BoolVar(&f.tls, "tls", false, "connect with TLS; the other --tls flags imply it")
	flags.StringVar(&f.authority, "tls-ca", "",
		"trust the authorities in this `FILE`, not the system's")
	flags.StringVar(&f.certificate, "tls-cert", "", "show the client certificate in this `FILE`")
	flags.StringVar(&f.key, "tls-key", "", "the certificate's key, if it has a `FILE` of its own")
	flags.StringVar(&f.user, "user", "", "log in under this `NAME` (default $"+userVariable+")")
	flags.StringVar(&f.passwordFile, "password-file", "",
		"log in with the password or token in this `FILE`\n(default $"+passwordVariable+", or a prompt)")
	flags.StringVar(&f.mechanism, "mechanism", "",
		"the SASL mechanism's `NAME`: SCRAM-SHA-256 (default),\nSCRAM-SHA-512, PLAIN or OAUTHBEARER")
	flags.StringVar(&f.propertiesFile, "command-config", "",
		"take security settings from a Kafka client's properties\n`FILE` (default $"+
			commandConfigVariable+")")
}

// Security is how connections are made. The zero value is plaintext without a login.
type Security struct {
	TLS  *certs.Profile
	SASL sasl.Mechanism
	// bootstrap is the brokers that the properties file names.
	bootstrap string
}

// Credentials are what a command logs in with. For OAUTHBEARER the password is the token.
type Credentials struct {
	Mechanism, User, Password string
	// delegated: user and password are the id and HMAC of a delegation token.
	delegated bool
}

// load reads the files that the flags name, and asks for a password if there is none.
func (f *securityFlags) load(ctx context.Context, c *console.Console) (*Security, error) {
	file, err := readClientProperties(cmp.Or(f.propertiesFile, c.Getenv(commandConfigVariable)))
	if err != nil {
		return nil, err
	}
	s := &Security{bootstrap: file.bootstrap}
	if f.tls || f.authority+f.certificate+f.key != "" || file.protocol.TLS() {
		if s.TLS, err = certs.Load(f.overrideTLS(file.tls)); err != nil {
			return nil, clierr.Wrap("set up TLS", err)
		}
	}
	who := file.credentials
	if f.user != "" && f.user != who.User {
		who = Credentials{Mechanism: who.Mechanism, User: f.user}
	}
	if !file.given || file.protocol.SASL() {
		who.User = cmp.Or(who.User, c.Getenv(userVariable))
	}
	if who.User+f.mechanism+f.passwordFile == "" && !file.protocol.SASL() {
		return s, nil
	}
	who.Mechanism = strings.ToUpper(cmp.Or(f.mechanism, who.Mechanism, "SCRAM-SHA-256"))
	if _, err := who.SASL(); err != nil { // before a prompt
		return nil, err
	}
	if who.Password, err = f.password(ctx, c, who); err != nil {
		return nil, err
	}
	s.SASL, err = who.SASL()
	return s, err
}

func (f *securityFlags) overrideTLS(t config.TLS) config.TLS {
	if f.authority != "" {
		t.Truststore, t.InlineTrust = f.authority, ""
	}
	if f.certificate != "" {
		t.Keystore, t.InlineChain, t.KeyFile, t.InlineKey = f.certificate, "", "", ""
	}
	if f.key != "" {
		t.KeyFile, t.InlineKey = f.key, ""
	}
	return t
}

func (f *securityFlags) password(ctx context.Context, c *console.Console, who Credentials) (string, error) {
	if f.passwordFile != "" {
		return textfile.ReadSecret(f.passwordFile)
	}
	if password := cmp.Or(who.Password, c.Getenv(passwordVariable)); password != "" {
		return password, nil
	}
	if !c.ErrTerminal || who.User == "" {
		return "", clierr.Usagef("the login needs a password or token: set $%s, or give --password-file",
			passwordVariable)
	}
	return console.PromptSecret(ctx, "Password of "+who.User+": ")
}

func (who Credentials) SASL() (mechanism sasl.Mechanism, err error) {
	salted := scram.Auth{User: who.User, Pass: who.Password, IsToken: who.delegated}
	switch who.Mechanism {
	case "OAUTHBEARER":
		return oauth.Auth{Token: who.Password}.AsMechanism(), nil
	case "PLAIN":
		mechanism = saslplain.Auth{User: who.User, Pass: who.Password}.AsMechanism()
	case "SCRAM-SHA-256":
		mechanism = salted.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		mechanism = salted.AsSha512Mechanism()
	default:
		return nil, clierr.Usagef("there is no mechanism %q here: write SCRAM-SHA-256, SCRAM-SHA-512, PLAIN "+
			"or OAUTHBEARER", who.Mechanism)
	}
	if who.User == "" {
		return nil, clierr.Usagef("a login with %s needs --user NAME", who.Mechanism)
	}
	return mechanism, nil
}
