package main

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/cmd/internal/cli"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
)

const bothListeners = "--listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0"

// TestWithAuthorizer runs golden scripts against a broker with an authorizer.
func TestWithAuthorizer(t *testing.T) {
	suite.LongOnly(t)
	script.Run(t, "testdata/authorizer/*.txt", shellFormat, func(t *testing.T, cs script.Commands) {
		b := startTestBroker(t, "--"+config.AuthorizerClass, config.StandardAuthorizer,
			"--"+config.SuperUsers, "User:ANONYMOUS")
		defer b.stop(t)
		b.runScript(t, cs)
	})
}

// authenticate connects to the SASL listener of a broker started with bothListeners.
func (b *testBroker) authenticate(t *testing.T, mechanism sasl.Mechanism) error {
	client, err := kgo.NewClient(kgo.SASL(mechanism),
		kgo.SeedBrokers(b.awaitLog(t, `listens on SASL_PLAINTEXT://(\S+)`)))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	return client.Ping(t.Context())
}

func TestInitialUsersAuthenticateUntilRemoved(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	for _, user := range []string{"ann", "ben"} {
		if _, output, status := runCommandAt("", false, "pw\r\n", "users", "add", user,
			"--password-stdin", "--data", dir); status != cli.ExitOK {
			t.Fatal(output)
		}
	}
	ann, ben := scram.Auth{User: "ann", Pass: "pw"}, scram.Auth{User: "ben", Pass: "pw"}
	b := startTestBrokerAt(t, dir, "127.0.0.1:0", bothListeners)
	if err := b.authenticate(t, ann.AsSha256Mechanism()); err != nil {
		t.Error(err)
	}
	b.mustRunLater(t, "users", "remove", "ann")
	b.stop(t)
	b = startTestBrokerAt(t, dir, "127.0.0.1:0", bothListeners)
	defer b.stop(t)
	err := b.authenticate(t, ann.AsSha256Mechanism())
	if !errors.Is(err, kerr.SaslAuthenticationFailed) {
		t.Errorf("a removed initial user must fail authentication after a restart, got %v", err)
	}
	if err := b.authenticate(t, ben.AsSha512Mechanism()); err != nil {
		t.Error(err)
	}
}

func TestSecretsAreNotDescribed(t *testing.T) {
	const jaas = "listener.name.sasl_plaintext.plain.sasl.jaas.config"
	b := startTestBroker(t, bothListeners, "--sasl.enabled.mechanisms=PLAIN",
		"--"+jaas, `PlainLoginModule required user_a="hush";`, "--"+config.TokenSecret, "hush")
	defer b.stop(t)
	output := b.mustRunLater(t, "configs", "describe", "broker", "1", "--json") + b.log.String()
	if !strings.Contains(output, jaas) || strings.Contains(output, "hush") {
		t.Error(output)
	}
}

func TestOAuthKeyRotation(t *testing.T) {
	suite.LongOnly(t)
	encode := base64.RawURLEncoding.EncodeToString
	key := func(id int32) []byte { return ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%32d", id)) }
	token := func(id int32) sasl.Mechanism {
		text := encode(fmt.Appendf(nil, `{"alg":"EdDSA","kid":"%d"}`, id)) + "." +
			encode([]byte(`{"sub":"ann","iss":"i","aud":"a","iat":1,"exp":9000000000}`))
		return oauth.Auth{Token: text + "." + encode(ed25519.Sign(key(id), []byte(text)))}.AsMechanism()
	}
	var current atomic.Int32
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		id := current.Load()
		fmt.Fprintf(w, `{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"%d","x":%q}]}`, id,
			encode(key(id)[32:]))
	}))
	defer issuer.Close()
	b := startTestBroker(t, bothListeners, "--sasl.enabled.mechanisms=OAUTHBEARER",
		"--"+config.OAuthKeysURL, issuer.URL, "--"+config.OAuthIssuer, "i",
		"--"+config.OAuthAudience, "a")
	defer b.stop(t)
	if err := b.authenticate(t, token(0)); err != nil {
		t.Fatal(err)
	}
	for current.Store(1); b.authenticate(t, token(1)) != nil; {
		t.Log("the new key is not known yet")
	}
	if b.authenticate(t, token(0)) == nil {
		t.Error("a token signed with a revoked key was accepted")
	}
}
