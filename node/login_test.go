package node

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/testserver"
	"odradek/netio/loopback"
)

func TestNodesAuthenticateWithBearerTokens(t *testing.T) {
	suite.LongOnly(t)
	encode, key := base64.RawURLEncoding.EncodeToString, ed25519.NewKeyFromSeed(make([]byte, 32))
	token := encode([]byte(`{"alg":"EdDSA"}`)) + "." +
		encode([]byte(`{"sub":"kafka","iss":"idp","aud":"nodes","iat":1,"exp":9000000000}`))
	var up atomic.Bool
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if q.URL.Path == "/keys" {
			fmt.Fprintf(w, `{"keys":[{"kty":"OKP","crv":"Ed25519","x":%q}]}`,
				encode(key.Public().(ed25519.PublicKey)))
		} else if _, secret, _ := q.BasicAuth(); up.Load() && secret == "secret" {
			fmt.Fprintf(w, `{"access_token":"%s.%s"}`, token, encode(ed25519.Sign(key, []byte(token))))
		} else {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	t.Cleanup(provider.Close)
	joinAfterOutage(t, func() { up.Store(true) }, "sasl.enabled.mechanisms=OAUTHBEARER",
		`sasl.jaas.config=OAuthBearerLoginModule required clientId=node clientSecret=secret;`,
		"sasl.oauthbearer.token.endpoint.url="+provider.URL, "sasl.oauthbearer.expected.issuer=idp",
		"sasl.oauthbearer.jwks.endpoint.url="+provider.URL+"/keys",
		"sasl.oauthbearer.expected.audience=nodes")
}

func TestNodesAuthenticateWithKerberos(t *testing.T) {
	kdc := testserver.KDC(t)
	t.Setenv("KRB5_CONFIG", kdc.Config)
	keytab := suite.Must(kdc.NewKeytab("kafka/localhost"))
	kdc.Kill()
	joinAfterOutage(t, func() {
		if err := kdc.Restart(); err != nil {
			t.Error(err)
		}
	}, "sasl.kerberos.service.name=kafka", fmt.Sprintf(`sasl.jaas.config=Krb5LoginModule required`+
		` useKeyTab=true keyTab=%q principal="kafka/localhost";`, keytab))
}

// joinAfterOutage starts a node while the source of its credentials is down. A second node joins
// once restore has been called, and replicates a record. Only the principal kafka may replicate.
func joinAfterOutage(t *testing.T, restore func(), settings ...string) {
	newConfig := func() (c Config, internal string) {
		address := func() string {
			return "localhost" + suite.Must(loopback.FreeAddress())[len("127.0.0.1"):]
		}
		internal = address()
		return testConfig(t, append(settings, "inter.broker.listener.name=INTERNAL",
			"controller.listener.names=CONTROLLER",
			"listeners=PLAINTEXT://127.0.0.1:0,INTERNAL://"+internal+",CONTROLLER://"+address(),
			"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,INTERNAL:SASL_PLAINTEXT,"+
				"CONTROLLER:SASL_PLAINTEXT", "super.users=User:kafka;User:ANONYMOUS",
			"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")...), internal
	}
	c, seed := newConfig()
	first := start(t, c)
	c, _ = newConfig()
	var restoring sync.WaitGroup
	defer restoring.Wait()
	c.Join = []string{seed}
	c.Logger = onLog("cannot join the cluster yet", sync.OnceFunc(func() { restoring.Go(restore) }))
	start(t, c)
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(first.Addrs()[0])))
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	suite.Must(kadm.NewClient(client).CreateTopic(ctx, 1, 2,
		map[string]*string{"min.insync.replicas": new("2")}, "orders"))
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
		t.Error(err)
	}
}
