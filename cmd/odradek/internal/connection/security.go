package connection

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/client/clientconfig"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/netio/certs"
	"odradek/netio/kerberos"
)

const mechanismDefault = "SCRAM-SHA-256"

// securityFlags configure TLS and SASL. Flags override the properties file, which overrides the
// environment.
type securityFlags struct {
	tls                           bool
	ca, certificate, key          string
	user, passwordFile, mechanism string
	keytab, service               string
	propertiesFile                string
}

func (f *securityFlags) add(flags *pflag.FlagSet) {
	flags.BoolVar(&f.tls, "tls", false, "connect with TLS; the other --tls flags imply it")
	flags.StringVar(&f.ca, "tls-ca", "",
		"CA certificate `FILE` to use instead of the system CAs")
	flags.StringVar(&f.certificate, "tls-cert", "", "client certificate `FILE` for mutual TLS")
	flags.StringVar(&f.key, "tls-key", "", "private key `FILE`, if not included in --tls-cert")
	flags.StringVar(&f.user, "user", "", "SASL user `NAME` (default $"+cli.UserVariable+")")
	flags.StringVar(&f.passwordFile, "password-file", "",
		"`FILE` that contains the SASL password or token\n"+
			"(default $"+cli.PasswordVariable+", or a prompt)")
	flags.StringVar(&f.mechanism, "mechanism", "",
		"SASL mechanism `NAME`: SCRAM-SHA-256 (default),\nSCRAM-SHA-512, PLAIN, OAUTHBEARER or GSSAPI")
	flags.StringVar(&f.keytab, "keytab", "",
		"Kerberos keytab `FILE` of --user; without it,\nGSSAPI uses the tickets from kinit")
	flags.StringVar(&f.service, "krb5-service", "",
		"Kerberos service `NAME` of the brokers (default kafka)")
	flags.StringVar(&f.propertiesFile, "command-config", "",
		"Kafka client properties `FILE` with security settings\n(default $"+
			cli.CommandConfigVariable+")")
}

// Security holds the TLS and SASL settings. The zero value is unauthenticated plaintext.
type Security struct {
	TLS  *certs.Profile
	SASL sasl.Mechanism
	// User is the SASL user name, or empty if it is unknown. Brokers map Kerberos principals to
	// user names.
	User string
	// bootstrap is bootstrap.servers from the properties file.
	bootstrap   string
	credentials clientconfig.Credentials
	// tickets is set for GSSAPI.
	tickets *kerberos.Client
}

// HasCertificate reports whether connections can present a client certificate.
func (s *Security) HasCertificate() bool {
	return s.TLS != nil && len(s.TLS.Client("").Certificates) > 0
}

// DropSASL discards the SASL credentials, and keeps the TLS settings.
func (s *Security) DropSASL() { *s = Security{TLS: s.TLS, bootstrap: s.bootstrap} }

func (f *securityFlags) wantsTLS() bool { return f.tls || f.ca+f.certificate+f.key != "" }

func (f *securityFlags) wantsSASL() bool {
	return f.user+f.mechanism+f.passwordFile+f.keytab+f.service != ""
}

// load applies the flags to a file's settings, reads the files that they name, and prompts for a
// missing password.
func (f *securityFlags) load(
	ctx context.Context, c *cli.Console, file clientconfig.Properties, defaultUser string,
) (s *Security, err error) {
	s = &Security{bootstrap: file.Bootstrap}
	if f.wantsTLS() || file.Protocol.TLS() {
		if s.TLS, err = certs.Load(f.overrideTLS(file.TLS)); err != nil {
			return nil, clierr.Wrap("set up TLS", err)
		}
	}
	creds := file.Credentials
	if f.user != "" && f.user != creds.User {
		creds = clientconfig.Credentials{Mechanism: creds.Mechanism, User: f.user}
	}
	creds.User = cmp.Or(creds.User, defaultUser)
	if creds.User == "" && !f.wantsSASL() && !file.Protocol.SASL() {
		return s, nil
	}
	creds.Mechanism = f.mechanismFor(c, file, creds.User)
	if creds.Mechanism == config.MechanismGSSAPI {
		if s.tickets, err = f.loadKerberos(c, file.Kerberos); err != nil {
			return nil, err
		}
		s.SASL = s.tickets.Mechanism()
		return s, nil
	} else if f.keytab+f.service != "" {
		return nil, cli.Usagef("--keytab and --krb5-service apply only to --mechanism GSSAPI")
	}
	if _, err := creds.SASL(); errors.Is(err, clientconfig.ErrNoUser) { // validate before prompting
		return nil, cli.Usagef("%s authentication requires --user NAME", creds.Mechanism)
	} else if err != nil {
		return nil, cli.Usagef("%v", err)
	}
	if creds.Password, err = f.password(ctx, c, creds); err != nil {
		return nil, err
	}
	s.User, s.credentials = creds.Identity(), creds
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
	ctx context.Context, c *cli.Console, creds clientconfig.Credentials,
) (string, error) {
	if f.passwordFile != "" {
		return cli.ReadSecret(f.passwordFile)
	}
	if password := cmp.Or(creds.Password, c.Getenv(cli.PasswordVariable)); password != "" {
		return password, nil
	}
	if !c.ErrTerminal || creds.User == "" {
		return "", cli.Usagef("authentication requires a password or token: set $%s or pass "+
			"--password-file",
			cli.PasswordVariable)
	}
	return cli.PromptSecret(ctx, "Password for "+creds.User+": ")
}
