package console

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestUserPages(t *testing.T) {
	v := visit(t, nodetest.Start(t).Addrs())
	const name, secret = "../<b>%2F", "correct-horse"
	page := web.Path("users", name)
	submit := func(target, repeat string) response {
		r := v.post(target, "name", name, "password", secret, "repeat", repeat)
		if strings.Contains(fmt.Sprint(r.Header(), r.Body), secret) {
			t.Errorf("the response of %s contains the password", target)
		}
		return r
	}
	v.await("/users", "No SCRAM users")
	v.get("/acls").expect(http.StatusOK, "no authorizer")
	v.get("/new/acl").expect(http.StatusOK, "no authorizer")
	submit(page+"/password", secret).expect(http.StatusNotFound, "does not exist")
	submit("/new/user", secret+"x").expect(http.StatusBadRequest, "do not match")
	submit("/new/user", secret).expect(http.StatusSeeOther)
	v.await(page, name, "SCRAM-SHA-512 8,192 iterations", "no authorizer", "No quotas")
	submit("/new/user", secret).expect(http.StatusConflict, "already exists")
	submit(page+"/password", secret).expect(http.StatusSeeOther)
	v.post(page+"/delete").expect(http.StatusOK, "Delete user "+name)
	v.session.User = name
	v.post(page+"/delete", "confirm", "yes").expect(http.StatusConflict, "your own user")
	v.session.User = ""
	v.post(page+"/delete", "confirm", "yes").expect(http.StatusSeeOther)
	v.await("/users", "No SCRAM users")
}

func TestACLPages(t *testing.T) {
	cluster := nodetest.Start(t, nodetest.SecurityProtocol("SASL_PLAINTEXT"),
		nodetest.Setting(config.AuthorizerClass, config.StandardAuthorizer),
		nodetest.Setting(config.SuperUsers, "User:ANONYMOUS;User:root"),
		nodetest.Setting("sasl.enabled.mechanisms", "PLAIN"),
		nodetest.Setting("sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule "+
			`required user_root="p" user_bob="p";`))
	as := func(user string) *visitor {
		v := visit(t, cluster.Addrs(), kgo.SASL(plain.Auth{User: user, Pass: "p"}.AsMechanism()))
		v.session.User = user
		return v
	}
	root, bob := as("root"), as("bob")
	for _, target := range []string{"/users", "/users/bob", "/acls", "/quotas"} {
		bob.get(target).expect(http.StatusForbidden, "Ask an administrator")
	}
	root.post("/new/acl", "principal", "eve", "topic", "a").expect(http.StatusOK, "Add 3 ACLs?")
	root.get("/acls").expect(http.StatusOK, "No ACLs")
	allow := func(user, operation, resource, name string) {
		root.post("/new/acl", "preset", "custom", "principal", user, "operation", operation,
			"resource", resource, "name", name, "confirm", "yes").expect(http.StatusSeeOther)
	}
	for _, name := range []string{"a", "a*", "*"} {
		allow("eve", "ALL", "TOPIC", name)
	}
	root.await("/acls?name=ab", "Topic * all Any Delete User:eve ALLOW ALL Topic a* prefix")
	root.get("/acls?permission=DENY").expect(http.StatusOK, "No matching ACLs")
	const remove = "/acls/delete?permission=ALLOW&host=*&pattern=LITERAL&operation="
	wildcard := remove + "ALL&principal=User:eve&resource=TOPIC&name=*"
	root.post(wildcard).expect(http.StatusOK, "on all topics from User:eve")
	root.post(wildcard, "confirm", "yes").expect(http.StatusSeeOther)
	root.await("/users/eve", "Actions User:eve ALLOW ALL Topic a Any", "Topic a* prefix")
	root.post(wildcard, "confirm", "yes").expect(http.StatusNotFound)

	allow("bob", "ALTER", "CLUSTER", "")
	bob.await("/users/bob", "ALLOW ALTER Cluster", "Cannot describe quotas: Access denied")
	own := remove + "ALTER&principal=User:bob&resource=CLUSTER&name=kafka-cluster"
	bob.post(own, "confirm", "yes").expect(http.StatusOK, "can lock you out")
	bob.post(own, "confirm", "yes", "lockout", "on").expect(http.StatusSeeOther)
	root.await("/users/bob", "No ACLs apply")
}

func TestQuotaPages(t *testing.T) {
	v := visit(t, nodetest.Start(t).Addrs())
	const produce, fetch = "producer_byte_rate", "consumer_byte_rate"
	add := func(pairs ...string) response { return v.post("/new/quota", pairs...) }
	add(produce, "1").expect(http.StatusBadRequest, "Enter the user")
	add("user", "a").expect(http.StatusBadRequest, "at least one quota")
	add("user", "a", produce, "NaN").expect(http.StatusBadRequest, "is not a rate")
	add("ip", "192.0.2.0/24").expect(http.StatusBadRequest, "single IP address")
	add("ip", "192.0.2.7", "connection_creation_rate", "0.5").expect(http.StatusBadRequest, "fraction")
	add("user", "*", produce, "1MB").expect(http.StatusOK, "every client")
	add("user", "*", produce, "1MB", "confirm", "yes").expect(http.StatusSeeOther)
	add("user", "a", "client-id", "*", produce, "1.5 MiB/s").expect(http.StatusSeeOther)
	add("user", "a", "client-id", "*", fetch, "2kB").expect(http.StatusSeeOther)
	v.await("/users/a", "Client ID default 1536 KiB/s 2 kB/s – – Edit Remove User default 1 MB/s")
	add("user", "a", "client-id", "*", fetch, "3kB").expect(http.StatusOK, "2 kB/s → 3 kB/s")
	v.post("/quotas/edit?user=a&default=client-id", produce, "1536 KiB/s").
		expect(http.StatusOK, "quotas. Fetch: 2 kB/s → not set")

	// A user named "*" is not the default user.
	v.post("/quotas/edit?user=*", produce, "7").expect(http.StatusSeeOther)
	v.post("/quotas/delete?default=user").expect(http.StatusOK, "Produce: 1 MB/s")
	v.post("/quotas/delete?default=user", "confirm", "yes").expect(http.StatusSeeOther)
	v.await("/users/b", "No quotas apply")
	v.await("/quotas", "User * 7 B/s")
}

func TestQuotaChangeReachesEveryBroker(t *testing.T) {
	suite.LongOnly(t)
	v := visit(t, nodetest.StartCluster(t).Addrs())
	for i := range 3 {
		done := v.post("/new/quota", "user", fmt.Sprint(i), "producer_byte_rate", "1MB")
		if strings.Contains(done.expect(http.StatusSeeOther).Header().Get("Set-Cookie"), "confirmed") {
			continue // the console has reported that a broker is slow
		}
		for _, broker := range v.session.Client().DiscoveredBrokers() {
			if found, err := admin.ListQuotas(t.Context(), broker, nil, false); len(found) != i+1 {
				t.Fatalf("after change %d, a broker has %v, %v", i, found, err)
			}
		}
	}
}
