package main

import (
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sr"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
	serversasl "odradek/core/sasl"
	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
)

const registryAnnounced = `Schema registry: (\S+)`

// registerAt registers a schema in the subject a-value with franz-go's client, and describes the
// result.
func registerAt(t *testing.T, url string, options ...sr.ClientOpt) string {
	t.Helper()
	client, err := sr.NewClient(append(options, sr.URLs(url), sr.HTTPClient(registryHTTP(t, "")))...)
	if err != nil {
		t.Fatal(err)
	}
	return registerWith(t, client)
}

func registerWith(t *testing.T, client *sr.Client) string {
	v, err := client.CreateSchema(t.Context(), "a-value", sr.Schema{Schema: `{"type": "int"}`})
	return fmt.Sprintf("ID %d, schema %s, error %v", v.ID, v.Schema.Schema, err)
}

const registered = `ID 1, schema "int", error <nil>`

// registryHTTP returns a client that trusts the CA in a file, if that is not empty.
func registryHTTP(t *testing.T, caFile string) *http.Client {
	roots := x509.NewCertPool()
	if pem, err := os.ReadFile(caFile); err == nil {
		roots.AppendCertsFromPEM(pem)
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	t.Cleanup(client.CloseIdleConnections)
	return client
}

func getFromRegistry(t *testing.T, url string) string {
	t.Helper()
	response, err := registryHTTP(t, "").Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return fmt.Sprint(response.StatusCode, " ", string(body))
}

func TestRegistryStartsBeforeItsClusterAndSharesItsTopic(t *testing.T) {
	suite.LongOnly(t)
	address := loopback.MustFreeAddress(t)
	alone := startCommand(t, "registry", "--listen", "0", "-b", address)
	url := alone.awaitLog(t, registryAnnounced)
	clitest.ExpectText(t, getFromRegistry(t, url+"/healthz"), "200")
	clitest.ExpectText(t, getFromRegistry(t, url+"/readyz"), "503", "not ready")
	b := startTestBrokerAt(t, filepath.Join(t.TempDir(), "data"), address, "--registry", "0")
	defer b.stop(t)
	// The ID depends on how much later the second instance has started.
	clitest.ExpectText(t, registerAt(t, b.awaitLog(t, registryAnnounced)), `"int", error <nil>`)
	clitest.ExpectText(t, getFromRegistry(t, url+"/subjects/a-value/versions/1/schema"), `200 "int"`)
	clitest.ExpectText(t, getFromRegistry(t, url+"/readyz"), "200")
	if alone.cancel(); <-alone.status != cli.ExitOK {
		t.Error(alone.log.String())
	}
}

func TestRegistryOnASecuredNodeNeedsNoSetup(t *testing.T) {
	suite.LongOnly(t)
	dir := t.TempDir()
	runProgramAt("", false, "", "odradek", "security", "try", dir)
	password, err := os.ReadFile(dir + "/password")
	if err != nil {
		t.Fatal(err)
	}
	b := startTestBrokerAt(t, dir+"/data", "127.0.0.1:0,SASL_SSL://127.0.0.1:0,SSL://127.0.0.1:0",
		"--config", dir+"/server.properties", "--advertised.listeners", "",
		"--registry", "0", "--registry-https-cert", dir+"/server.pem")
	defer b.stop(t)
	for user, want := range map[string]string{"admin": registered, "node": "password is incorrect"} {
		client, err := sr.NewClient(sr.URLs(b.awaitLog(t, registryAnnounced)),
			sr.HTTPClient(registryHTTP(t, dir+"/ca.pem")), sr.BasicAuth(user, string(password)))
		if err != nil {
			t.Fatal(err)
		}
		clitest.ExpectText(t, registerWith(t, client), want)
	}
}

func TestRegistryInAClusterHasTheInterBrokerIdentity(t *testing.T) {
	suite.LongOnly(t)
	b := startCommand(t, "serve", "--log.dirs", t.TempDir(), "--shards", "1", "--registry", "0",
		"--listeners", "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://"+loopback.MustFreeAddress(t),
		"--listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
		"--controller.listener.names", "CONTROLLER",
		"--inter.broker.listener.name", "SASL_PLAINTEXT", "--sasl.enabled.mechanisms", "PLAIN",
		"--sasl.jaas.config", `PlainLoginModule required username="n" password="pw" user_n="pw" `+
			`user_ann="pw";`,
		"--"+config.AuthorizerClass, config.StandardAuthorizer, "--"+config.SuperUsers, "User:n")
	defer b.stop(t)
	url := b.awaitLog(t, registryAnnounced)
	clitest.ExpectText(t, registerAt(t, url), "requires authentication")
	clitest.ExpectText(t, registerAt(t, url, sr.BasicAuth("ann", "pw")), "requires WRITE on topic a")
	clitest.ExpectText(t, registerAt(t, url, sr.BasicAuth("n", "pw")), registered)
}

func TestRegistryAcceptsBearerTokens(t *testing.T) {
	suite.LongOnly(t)
	encode, key := base64.RawURLEncoding.EncodeToString, ed25519.NewKeyFromSeed(make([]byte, 32))
	token := encode([]byte(`{"alg":"EdDSA","kid":"1"}`)) + "." +
		encode([]byte(`{"sub":"ann","iss":"i","aud":"a","iat":1,"exp":9000000000}`))
	token += "." + encode(ed25519.Sign(key, []byte(token)))
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"1","x":%q}]}`, encode(key[32:]))
	}))
	defer issuer.Close()
	b := startTestBroker(t, bothListeners, "--sasl.enabled.mechanisms=OAUTHBEARER", "--registry", "0",
		"--"+config.OAuthKeysURL, issuer.URL, "--"+config.OAuthIssuer, "i",
		"--"+config.OAuthAudience, "a")
	defer b.stop(t)
	url := b.awaitLog(t, registryAnnounced)
	clitest.ExpectText(t, registerAt(t, url, sr.BearerToken(token)), registered)
	clitest.ExpectText(t, registerAt(t, url, sr.BearerToken(token+"x")), "token is invalid")
}

// localMechanism is PLAIN under the name that an embedded registry uses.
type localMechanism struct{ sasl.Mechanism }

func (localMechanism) Name() string { return serversasl.MechanismLocal }

func TestOnlyTheEmbeddedRegistryAuthenticatesAsTheNode(t *testing.T) {
	suite.LongOnly(t)
	guess := localMechanism{plain.Auth{User: serversasl.LocalUser, Pass: "guess"}.AsMechanism()}
	for flag, want := range map[string]string{
		"--registry=0": "SASL_AUTHENTICATION_FAILED", "--registry=": "UNSUPPORTED_SASL_MECHANISM",
	} {
		b := startTestBroker(t, bothListeners, flag)
		clitest.ExpectText(t, fmt.Sprint(b.authenticate(t, guess)), want)
		b.stop(t)
	}
}

func TestRegistryFailsToStart(t *testing.T) {
	const serve = "serve --log.dirs DIR --listeners PLAINTEXT://127.0.0.1:0 "
	alone := "registry -b " + loopback.MustFreeAddress(t) + " --listen "
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("pw"), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		alone + ":0": "pass --allow-unauthenticated",
		alone + ":0 --user ann --password-file " + password: "pass --https-cert FILE",
		alone + "localhost":                     "expected HOST:PORT, such as 127.0.0.1:8081",
		alone + "0 --compatibility some":        "--compatibility",
		alone + "0 --topic _schemas_ids":        "holds the IDs of the default registry",
		alone + "0 --min-id 3000000000":         "is out of range",
		alone + "0 --topic a,b":                 "--topic: invalid name",
		alone + "0 --previous-group=":           "name a group that does not exist",
		serve + "--registry-topic t":            "requires --registry HOST:PORT",
		serve + "--registry :0":                 "pass --registry-allow-unauthenticated",
		"cluster start --dir DIR --registry :0": "pass --registry-allow-unauthenticated",
		serve + "--registry 0 --super.users User:ANONYMOUS --" + config.AuthorizerClass + " " +
			config.StandardAuthorizer: "add a SASL listener",
	} {
		b := startCommand(t, strings.Fields(strings.ReplaceAll(line, "DIR", t.TempDir()))...)
		if <-b.status == cli.ExitOK {
			t.Errorf("%s succeeded", line)
		}
		clitest.ExpectText(t, b.log.String(), want)
	}
}
