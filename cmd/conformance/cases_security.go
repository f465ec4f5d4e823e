package main

import (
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

// securedClient writes a line to a topic and reads the topic, with a file of librdkafka's settings.
type securedClient func(ctx context.Context, address, settings, topic string) ([]byte, error)

// securedLine is what each client writes: several TLS records.
var securedLine = []byte(strings.Repeat("secret ", 10_000) + "\n")

// securityCases take clients through each protocol and mechanism. Our own commands are franz-go.
func (s *suite) securityCases() (all []testCase) {
	clients := map[string]securedClient{"odradek": s.securedOwn, "kcat": securedKcat}
	for _, c := range s.clients {
		if client := clients[c.name()]; client != nil {
			all = append(all, testCase{"security/" + c.name(), func(ctx context.Context) error {
				b, err := s.startSecured(ctx)
				if err != nil {
					return err
				}
				defer b.broker.kill()
				return b.tryAll(ctx, client, c.name() != "kcat") // which cannot be given a signed token
			}})
		}
	}
	return all
}

func (b *secured) tryAll(ctx context.Context, client securedClient, withTokens bool) error {
	mechanisms := []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}
	if withTokens {
		mechanisms = append(mechanisms, "OAUTHBEARER")
	}
	err := b.try(ctx, client, "SSL", "PLAIN")
	for _, mechanism := range mechanisms {
		err = errors.Join(err, b.try(ctx, client, "SASL_PLAINTEXT", mechanism),
			b.try(ctx, client, "SASL_SSL", mechanism))
	}
	return err
}

// try writes to a topic with wrong credentials, then with right ones: only one line may be there.
func (b *secured) try(ctx context.Context, client securedClient, protocol, mechanism string) error {
	topic := b.suite.topicName()
	as := func(who identity) ([]byte, error) {
		if mechanism == "OAUTHBEARER" {
			who.password = who.token
		}
		settings, err := b.suite.file("librdkafka.properties", []byte(strings.Join([]string{
			"security.protocol=" + protocol, "ssl.ca.location=" + b.right.dir + "/ca.pem",
			"ssl.certificate.location=" + who.dir + "/client.pem",
			"ssl.key.location=" + who.dir + "/client.pem", "sasl.mechanism=" + mechanism,
			"sasl.username=admin", "sasl.password=" + who.password, ""}, "\n")))
		if err != nil {
			return nil, err
		}
		return client(ctx, b.addresses[protocol], settings, topic)
	}
	if _, err := command(ctx, nil, b.suite.binary, "topics", "create", topic, "--bootstrap",
		b.addresses["SSL"], "--command-config", b.right.dir+"/client-cert.properties"); err != nil {
		return err
	}
	refusal := regexp.MustCompile(
		`refused the login|unknown certificate|All broker conn|Authentication|alert`)
	if _, err := as(b.wrong); !refusal.MatchString(fmt.Sprint(err)) {
		return fmt.Errorf("%s %s with wrong credentials: %v", protocol, mechanism, err)
	}
	got, err := as(b.right)
	if err == nil {
		err = same(got, securedLine)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", protocol, mechanism, err)
	}
	return nil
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
	args := []string{"-F", settings, "-b", address, "-t", topic, "-q", "-X", "log_level=0",
		"-X", "fetch.wait.max.ms=10"}
	if _, err := command(ctx, securedLine, "kcat", append(args, "-P")...); err != nil {
		return nil, err
	}
	return command(ctx, nil, "kcat", append(args, "-C", "-e")...)
}

func (s *suite) startSecured(ctx context.Context) (b *secured, err error) {
	b = &secured{suite: s, addresses: map[string]string{}}
	for _, who := range []*identity{&b.right, &b.wrong} {
		if *who, err = s.newIdentity(ctx); err != nil {
			return nil, err
		}
	}
	listeners := "PLAINTEXT://{address}"
	for _, protocol := range []string{"SSL", "SASL_PLAINTEXT", "SASL_SSL"} {
		if b.addresses[protocol], err = freeAddress(); err != nil {
			return nil, err
		}
		listeners += "," + protocol + "://" + b.addresses[protocol]
	}
	b.broker, err = newBroker([]string{s.binary, "serve", "--config", "{dir}/server.properties",
		"--listeners", listeners, "--advertised.listeners", listeners,
		"--sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
		"--sasl.jaas.config", `PlainLoginModule required user_admin="` + b.right.password + `";`,
		"--sasl.oauthbearer.jwks.endpoint.url", "file://{dir}/jwks.json",
		"--sasl.oauthbearer.expected.issuer", "conformance",
		"--sasl.oauthbearer.expected.audience", "broker"}, b.right.dir)
	if err != nil {
		return nil, err
	}
	return b, b.broker.start(ctx)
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
