package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	saslplain "github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	"golang.org/x/term"

	"odradek/core/metadata/config"
	"odradek/netio/certs"
)

// Environment variables of the commands that connect to a broker.
const (
	commandConfigVariable = "ODRADEK_COMMAND_CONFIG"
	userVariable          = "ODRADEK_USER"
	passwordVariable      = "ODRADEK_PASSWORD"
)

// clientVariables are no settings of a broker, although they begin like them.
var clientVariables = []string{bootstrapVariable, commandConfigVariable, userVariable,
	passwordVariable}

// secretBytesMax bounds a file with a password or a token.
const secretBytesMax = 512 << 10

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

// security is how connections are made. The zero value is plaintext without a login.
type security struct {
	tls   *certs.Profile
	login sasl.Mechanism
	// bootstrap is the brokers that the properties file names.
	bootstrap string
}

// credentials are what a command logs in with. For OAUTHBEARER the password is the token.
type credentials struct {
	mechanism, user, password string
	// delegated: user and password are the id and HMAC of a delegation token.
	delegated bool
}

// load reads the files that the flags name, and asks for a password if there is none.
func (f *securityFlags) load(ctx context.Context, c *console) (*security, error) {
	file, err := readClientProperties(cmp.Or(f.propertiesFile, c.getenv(commandConfigVariable)))
	if err != nil {
		return nil, err
	}
	s := &security{bootstrap: file.bootstrap}
	if f.tls || f.authority+f.certificate+f.key != "" || file.protocol.TLS() {
		if s.tls, err = certs.Load(f.overrideTLS(file.tls)); err != nil {
			return nil, fail("set up TLS", err)
		}
	}
	who := file.credentials
	if f.user != "" && f.user != who.user {
		who = credentials{mechanism: who.mechanism, user: f.user}
	}
	if !file.given || file.protocol.SASL() {
		who.user = cmp.Or(who.user, c.getenv(userVariable))
	}
	if who.user+f.mechanism+f.passwordFile == "" && !file.protocol.SASL() {
		return s, nil
	}
	who.mechanism = strings.ToUpper(cmp.Or(f.mechanism, who.mechanism, "SCRAM-SHA-256"))
	if _, err := who.login(); err != nil { // before a prompt
		return nil, err
	}
	if who.password, err = f.password(ctx, c, who); err != nil {
		return nil, err
	}
	s.login, err = who.login()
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

func (f *securityFlags) password(ctx context.Context, c *console, who credentials) (string, error) {
	if f.passwordFile != "" {
		return readSecretFile(f.passwordFile)
	}
	if password := cmp.Or(who.password, c.getenv(passwordVariable)); password != "" {
		return password, nil
	}
	if !c.errTerminal || who.user == "" {
		return "", usagef("the login needs a password or token: set $%s, or give --password-file",
			passwordVariable)
	}
	return promptSecret(ctx, "Password of "+who.user+": ")
}

func (who credentials) login() (mechanism sasl.Mechanism, err error) {
	salted := scram.Auth{User: who.user, Pass: who.password, IsToken: who.delegated}
	switch who.mechanism {
	case "OAUTHBEARER":
		return oauth.Auth{Token: who.password}.AsMechanism(), nil
	case "PLAIN":
		mechanism = saslplain.Auth{User: who.user, Pass: who.password}.AsMechanism()
	case "SCRAM-SHA-256":
		mechanism = salted.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		mechanism = salted.AsSha512Mechanism()
	default:
		return nil, usagef("there is no mechanism %q here: write SCRAM-SHA-256, SCRAM-SHA-512, PLAIN "+
			"or OAUTHBEARER", who.mechanism)
	}
	if who.user == "" {
		return nil, usagef("a login with %s needs --user NAME", who.mechanism)
	}
	return mechanism, nil
}

// readSecretFile reads a password or token, without the end of its line.
func readSecretFile(path string) (string, error) {
	text, _, err := readTextFile(nil, path, secretBytesMax)
	return strings.TrimRight(text, "\r\n"), err
}

// promptSecret reads a line without echo from the terminal; standard input may carry records.
func promptSecret(ctx context.Context, prompt string) (string, error) {
	terminal, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return "", fail("ask for the password", err)
	}
	defer terminal.Close()
	fd := int(terminal.Fd())
	before, err := term.GetState(fd)
	if err != nil {
		return "", fail("ask for the password", err)
	}
	fmt.Fprint(terminal, prompt)
	defer fmt.Fprintln(terminal)
	var secret []byte
	typed := make(chan error, 1)
	go func() { // ends with the line, or with the process
		line, err := term.ReadPassword(fd)
		secret = line
		typed <- err
	}()
	select {
	case err := <-typed:
		return string(secret), fail("ask for the password", err)
	case <-ctx.Done():
		_ = term.Restore(fd, before) // there is nothing else to try
		return "", errInterrupted
	}
}
