package api

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"odradek/client/saslcheck"
	"odradek/node/nodetest"
	"odradek/schema/registry"
)

// secured is a registry in memory whose clients a real node verifies. Each user's password is "pw".
type secured struct {
	client
	admin *kadm.Client
	// seconds is the registry's clock, and dials counts its connections, which fail while down is set.
	seconds, dials atomic.Int64
	down           atomic.Bool
}

func startSecured(t testing.TB, now func() time.Time) *secured {
	node := nodetest.Start(t, nodetest.SecurityProtocol("SASL_PLAINTEXT"),
		nodetest.Setting("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"),
		nodetest.Setting("connection.failed.authentication.delay.ms", "0"),
		nodetest.Setting("listener.name.sasl_plaintext.plain.sasl.jaas.config",
			`PlainLoginModule required user_root="pw" user_ann="pw" user_ben="pw";`),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		nodetest.Setting("super.users", "User:root;User:ANONYMOUS"), nodetest.Setting("shards", "1"))
	root, err := kgo.NewClient(kgo.SeedBrokers(node.Addrs()...),
		kgo.SASL(plain.Auth{User: "root", Pass: "pw"}.AsMechanism()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(root.Close)
	s := &secured{admin: kadm.NewClient(root)}
	if now == nil {
		now = func() time.Time { return time.Unix(s.seconds.Load(), 0) }
	}
	a := NewAuthenticator(AuthOptions{Topic: "_schemas", Now: now,
		Logger:  slog.New(slog.DiscardHandler),
		Brokers: &saslcheck.Verifier{Seeds: node.Addrs(), Timeout: time.Minute, Dial: s.dial}})
	t.Cleanup(a.Close)
	s.client = client{t, New(Options{Registry: registry.NewMemory(), Authenticator: a}), http.Header{}}
	return s
}

func (s *secured) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if s.dials.Add(1); s.down.Load() {
		return nil, errors.New("the broker is down")
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func (s *secured) as(credentials string) client {
	return s.with("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(credentials)))
}

func (s *secured) expireCache() {
	s.seconds.Add(int64(saslcheck.CredentialLifetime / time.Second))
}

// acl creates an ACL on a topic, or on a prefix if the name ends in a hyphen.
func (s *secured) acl(allow bool, user string, operation kadm.ACLOperation, topic string) {
	b := kadm.NewACLs().Topics(topic).Operations(operation).ResourcePatternType(kadm.ACLPatternLiteral)
	if strings.HasSuffix(topic, "-") {
		b.ResourcePatternType(kadm.ACLPatternPrefixed)
	}
	if allow {
		b.Allow("User:" + user)
	} else {
		b.Deny("User:" + user)
	}
	if results, err := s.admin.CreateACLs(s.t.Context(), b); err != nil || results[0].Err != nil {
		s.t.Fatal(results, err)
	}
	s.expireCache()
}

func (s *secured) setPassword(user, password string) {
	results, err := s.admin.AlterUserSCRAMs(s.t.Context(), nil, []kadm.UpsertSCRAM{
		{User: user, Mechanism: kadm.ScramSha512, Iterations: 4096, Password: password}})
	if err != nil || results.Error() != nil {
		s.t.Fatal(results, err)
	}
}

func TestAuthentication(t *testing.T) {
	t.Parallel()
	s := startSecured(t, nil)
	if w := s.send("GET /subjects"); w.Code != 401 || !strings.Contains(
		w.Header().Get("WWW-Authenticate"), `realm="Odradek`) || s.dials.Load() != 0 {
		t.Errorf("without credentials: %d %v", w.Code, w.Header())
	}
	s.run(`GET /readyz => 200 {}`)
	s.with("Authorization", "Bearer x").run(`GET / => 401 ~accepts only`)
	s.as("ann:").run(`GET / => 401 ~40101`)
	s.setPassword("eve", "old") // for the second mechanism only
	eve := s.as("eve:old").with("Host", "any.example")
	eve.run(`GET / => 200 {}`)

	s.expireCache()
	before := s.dials.Load()
	var requests sync.WaitGroup
	for range 20 {
		requests.Go(func() { eve.run(`GET / => 200 {}`) })
	}
	if requests.Wait(); s.dials.Load() != before+1 {
		t.Errorf("20 requests opened %d connections", s.dials.Load()-before)
	}

	s.down.Store(true)
	s.expireCache()
	eve.run(`GET /schemas/ids/1 => 503 ~50301`)
	for i := range 10 { // outages are not throttled
		s.as(fmt.Sprint("eve:", i)).run(`GET / => 503 ~50301`)
	}
	s.down.Store(false)
	s.setPassword("eve", "new")
	for range 10 { // nor is a client that repeats its outdated password
		s.expireCache()
		eve.run(`GET / => 401 ~password is incorrect`)
	}
	s.as("eve:new").run(`GET / => 200 {}`)

	for i := range 5 {
		s.as(fmt.Sprint("eve:", i)).run(`GET / => 401 ~40101`)
	}
	s.as("eve:guess").run(`GET / => 429 ~retry in`)
	s.expireCache()
	s.as("eve:new").run(`GET / => 200 {}`)
	s.as("ann:pw").run(`GET / => 200 {}`)
}

func TestACLsOfTopicsDecide(t *testing.T) {
	t.Parallel()
	s := startSecured(t, nil)
	ann, ben := s.as("ann:pw"), s.as("ben:pw")
	s.acl(true, "ann", kadm.OpAll, "shop-")
	s.acl(false, "ann", kadm.OpAll, "shop-hr")
	s.acl(true, "ben", kadm.OpRead, "*")
	s.acl(false, "ben", kadm.OpRead, "shop-hr")
	s.as("root:pw").run(`
		POST /subjects/shop-hr-value/versions @string => 200 {"id":1}
		POST /subjects/a%2Fb-value/versions @json => 200 {"id":2}
		POST /subjects/:.hr:shop-hr-key/versions @int => 200 {"id":1}`)
	ann.run(`
		POST /subjects/shop-new-key/versions @int => 200 {"id":3}
		PUT /config/shop-new-key {"compatibility":"NONE"} => 200 ~NONE
		PUT /mode/shop-x-key {"mode":"IMPORT"} => 403 ~ALTER_CONFIGS on topic _schemas
		PUT /config {"compatibility":"NONE"} => 403 ~40301
		PUT /contexts/.hr/mode {"mode":"READONLY"} => 403 ~40301
		GET /config => 200 ~BACKWARD
		GET /config/shop-hr-value => 403 ~READ or WRITE on topic shop-hr
		GET /subjects/missing-value/versions => 403 ~40301
		GET /subjects/a%2Fb-value/versions => 403 ~DESCRIBE on topic _schemas
		GET /subjects?limit=1 => 200 ["shop-new-key"]
		GET /schemas => 200 [{"subject":"shop-new-key","version":1,"id":3,"schema":"\"int\""}]
		GET /contexts => 200 ["."]
		PUT /config/shop-y-key {"alias":"shop-hr-value"} => 200 ~alias
		GET /subjects/shop-y-key/versions/1 => 403 ~40301`)
	ben.run(`
		GET /subjects => 200 ["a/b-value","shop-new-key"]
		POST /compatibility/subjects/shop-new-key/versions @int => 200 ~true
		POST /subjects/shop-new-key/versions @long => 403 ~requires WRITE on topic shop-new
		POST /subjects/record.Name/versions @long => 403 ~requires WRITE on topic _schemas
		DELETE /subjects/shop-new-key/versions/1 => 403 ~requires DELETE
		DELETE /config/shop-new-key => 403 ~ALTER_CONFIGS`)
	s.acl(false, "ann", kadm.OpDelete, "shop-new")
	ann.run(`DELETE /subjects/shop-new-key => 403 ~requires DELETE`)
}

func TestNoRouteLeaksASchema(t *testing.T) {
	t.Parallel()
	s := startSecured(t, nil)
	root, ann := s.as("root:pw").withNewFields(), s.as("ann:pw").withNewFields()
	s.acl(true, "ann", kadm.OpAll, "pay")
	_, guid, _ := strings.Cut(
		root.send("POST /subjects/secret-value/versions @secret").Body.String(), `"guid":"`)
	guid = guid[:36]
	root.run(`POST /subjects/pay-value/versions @referrer => 200 ~"id":2`)
	ann.run(strings.ReplaceAll(`
		GET /schemas/ids/1?subject=pay-value => 403 ~40301
		GET /schemas/ids/1/schema => 403 ~40301
		GET /schemas/ids/1/versions => 403 ~40301
		GET /schemas/guids/GUID => 403 ~40301
		GET /schemas/guids/GUID/ids => 403 ~40301
		GET /schemas/ids/2/schema => 200 {"type":"array","items":"S"}
		GET /schemas/ids/2?format=resolved => 403 ~40301
		POST /subjects/pay-key/versions @referrer => 403 ~40301
		POST /subjects/pay-key/versions @indirect => 403 ~40301
		POST /subjects/pay-value/versions @guess => 409 ~withheld
		POST /compatibility/subjects/pay-value/versions?verbose=true @guess => 200 ~withheld`,
		"GUID", guid))
	root.run(`
		POST /subjects/pay-value/versions @guess => 409 ~pin
		POST /subjects/:.z:pay-key/versions @secret => 200 ~"id":1
		POST /subjects/a-key/versions @int => 200 ~"id":3
		POST /subjects/pay-key/versions @int => 200 ~"id":3`)
	ann.run(`
		GET /schemas/ids/1 => 403 ~40301
		GET /schemas/guids/` + guid + ` => 200 ~"subject":":.z:pay-key"
		GET /schemas/ids/3 => 200 ~"subject":"pay-key"
		GET /schemas/ids/3/subjects => 200 ["pay-key"]`)
	s.acl(true, "ben", kadm.OpAll, "secret")
	s.as("ben:pw").run(`
		GET /subjects/secret-value/versions/1/referencedby => 200 []
		DELETE /subjects/secret-value => 422 ~delete the versions that refer to it`)
}
