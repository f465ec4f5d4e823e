package clientconfig

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/core/metadata/config"
)

// ErrNoUser means that a mechanism other than OAUTHBEARER was given no user name.
var ErrNoUser = errors.New("SASL authentication requires a username in sasl.jaas.config")

// Properties holds the bootstrap and security settings of a Kafka client.
type Properties struct {
	Bootstrap   string
	Protocol    config.Protocol
	TLS         config.TLS
	Credentials Credentials
	Kerberos    Kerberos
}

// Credentials are SASL credentials. For OAUTHBEARER, Password is the token.
type Credentials struct {
	Mechanism, User, Password string
	// delegated is set if User and Password are the ID and HMAC of a delegation token.
	delegated bool
}

// Identity returns the user as which the credentials authenticate, or "" if a token determines it.
func (c Credentials) Identity() string {
	if c.delegated || c.Mechanism == "OAUTHBEARER" {
		return ""
	}
	return c.User
}

// Parse interprets the Java client's properties, and ignores unknown ones. The caller supplies the
// defaults of security.protocol and ssl.endpoint.identification.algorithm. readToken reads the
// file of an OAUTHBEARER token.
func Parse(
	values map[string]string, readToken func(path string) (string, error),
) (p Properties, err error) {
	var known bool
	if p.Protocol, known = config.ParseProtocol(values["security.protocol"]); !known {
		return p, errors.New("security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL")
	}
	p.Bootstrap = values["bootstrap.servers"]
	p.TLS = config.ReadTLS(func(name string) string { return values[name] })
	p.TLS.AnyHost = p.TLS.AnyHost || values[config.SSLEndpointIdentification] == "none"
	if p.Protocol.SASL() {
		err = p.readSASL(values, readToken)
	}
	return p, err
}

func (p *Properties) readSASL(
	values map[string]string, readToken func(path string) (string, error),
) error {
	creds := &p.Credentials
	*creds = Credentials{Mechanism: values["sasl.mechanism"], User: values["sasl.username"],
		Password: values["sasl.password"]}
	p.Kerberos = Kerberos{Keytab: values[KerberosKeytab], Principal: values[KerberosPrincipal],
		Service: values[KerberosService]}
	if text := values["sasl.jaas.config"]; text != "" {
		modules, err := config.ParseJAAS(text)
		if err == nil && len(modules) != 1 {
			err = errors.New("expected exactly one login module")
		}
		if err != nil {
			return fmt.Errorf("sasl.jaas.config: %w", err)
		}
		creds.User, creds.Password = modules[0].Option("username"), modules[0].Option("password")
		creds.delegated = strings.EqualFold(modules[0].Option("tokenauth"), "true")
		if modules[0].Class == krb5Module {
			p.Kerberos.Module = &modules[0]
			creds.Mechanism = cmp.Or(creds.Mechanism, config.MechanismGSSAPI)
		} else if strings.EqualFold(creds.Mechanism, config.MechanismGSSAPI) {
			return errors.New("sasl.jaas.config: GSSAPI requires a " + krb5Module)
		}
	}
	endpoint, err := url.Parse(values["sasl.oauthbearer.token.endpoint.url"])
	if err == nil && endpoint.Scheme == "file" && creds.Mechanism == "OAUTHBEARER" {
		creds.Password, err = readToken(endpoint.Path)
	}
	return err
}

// SASL returns the client mechanism for the credentials. It rejects GSSAPI, so that untrusted
// credentials cannot select this process's tickets; see Kerberos.Client.
func (creds Credentials) SASL() (mechanism sasl.Mechanism, err error) {
	salted := scram.Auth{User: creds.User, Pass: creds.Password, IsToken: creds.delegated}
	switch creds.Mechanism {
	case "OAUTHBEARER":
		return oauth.Auth{Token: creds.Password}.AsMechanism(), nil
	case "PLAIN":
		mechanism = plain.Auth{User: creds.User, Pass: creds.Password}.AsMechanism()
	case "SCRAM-SHA-256":
		mechanism = salted.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		mechanism = salted.AsSha512Mechanism()
	default:
		return nil, fmt.Errorf("unsupported SASL mechanism %q: use SCRAM-SHA-256, SCRAM-SHA-512, "+
			"PLAIN, OAUTHBEARER or GSSAPI", creds.Mechanism)
	}
	if creds.User == "" {
		return nil, ErrNoUser
	}
	return mechanism, nil
}
