package console

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/queue"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

var digest = regexp.MustCompile(`[0-9a-f]{64}`)

// logs posts a form and expects one log line with all texts, or no line if there are no texts.
func (c *wholeConsole) logs(target, form string, texts ...string) response {
	c.t.Helper()
	c.log.Reset()
	r := c.send("POST", target, form)
	line := c.log.String()
	if strings.Count(line, "\n") != min(1, len(texts)) || strings.Contains(line, "s3cret") ||
		slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(line, text) }) {
		c.t.Errorf("%s: want %q and no secret, got status %d and %s", target, texts, r.Code, line)
	}
	return r
}

func TestEveryChangeIsAudited(t *testing.T) {
	t.Parallel()
	broker := nodetest.Start(t).Addr(1)
	readOnly, foreign := startConsole(t, Config{ReadOnly: true}, broker),
		startConsole(t, Config{}, broker)
	foreign.header.Set("Sec-Fetch-Site", "cross-site")
	rejections := map[string]*wholeConsole{"read-only": readOnly, "another site": foreign,
		"Not signed in": startConsole(t, Config{}, startWithPassword(t, "p"))}
	startConsole(t, Config{}, broker).logs("/connectors/db/stop", "", "refused", "no Connect worker")
	own := readOnly.server.gate.Patterns()
	patterns := slices.DeleteFunc(slices.Concat(readOnly.patterns(), own),
		func(p string) bool {
			return p == "/" || strings.HasPrefix(p, "GET ") || p == schemaCheckPattern
		})
	if len(patterns) != len(actions) {
		t.Errorf("there are %d routes and %d actions", len(patterns), len(actions))
	}
	const form = "name=it&user=it&principal=it&topic=it&partitions=it&subject=it&context=it&" +
		"password=s3cret&repeat=s3cret&token=s3cret&definition=name=it%0Apin=s3cret&key=s3cret"
	wildcard := regexp.MustCompile(`\{\w+\}`)
	for _, pattern := range patterns {
		action := actions[pattern]
		if action.Name == "" || !strings.Contains(action.Object, wildcard.FindString(pattern)) {
			t.Errorf("%s needs a name and an object in actions.go", pattern)
		}
		target := wildcard.ReplaceAllString(strings.TrimPrefix(pattern, "POST "), "it")
		for reason, c := range rejections {
			if c != foreign && slices.Contains(own, pattern) {
				continue
			}
			c.logs(target, form, action.Name, "applied=false", "outcome=refused", reason)
			named := action.Object != "" || action.ObjectOf != nil
			if named && !strings.Contains(c.log.String(), "=it") {
				t.Errorf("no object: %s", &c.log)
			}
		}
	}
}

func TestAuditNamesTheChange(t *testing.T) {
	suite.LongOnly(t)
	c := startPopulated(t, Config{})
	const applied, rejected = "outcome=applied", "outcome=refused"
	c.logs("/new/topic", "name=a&partitions=2&settings=retention.ms=1h", applied, "object=a",
		"partitions: 2", "retention.ms: (none) -> 3600000")
	c.logs("/new/topic", "name=b&settings=ssl.key.password=s3cret", rejected, "object=b")
	c.logs("/topics/a/settings/retention.ms", "value=2h", applied, "3600000 -> 7200000")
	c.logs("/topics/a/settings/retention.ms", "value=soon", rejected, "value=soon")
	c.logs("/topics/a/add-partitions", "partitions=3")
	c.logs("/topics/a/add-partitions", "partitions=3&confirm=yes", applied, "partitions: 2 -> 3")
	c.logs("/topics/a/elect", "", "outcome=unchanged")
	c.logs("/topics/a/produce", "key=s3cret&value=s3cret", applied, "offset 0")
	c.logs("/topics/a/produce", "header-name=s3cret&header-value=z&header-encoding=hex", rejected)
	c.logs("/new/reassignment", "topic=a&partition=0&replicas=1")
	c.logs("/new/reassignment", "topic=a&partition=0&replicas=1&reviewed=x", rejected, "[1] -> [1]")
	c.logs("/topics/a/delete", "")
	c.logs("/topics/a/delete", "confirm=b", rejected, "does not match")
	c.logs("/topics/a/delete", "confirm=a", applied, "3 partitions")
	c.logs("/topics/__consumer_offsets/delete", "confirm=__consumer_offsets", rejected, "internal")
	c.logs("/groups/billing/reset", "plan=orders 0 4 2", applied, "orders-0: 4 -> 2")
	c.logs("/topics/orders/delete-records", "scope=all&confirm=orders", applied, "0 -> 10")
	c.logs("/queues/jobs/settings", "share.delivery.count.limit=3&confirm=yes", applied, "5 -> 3")
	c.logs("/users/ann/password", "password=s3cret&repeat=s3cret", applied, "object=ann")
	c.logs("/users/ann/password", "password=%s3cret", rejected, "percent sign")
	c.logs("/new/acl", "principal=ann&topic=pay*")
	c.logs("/new/acl", "principal=ann&topic=pay*&confirm=yes", applied, "User:ann", "WRITE", "pay")
	c.logs("/quotas/edit?user=ann", "producer_byte_rate=2MiB/s", applied, "1 MiB/s -> 2 MiB/s")
	c.logs("/quotas/delete?user=ann", "confirm=yes", applied, "2 MiB/s -> not set")

	const definition = "definition=name=db\nconnector.class=C\nhost=s3cret\npin=s3cret2\ns3cret\n"
	revision := digest.FindString(c.send("GET", "/connectors/db/edit", "").Body.String())
	c.logs("/new/connector", definition+"&validate")
	c.logs("/new/connector", definition, applied, "object=db", "connector.class: (none) -> C")
	c.logs("/new/connector", `definition={"s3cret": [`, rejected)
	c.logs("/new/connector", "definition=name=db\npin=s3cret", rejected, "object=db")
	c.logs("/new/connector", "definition=name=db connector.class=C pin=s3cret", rejected)
	c.logs("/connectors/db/edit", definition+"tasks.max=2&revision="+revision, applied,
		"pin: [hidden] -> [hidden]; tasks.max: (none) -> 2")
}

func TestPartlyAppliedChangesAreNotRejections(t *testing.T) {
	f := newGroupsFixture(t, nodetest.Topic("locked", 1),
		nodetest.Setting("allow.everyone.if.no.acl.found", "true"), nodetest.Setting(
			"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"))
	f.createQueue("jobs", "orders", "locked")
	suite.NoError(f.t, queue.NewClient(f.client).Reset(t.Context(), "jobs.odradek-redrive",
		[]admin.OffsetReset{{Topic: "orders"}})) // creates the group that holds the redrive progress
	c := startConsole(t, Config{}, f.cluster.Addrs()...)
	_, err := kadm.NewClient(f.client).CreateACLs(t.Context(), kadm.NewACLs().
		Topics("locked").Groups("jobs.odradek-redrive").ResourcePatternType(kadm.ACLPatternLiteral).
		Allow("User:*").Operations(kadm.OpDescribe))
	suite.NoError(f.t, err)
	f.await("/acls", "locked", "jobs.odradek-redrive")

	const partial, hint = "outcome=partial", "Part of the change was applied."
	c.logs("/queues/jobs/reset", "plan=locked 0 0 0,orders 0 0 2", "outcome=refused").expect(403)
	c.logs("/queues/jobs/delete", "confirm=yes", "outcome=refused").expect(403)
	f.open("/queues/jobs").expect(200)

	const plan = "topic=locked&partition=0&replicas=1&limit=1MiB"
	c.logs("/reassignments/throttle/remove", "confirm=yes", "outcome=unchanged")
	reviewed := digest.FindString(c.logs("/new/reassignment", plan).Body.String())
	c.logs("/new/reassignment", plan+"&reviewed="+reviewed, partial).expect(403, hint)
	f.await("/reassignments", "Remove throttle")
	c.logs("/reassignments/throttle/remove", "confirm=yes", "MiB/s -> (none)", "outcome=applied")
}

// changeLimiter is a connection that fails once no more changes are allowed.
type changeLimiter struct {
	net.Conn
	allowed *atomic.Int32
}

func (c changeLimiter) Write(request []byte) (int, error) {
	switch kmsg.Key(binary.BigEndian.Uint16(request[4:])) {
	case kmsg.AlterUserSCRAMCredentials, kmsg.AlterShareGroupOffsets:
		if c.allowed.Add(-1) < 0 {
			return 0, errors.ErrUnsupported // not retriable
		}
	}
	return c.Conn.Write(request)
}

func TestInterruptedChangeIsPartial(t *testing.T) {
	f := newGroupsFixture(t)
	f.createQueue("jobs", "orders")
	var allowed atomic.Int32
	client := f.newClient(kgo.RequestRetries(0),
		kgo.Dialer(func(_ context.Context, network, address string) (net.Conn, error) {
			conn, err := net.Dial(network, address)
			return changeLimiter{conn, &allowed}, err
		}))
	oneMissing := []admin.OffsetReset{{Topic: "orders", Partition: 9}, {Topic: "orders"}}
	for i, change := range []func() error{
		func() error { return admin.SetPassword(t.Context(), kadm.NewClient(client), "ann", "p") },
		func() error { return admin.DeleteUser(t.Context(), kadm.NewClient(client), "ann", "") },
		func() error { return queue.NewClient(client).Reset(t.Context(), "jobs", oneMissing) },
	} {
		for n := range int32(2) {
			allowed.Store(n)
			if err := change(); err == nil || admin.IsPartial(err) != (n > 0) {
				t.Errorf("change %d after %d requests: got %#v", i, n, err)
			}
		}
	}
}

func TestAuditLinesAreBounded(t *testing.T) {
	t.Parallel()
	c := startConsole(t, Config{ReadOnly: true}, nodetest.Start(t).Addr(1))
	long := strings.Repeat("x", 20_000)
	c.header.Set("X-Forwarded-For", long+", 198.51.100.1")
	c.logs("/new/topic", "name=a%0AINFO+"+long+"&partitions="+long, `object="a\nINFO x`,
		"client=192.0.2.1:", `, 198.51.100.1"`)
	if c.log.Len() > 4096 {
		t.Errorf("the line has %d bytes", c.log.Len())
	}
}

func TestOnlyAnonymousRejectionsAreRateLimited(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	open := startConsole(t, Config{}, nodetest.Start(t).Addr(1))
	secured := startConsole(t, Config{}, startWithPassword(t, "p"))
	for range 150 {
		open.send("POST", "/new/topic", "")
		secured.send("POST", "/new/topic", "")
	}
	open.send("POST", "/new/topic", "name=a")
	cookie := secured.send("POST", "/sign-in", "user=alice&password=p").Result().Cookies()[0]
	secured.header.Set("Cookie", cookie.Name+"="+cookie.Value)
	secured.send("POST", "/new/topic", "")
	for _, c := range []*wholeConsole{open, secured} {
		c.server.Close()
		if log := c.log.String(); strings.Count(log, "path=/new/topic") != 101 ||
			!strings.Contains(log, `event="console action: create topic" count=50`) {
			t.Error(log)
		}
	}
}
