package cases

import (
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
	"odradek/netio/loopback"
)

// securedBroker is a broker configured by `odradek security try`, with a listener for each security
// protocol.
type securedBroker struct {
	suite     *suite.Suite
	broker    *server.Broker
	addresses map[string]string
	// valid holds credentials that the broker accepts. invalid has the same user name, but its
	// credentials come from another run of `security try`.
	valid, invalid credentials
}

// credentials are those of the user admin from one `odradek security try` directory, and a bearer
// token.
type credentials struct{ dir, password, token string }

// loginAttempt is one try by a client to write securedLine to a topic and read it back.
type loginAttempt struct {
	// mechanism is empty if protocol is SSL.
	address, protocol, mechanism, topic string
	// authority and certificate are PEM files; secret is a password or a bearer token.
	authority, certificate, secret string
	invalid                        bool

	read []byte
	err  error
}

// securedClient runs the attempts in order, and stores each result in the attempt's read or err
// field.
type securedClient func(ctx context.Context, attempts []*loginAttempt) error

// securedLine is the value that each client writes. It spans several TLS records.
var securedLine = []byte(strings.Repeat("secret ", 10_000) + "\n")

// These patterns match the errors with which clients report the TLS alert unknown_ca and
// SASL_AUTHENTICATION_FAILED.
var (
	certificateError = regexp.MustCompile(`unknown certificate authority|unknown[ _]ca`)
	saslError        = regexp.MustCompile(
		`(?i)rejected the credentials|SASL.?authentication.?(failed|error|exception)`)
	// tokenError matches the errors for an invalid bearer token. The broker reports such a token in a
	// SASL challenge (RFC 7628). franz-go aborts the authentication at that point. kafkajs ignores the
	// challenge, and is disconnected on its first request.
	tokenError = regexp.MustCompile(
		`invalid_token|unexpected data in oauth response|KafkaJS\w+: Closed connection`)
)

// securityCases each start their own broker.
//
// They test franz-go (through the odradek CLI, which uses it), kcat, confluent-kafka, sarama,
// kafka-go, kafkajs and the Java clients (which need javac) with every security protocol and SASL
// mechanism, except kcat with OAUTHBEARER. Invalid credentials must cause an authentication error
// and write nothing.
func securityCases() (all []suite.Case) {
	for _, name := range []string{
		"odradek", "kcat", "confluent-kafka", "sarama", "kafka-go", "kafkajs", "java",
	} {
		all = append(all, suite.Case{Name: "security/" + name, NeedsKafka: name == "java",
			Run: func(ctx context.Context, s *suite.Suite) error {
				client, err := findSecuredClient(ctx, s, name)
				if err != nil {
					return err
				}
				b, err := newSecuredBroker(ctx, s)
				if err != nil {
					return err
				}
				if err := b.broker.Start(ctx); err != nil {
					return err
				}
				defer b.broker.Kill()
				// kcat skips OAUTHBEARER: it cannot use a signed token
				return b.tryAll(ctx, client, name != "kcat")
			}})
	}
	return append(all, suite.Case{Name: "security/under-load", Run: securityUnderLoad})
}

func findSecuredClient(ctx context.Context, s *suite.Suite, name string) (securedClient, error) {
	switch {
	case name == "odradek":
		return withConfigFile(s, cliRoundTrip), nil
	case name != "kcat":
		return loginClient(ctx, s, name)
	case !tools.Exists("kcat"):
		return nil, fmt.Errorf("%w: kcat is unavailable", suite.ErrSkip)
	}
	return withConfigFile(s, kcatRoundTrip), nil
}

// tryAll creates a topic for each protocol and mechanism, and accesses it first with invalid and
// then with valid credentials.
func (b *securedBroker) tryAll(ctx context.Context, client securedClient, withTokens bool) error {
	mechanisms := []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}
	if withTokens {
		mechanisms = append(mechanisms, "OAUTHBEARER")
	}
	attempts := b.attempts("SSL", "")
	for _, mechanism := range mechanisms {
		attempts = append(attempts, b.attempts("SASL_PLAINTEXT", mechanism)...)
		attempts = append(attempts, b.attempts("SASL_SSL", mechanism)...)
	}
	for _, a := range attempts {
		if a.invalid {
			if _, err := b.admin(ctx, nil, "topics", "create", a.topic); err != nil {
				return err
			}
		}
	}
	if err := client(ctx, attempts); err != nil {
		return err
	}
	var failures []error
	for _, a := range attempts {
		if err := b.check(ctx, a); err != nil {
			failures = append(failures, fmt.Errorf("%s %s: %w", a.protocol, a.mechanism, err))
		}
	}
	return errors.Join(failures...)
}

func (b *securedBroker) attempts(protocol, mechanism string) (both []*loginAttempt) {
	topic := b.suite.TopicName()
	for _, user := range []credentials{b.invalid, b.valid} {
		a := &loginAttempt{address: b.addresses[protocol], protocol: protocol, mechanism: mechanism,
			topic: topic, authority: b.valid.dir + "/ca.pem", certificate: user.dir + "/client.pem",
			secret: user.password, invalid: user == b.invalid}
		if mechanism == "OAUTHBEARER" {
			a.secret = user.token
		}
		both = append(both, a)
	}
	return both
}

// check verifies that invalid credentials caused the expected authentication error, and that the
// topic holds only the line written with valid credentials.
func (b *securedBroker) check(ctx context.Context, a *loginAttempt) error {
	if a.invalid {
		wantError := saslError
		if a.protocol == "SSL" {
			wantError = certificateError
		} else if a.mechanism == "OAUTHBEARER" {
			wantError = tokenError
		}
		if !wantError.MatchString(fmt.Sprint(a.err)) {
			return fmt.Errorf("with wrong credentials the error is %v, want %s", a.err, wantError)
		}
		return nil
	}
	if a.err != nil {
		return a.err
	}
	stored, err := b.admin(ctx, nil, "consume", a.topic)
	return cmp.Or(err, suite.Equal(a.read, securedLine), suite.Equal(stored, securedLine))
}

// admin runs an odradek command as the super user.
func (b *securedBroker) admin(ctx context.Context, stdin []byte, args ...string) ([]byte, error) {
	return tools.Output(ctx, stdin, b.suite.Binary, append(args, "--bootstrap", b.addresses["SSL"],
		"--command-config", b.valid.dir+"/client-cert.properties")...)
}

// roundTripFunc writes securedLine to a topic and returns what it reads back.
type roundTripFunc func(ctx context.Context, s *suite.Suite, address, settings, topic string) (
	[]byte, error)

// withConfigFile returns a client that calls run for each attempt, with a librdkafka config file.
func withConfigFile(s *suite.Suite, run roundTripFunc) securedClient {
	return func(ctx context.Context, attempts []*loginAttempt) error {
		for _, a := range attempts {
			lines := []string{"security.protocol=" + a.protocol, "ssl.ca.location=" + a.authority}
			if a.protocol == "SSL" {
				lines = append(lines, "ssl.certificate.location="+a.certificate,
					"ssl.key.location="+a.certificate)
			} else {
				lines = append(lines, "sasl.mechanism="+a.mechanism, "sasl.username=admin",
					"sasl.password="+a.secret)
			}
			settings, err := s.WriteFile("librdkafka.properties", []byte(strings.Join(lines, "\n")+"\n"))
			if err != nil {
				return err
			}
			a.read, a.err = run(ctx, s, a.address, settings, a.topic)
		}
		return nil
	}
}

func cliRoundTrip(
	ctx context.Context, s *suite.Suite, address, settings, topic string,
) ([]byte, error) {
	run := func(verb string, in []byte) ([]byte, error) {
		return tools.Output(ctx, in, s.Binary, verb, topic, "-b", address, "--command-config", settings)
	}
	if _, err := run("produce", securedLine); err != nil {
		return nil, err
	}
	return run("consume", nil)
}

func kcatRoundTrip(
	ctx context.Context, _ *suite.Suite, address, settings, topic string,
) ([]byte, error) {
	// Do not use -q, which would hide the authentication error.
	args := []string{"-F", settings, "-b", address, "-t", topic, "-X", "log_level=0",
		"-X", "fetch.wait.max.ms=10"}
	if _, err := tools.Output(ctx, securedLine, "kcat", append(args, "-P")...); err != nil {
		return nil, err
	}
	return tools.Output(ctx, nil, "kcat", append(args, "-C", "-e")...)
}

// newSecuredBroker creates a broker's files, but does not start it.
func newSecuredBroker(ctx context.Context, s *suite.Suite) (b *securedBroker, err error) {
	b = &securedBroker{suite: s, addresses: map[string]string{}}
	for _, user := range []*credentials{&b.valid, &b.invalid} {
		if *user, err = newCredentials(ctx, s); err != nil {
			return nil, err
		}
	}
	listeners := "PLAINTEXT://{address}"
	for _, protocol := range []string{"SSL", "SASL_PLAINTEXT", "SASL_SSL"} {
		if b.addresses[protocol], err = loopback.FreeAddress(); err != nil {
			return nil, err
		}
		listeners += "," + protocol + "://" + b.addresses[protocol]
	}
	b.broker, err = server.New([]string{s.Binary, "serve", "--config", "{dir}/server.properties",
		"--listeners", listeners, "--advertised.listeners", listeners,
		"--group.initial.rebalance.delay.ms", "0", // kafkajs can only consume in a group
		"--sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
		"--sasl.jaas.config", `PlainLoginModule required user_admin="` + b.valid.password + `";`,
		"--sasl.oauthbearer.jwks.endpoint.url", "file://{dir}/jwks.json",
		"--sasl.oauthbearer.expected.issuer", "conformance",
		"--sasl.oauthbearer.expected.audience", "broker"}, b.valid.dir)
	return b, err
}

func newCredentials(ctx context.Context, s *suite.Suite) (user credentials, err error) {
	if user.dir, err = os.MkdirTemp(s.Dir, "security-"); err != nil {
		return user, err
	}
	if _, err := tools.Output(ctx, nil, s.Binary, "security", "try", user.dir); err != nil {
		return user, err
	}
	password, err := os.ReadFile(user.dir + "/password")
	if err != nil {
		return user, err
	}
	user.password = string(password)
	user.token, err = signToken(user.dir + "/jwks.json")
	return user, err
}

// signToken returns a bearer token for admin. It signs with a new key, and writes the public key to
// keysFile.
func signToken(keysFile string) (string, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return "", err
	}
	encode := base64.RawURLEncoding.EncodeToString
	signed := encode([]byte(`{"alg":"RS256","kid":"1"}`)) + "." + encode(fmt.Appendf(nil,
		`{"sub":"admin","iss":"conformance","aud":"broker","iat":%d,"exp":%d}`, time.Now().Unix(),
		time.Now().Add(time.Hour).Unix()))
	digest := sha256.Sum256([]byte(signed))
	signature, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
	if err != nil {
		return "", err
	}
	keys := fmt.Appendf(nil, `{"keys":[{"kty":"RSA","kid":"1","e":"AQAB","n":%q}]}`,
		encode(key.N.Bytes()))
	return signed + "." + encode(signature), os.WriteFile(keysFile, keys, 0o600)
}
