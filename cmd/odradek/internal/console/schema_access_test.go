package console

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"testing"
	"time"

	"odradek/client/connectapi"
	"odradek/client/saslcheck"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/schema/registry"
	"odradek/schema/registry/api"
	"odradek/schema/registry/registrytest"
)

const registerForm = "subject=orders-value&schema=%22string%22"

// as signs in, with a password that equals the user name.
func (c *wholeConsole) as(user string) *wholeConsole {
	c.t.Helper()
	c.header.Del("Cookie")
	for _, cookie := range c.send("POST", "/sign-in", "user="+user+"&password="+user).expect(303).
		Result().Cookies() {
		c.header.Add("Cookie", cookie.Name+"="+cookie.Value)
	}
	return c
}

func TestRegistryIdentity(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.Start(t, nodetest.SecurityProtocol("SASL_PLAINTEXT"),
		nodetest.Setting("sasl.enabled.mechanisms", "PLAIN"),
		nodetest.Setting("super.users", "User:root"),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
		nodetest.Setting("sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule "+
			`required user_root="root" user_ann="ann";`))
	t.Run("own", func(t *testing.T) { testOwnRegistry(t, cluster.Addr(1)) })
	t.Run("other", func(t *testing.T) { testOtherRegistries(t, cluster.Addr(1)) })
	t.Run("workers", func(t *testing.T) { testWorkerIdentity(t, cluster.Addr(1)) })
}

func testWorkerIdentity(t *testing.T, broker string) {
	for realm, status := range map[string]int{"Odradek Connect worker": 303, "connect": 502} {
		worker := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if user, password, _ := r.BasicAuth(); user != "root" || password != "root" {
				w.Header().Set("WWW-Authenticate", `Basic realm="`+realm+`"`)
				w.WriteHeader(http.StatusUnauthorized)
			}
			io.WriteString(w, "null")
		}))
		t.Cleanup(worker.Close)
		c := startConsole(t, Config{Connect: &connectapi.Client{URL: worker.URL}}, broker).as("root")
		c.send("POST", "/connectors/db/restart", "").expect(status)
	}
}

func testOwnRegistry(t *testing.T, broker string) {
	authenticator := api.NewAuthenticator(api.AuthOptions{Topic: "_schemas",
		Logger: slog.New(slog.DiscardHandler),
		Now:    time.Now, Brokers: &saslcheck.Verifier{Seeds: []string{broker}, Timeout: time.Minute}})
	t.Cleanup(authenticator.Close)
	s := startRegistry(t,
		api.New(api.Options{Registry: registry.NewMemory(), Authenticator: authenticator}))
	c := startConsole(t, Config{Registry: s.config}, broker).as("root")
	c.send("POST", "/new/topic", "name=copy").expect(303)
	c.send("POST", "/new/acl", "preset=custom&principal=ann&operation=READ&resource=TOPIC&name=copy&"+
		"confirm=yes").expect(303)
	c.send("POST", "/new/schema", registerForm).expect(303)
	record := c.send("POST", "/topics/copy/produce", "value="+url.QueryEscape(`"hello"`)+
		"&value-encoding=schema&value-subject=orders-value").expect(303).Header().Get("Location")
	c.send("GET", record, "").expect(200, "Decoded with")

	c.as("ann")
	c.send("GET", record, "").expect(200, `user "ann" may not`).lacks("Decoded with")
	c.send("GET", "/schemas", "").expect(200, "No subjects are visible to you")
	c.send("GET", "/schemas/orders-value", "").expect(403, "ann")
	c.send("POST", "/new/schema", registerForm).expect(403, `"ann"`)
}

func testOtherRegistries(t *testing.T, broker string) {
	const ownRealm = `Basic realm="Odradek schema registry"`
	for _, one := range []struct {
		name, challenge, user string
		trusted               bool
		status                int
	}{
		{"open", "", "", true, 200},
		{"foreign", `Basic realm="SchemaRegistry"`, "", true, 403},
		{"with credentials", ownRealm, "console", true, 200},
		{"with wrong credentials", ownRealm, "other", true, 403},
		{"unencrypted", ownRealm, "", false, 403},
	} {
		var users sync.Map
		open := registrytest.Handler()
		s := startRegistry(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			user, _, _ := r.BasicAuth()
			if users.Store(user, true); one.challenge == "" || user == "console" {
				open.ServeHTTP(w, r)
				return
			}
			w.Header().Set("WWW-Authenticate", one.challenge)
			w.WriteHeader(http.StatusUnauthorized)
		}))
		s.config.User, s.config.Trusted = one.user, one.trusted
		c := startConsole(t, Config{Registry: s.config}, broker).as("ann")
		c.send("GET", "/schemas", "").expect(one.status)
		c.send("POST", "/new/schema", registerForm).expect(403, "Alter on the cluster")
		if one.status == 200 {
			c.as("root").send("POST", "/new/schema", registerForm).expect(303)
		}
		for user := range users.Range {
			if user != one.user {
				t.Errorf("%s: the registry received the credentials of %q", one.name, user)
			}
		}
	}
}
