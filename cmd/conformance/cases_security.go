package main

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

	"odradek/internal/base/loopback"
)

// secured is a broker that `odradek security try` has set up, with a listener for each protocol.
type secured struct {
	suite     *suite
	broker    *broker
	addresses map[string]string
	// right is whom the broker knows; wrong has the same name, from another `security try`.
	right, wrong identity
}

// identity is the user admin of a directory of `odradek security try`, with a bearer token.
type identity struct{ dir, password, token string }

// loginAttempt is a client's try to write securedLine to a topic and to read it again.
type loginAttempt struct {
	// mechanism is empty with the protocol SSL.
	address, protocol, mechanism, topic string
	// authority and certificate are PEM files; secret is a password or a bearer token.
	authority, certificate, secret string
	wrong                          bool

	read []byte
	err  error
}

// securedClient makes attempts in their order, and sets read or err of each.
type securedClient func(ctx context.Context, attempts []*loginAttempt) error

// securedLine is what each client writes: several TLS records.
var securedLine = []byte(strings.Repeat("secret ", 10_000) + "\n")

// How clients report the TLS alert unknown_ca, and the error SASL_AUTHENTICATION_FAILED.
var (
	certificateRefusal = regexp.MustCompile(`unknown certificate authority|unknown[ _]ca`)
	loginRefusal       = regexp.MustCompile(
		`(?i)rejected the credentials|SASL.?authentication.?(failed|error|exception)`)
	// A token is refused by a challenge (RFC 7628). franz-go ends the login there. kafkajs does not
	// look at it, and has its connection closed at its first request.
	tokenRefusal = regexp.MustCompile(
		`invalid_token|unexpected data in oauth response|KafkaJS\w+: Closed connection`)
)

// securityCases take clients through each protocol and mechanism. Our own commands are franz-go.
func (s *suite) securityCases() (all []testCase) {
	for _, name := range []string{
		"odradek", "kcat", "confluent-kafka", "sarama", "kafka-go", "kafkajs", "java",
	} {
		all = append(all, testCase{"security/" + name, func(ctx context.Context) error {
			client, err := s.securedClient(ctx, name)
			if err != nil {
				return err
			}
			b, err := s.newSecured(ctx)
			if err != nil {
				return err
			}
			if err := b.broker.start(ctx); err != nil {
				return err
			}
			defer b.broker.kill()
			return b.tryAll(ctx, client, name != "kcat") // which cannot be given a signed token
		}})
	}
	return append(all, testCase{"security/under-load", s.securityUnderLoad})
}

func (s *suite) securedClient(ctx context.Context, name string) (securedClient, error) {
	switch {
	case name == "odradek":
		return s.withSettingsFile(s.securedOwn), nil
	case name != "kcat":
		return s.loginProgram(ctx, name)
	case !onPath("kcat"):
		return nil, fmt.Errorf("%w: kcat is unavailable", errSkip)
	}
	return s.withSettingsFile(securedKcat), nil
}

// tryAll gives each way to log in a topic, and tries wrong credentials on it, then right ones.
func (b *secured) tryAll(ctx context.Context, client securedClient, withTokens bool) error {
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
		if a.wrong {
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
		if err := b.judge(ctx, a); err != nil {
			failures = append(failures, fmt.Errorf("%s %s: %w", a.protocol, a.mechanism, err))
		}
	}
	return errors.Join(failures...)
}

func (b *secured) attempts(protocol, mechanism string) (both []*loginAttempt) {
	topic := b.suite.topicName()
	for _, who := range []identity{b.wrong, b.right} {
		a := &loginAttempt{address: b.addresses[protocol], protocol: protocol, mechanism: mechanism,
			topic: topic, authority: b.right.dir + "/ca.pem", certificate: who.dir + "/client.pem",
			secret: who.password, wrong: who == b.wrong}
		if mechanism == "OAUTHBEARER" {
			a.secret = who.token
		}
		both = append(both, a)
	}
	return both
}

// judge wants wrong credentials refused as such, and only the line of the right ones in the topic.
func (b *secured) judge(ctx context.Context, a *loginAttempt) error {
	if a.wrong {
		refusal := loginRefusal
		if a.protocol == "SSL" {
			refusal = certificateRefusal
		} else if a.mechanism == "OAUTHBEARER" {
			refusal = tokenRefusal
		}
		if !refusal.MatchString(fmt.Sprint(a.err)) {
			return fmt.Errorf("with wrong credentials the error is %v, want %s", a.err, refusal)
		}
		return nil
	}
	if a.err != nil {
		return a.err
	}
	stored, err := b.admin(ctx, nil, "consume", a.topic)
	return cmp.Or(err, same(a.read, securedLine), same(stored, securedLine))
}

// admin runs our own command line as the super user.
func (b *secured) admin(ctx context.Context, stdin []byte, args ...string) ([]byte, error) {
	return command(ctx, stdin, b.suite.binary, append(args, "--bootstrap", b.addresses["SSL"],
		"--command-config", b.right.dir+"/client-cert.properties")...)
}

// withSettingsFile is a client that is run for each attempt, with a file of librdkafka's settings.
func (s *suite) withSettingsFile(
	run func(ctx context.Context, address, settings, topic string) ([]byte, error),
) securedClient {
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
			settings, err := s.file("librdkafka.properties", []byte(strings.Join(lines, "\n")+"\n"))
			if err != nil {
				return err
			}
			a.read, a.err = run(ctx, a.address, settings, a.topic)
		}
		return nil
	}
}

func (s *suite) securedOwn(ctx context.Context, address, settings, topic string) ([]byte, error) {
	run := func(verb string, in []byte) ([]byte, error) {
		return command(ctx, in, s.binary, verb, topic, "-b", address, "--command-config", settings)
	}
	if _, err := run("produce", securedLine); err != nil {
		return nil, err
	}
	return run("consume", nil)
}

func securedKcat(ctx context.Context, address, settings, topic string) ([]byte, error) {
	// With -q, kcat would not say why it was refused.
	args := []string{"-F", settings, "-b", address, "-t", topic, "-X", "log_level=0",
		"-X", "fetch.wait.max.ms=10"}
	if _, err := command(ctx, securedLine, "kcat", append(args, "-P")...); err != nil {
		return nil, err
	}
	return command(ctx, nil, "kcat", append(args, "-C", "-e")...)
}

// newSecured makes the files of a broker, and does not start it.
func (s *suite) newSecured(ctx context.Context) (b *secured, err error) {
	b = &secured{suite: s, addresses: map[string]string{}}
	for _, who := range []*identity{&b.right, &b.wrong} {
		if *who, err = s.newIdentity(ctx); err != nil {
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
	b.broker, err = newBroker([]string{s.binary, "serve", "--config", "{dir}/server.properties",
		"--listeners", listeners, "--advertised.listeners", listeners,
		"--group.initial.rebalance.delay.ms", "0", // kafkajs reads only in a group
		"--sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
		"--sasl.jaas.config", `PlainLoginModule required user_admin="` + b.right.password + `";`,
		"--sasl.oauthbearer.jwks.endpoint.url", "file://{dir}/jwks.json",
		"--sasl.oauthbearer.expected.issuer", "conformance",
		"--sasl.oauthbearer.expected.audience", "broker"}, b.right.dir)
	return b, err
}

func (s *suite) newIdentity(ctx context.Context) (who identity, err error) {
	if who.dir, err = os.MkdirTemp(s.dir, "security-"); err != nil {
		return who, err
	}
	if _, err := command(ctx, nil, s.binary, "security", "try", who.dir); err != nil {
		return who, err
	}
	password, err := os.ReadFile(who.dir + "/password")
	if err != nil {
		return who, err
	}
	who.password = string(password)
	who.token, err = signToken(who.dir + "/jwks.json")
	return who, err
}

// signToken makes a bearer token for admin with a new key, whose public half it writes to a file.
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
