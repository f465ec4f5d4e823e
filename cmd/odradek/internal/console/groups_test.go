package console

import (
	"cmp"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/queue"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// groupsFixture has a topic "orders" with two partitions. Partition 0 has 10 records, and the
// record at offset N is 10-N days old.
type groupsFixture struct {
	*visitor
	cluster *nodetest.Cluster
	client  *kgo.Client
}

func newGroupsFixture(t *testing.T, options ...nodetest.Option) groupsFixture {
	t.Parallel()
	cluster := nodetest.Start(t, append(options, nodetest.Topic("orders", 2, "retention.ms=-1"),
		nodetest.Setting("offsets.topic.num.partitions", "1"),
		nodetest.Setting("transaction.state.log.num.partitions", "1"),
		nodetest.Setting("share.coordinator.state.topic.num.partitions", "1"),
		nodetest.Setting("group.initial.rebalance.delay.ms", "0"))...)
	f := groupsFixture{visitor: visit(t, cluster.Addrs()), cluster: cluster}
	f.client = f.newClient()
	var records []*kgo.Record
	for i := range 10 {
		records = append(records,
			&kgo.Record{Topic: "orders", Timestamp: time.Now().UTC().AddDate(0, 0, i-10)})
	}
	f.produce(records...)
	return f
}

func (f groupsFixture) newClient(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	client, err := f.session.NewClient(append(queue.ClientOptions(), options...)...)
	suite.NoError(f.t, err)
	f.t.Cleanup(client.Close)
	return client
}

func (f groupsFixture) createQueue(name string, topics ...string) {
	changes, err := queue.NewClient(f.client).Plan(f.t.Context(),
		queue.Spec{Name: name, Topics: topics})
	suite.NoError(f.t, err)
	for _, change := range changes {
		suite.NoError(f.t, change.Apply(f.t.Context()))
	}
}

func (f groupsFixture) produce(records ...*kgo.Record) {
	suite.NoError(f.t, f.client.ProduceSync(f.t.Context(), records...).FirstErr())
}

func (f groupsFixture) commit(group string, partition int32, offset int64) {
	offsets := kadm.Offsets{}
	offsets.AddOffset("orders", partition, offset, -1)
	suite.NoError(f.t, kadm.NewClient(f.client).CommitAllOffsets(f.t.Context(), group, offsets))
}

// open requests a page like a browser's initial load, without the live update header.
func (f groupsFixture) open(target string) response {
	return f.send(httptest.NewRequest(http.MethodGet, target, nil))
}

// preview returns the plan that the preview of a reset would submit.
func (f groupsFixture) preview(target string, texts ...string) string {
	f.t.Helper()
	body := f.open(target).expect(http.StatusOK, texts...).Body.String()
	return html.UnescapeString(regexp.MustCompile(`"plan" value="(.*)"`).FindStringSubmatch(body)[1])
}

func TestGroupLag(t *testing.T) {
	f := newGroupsFixture(t)
	f.await("/groups", "No groups")
	f.await("/topics/orders/consumers", "No group reads this topic")
	f.commit("billing", 0, 4)
	f.await("/groups?q=BILL&state=Empty&type=Classic", "billing Empty Classic orders 0 6 6 d")
	f.await("/groups?state=Stable", "No matching groups")
	f.await("/groups/billing", "Lag 6 Time lag 6 d", "orders 0 4 10 6 6 d")
	visit(t, f.cluster.Addrs()).await("/topics/orders/consumers", "billing Empty Classic 0 6 6 d")
	f.get("/topics/absent/consumers").expect(http.StatusNotFound)
	f.get("/groups/absent").expect(http.StatusNotFound)
	f.get("/queues/billing").expect(http.StatusFound)

	deleted, err := kadm.NewClient(f.client).DeleteRecords(t.Context(),
		kadm.Offsets{"orders": {0: {Topic: "orders", At: 7}}})
	suite.NoError(f.t, cmp.Or(err, deleted.Error()))
	f.await("/groups/billing", "Lag 3 Time lag 3 d", "removed 3 offsets")

	producer := f.newClient(kgo.TransactionalID("writer"))
	suite.NoError(f.t, producer.BeginTransaction())
	suite.NoError(f.t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
	suite.NoError(f.t, producer.EndTransaction(t.Context(), kgo.TryCommit))
	f.commit("billing", 0, 11)
	f.await("/groups/billing", "Lag 0 Time lag 0 s", "orders 0 11 12 0 Caught up")
	f.produce(&kgo.Record{Topic: "orders", Timestamp: time.Now().Add(-48 * time.Hour)})
	f.await("/groups/billing", "Lag 2 Time lag 2 d")
}

func TestGroupLagWithoutRead(t *testing.T) {
	f := newGroupsFixture(t, nodetest.Setting("allow.everyone.if.no.acl.found", "true"),
		nodetest.Setting("authorizer.class.name",
			"org.apache.kafka.metadata.authorizer.StandardAuthorizer"))
	f.commit("billing", 0, 4)
	f.commit("private", 0, 4)
	for _, acl := range []*kadm.ACLBuilder{kadm.NewACLs().Topics("orders").Allow("User:*"),
		kadm.NewACLs().Groups("private").Allow("User:other")} {
		_, err := kadm.NewClient(f.client).CreateACLs(t.Context(),
			acl.Operations(kadm.OpDescribe).ResourcePatternType(kadm.ACLPatternLiteral))
		suite.NoError(f.t, err)
	}
	f.await("/groups/billing", "Lag 6 Time lag –", "requires the Read permission on topic orders")
	f.await("/groups", "billing Empty Classic orders 0 6 –", "private Empty Classic – – –", "denied")
	f.await("/topics/orders/consumers", "billing", "1 group could not be checked")
	f.get("/groups/private").expect(http.StatusForbidden)
	f.post("/groups/billing/reset", "plan", f.preview("/groups/billing/reset?to=latest")).
		expect(http.StatusForbidden, "0 of 2 offsets were reset")
}

func TestGroupReset(t *testing.T) {
	f := newGroupsFixture(t)
	const reset = "/groups/billing/reset"
	f.commit("billing", 0, 4)
	for query, want := range map[string]string{
		"to=earliest":                        "orders 0 4 0,orders 1 -1 0",
		"to=time&time=-60h&partitions=0":     "orders 0 4 8",
		"to=offset&offset=99&topic=orders":   "orders 0 4 10,orders 1 -1 0",
		"to=shift&shift=-3":                  "orders 0 4 1",
		"to=shift&shift=9223372036854775807": "orders 0 4 10",
	} {
		if got := f.preview(reset + "?" + query); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
	for _, query := range []string{"to=x", "to=offset", "to=offset&offset=-1",
		"to=time&time=1769882400", "to=latest&partitions=2", "to=latest&partitions=0-999999999"} {
		f.open(reset + "?" + query).expect(http.StatusBadRequest)
	}
	plan := f.preview(reset+"?to=latest", "Skips 6")
	f.produce(&kgo.Record{Topic: "orders"})
	f.post(reset, "plan", plan).expect(http.StatusSeeOther)
	f.await("/groups/billing", "orders 0 10 11 1")
	f.post(reset, "plan", plan).expect(http.StatusConflict, "out of date")
	f.post(reset, "plan", "orders 0 10 99").expect(http.StatusConflict, "out of date")

	f.newClient(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.InstanceID("pod-1"),
		kgo.Rack("east"))
	f.await("/groups/billing/members", "Static instance pod-1", "orders:0,1")
	f.post(reset, "plan", "orders 0 10 0").expect(http.StatusConflict, "1 active member")
	f.post("/groups/billing/delete", "confirm", "yes").expect(http.StatusConflict, "1 active member")
}

func TestGroupNamesAndDeletion(t *testing.T) {
	f := newGroupsFixture(t)
	for _, name := range []string{"..", "a/reset", "%2F <b>?#", "~", strings.Repeat("é", 1000)} {
		f.commit(name, 0, 4)
		path := web.Path("groups", name)
		f.post(path+"/delete").expect(http.StatusOK, "Delete group")
		f.await(path, web.Shorten(160, name), "Lag 6")
		f.post(web.Path("queues", name, "delete"), "confirm", "yes").expect(http.StatusNotFound)
		f.post(path+"/delete", "confirm", "yes").expect(http.StatusSeeOther)
	}
	f.await("/groups", "No groups")
}

func TestQueuePages(t *testing.T) {
	f := newGroupsFixture(t)
	changes, err := queue.NewClient(f.client).Plan(t.Context(),
		queue.Spec{Name: "mail", Topics: []string{"orders"}})
	suite.NoError(f.t, err)
	for _, change := range changes {
		suite.NoError(f.t, change.Apply(t.Context()))
	}
	const mail = "/queues/mail"
	f.await("/queues", "mail No workers orders 0 10 10 d")
	f.await("/topics/orders/consumers", "mail No workers Share 0 10")
	f.await(mail+"/dead-letters", "No dead-letter topic")
	f.post(mail+"/settings", queue.MaxDeliveries, "99").expect(http.StatusBadRequest, "2 to 10")
	f.post(mail+"/settings", queue.Backoff, "2s", queue.DeadLetterTopic, "dlq.mail").
		expect(http.StatusSeeOther)
	f.await(mail+"/settings", queue.Backoff+" 2 s", "dlq.mail")
	f.post(mail+"/settings", queue.DeadLetterTopic, "", "was."+queue.DeadLetterTopic, "dlq.mail").
		expect(http.StatusOK, "discard the jobs")

	var letters []*kgo.Record
	for i := range 120 {
		letter := &kgo.Record{Topic: "dlq.mail", Value: fmt.Appendf(nil, "job-%d", i)}
		for key, value := range map[string]any{"group": []string{"mail", "other"}[i%2], "offset": i,
			"topic": "orders", "partition": 0, "delivery.count": 3, "message": "<rejected>"} {
			letter.Headers = append(letter.Headers,
				kgo.RecordHeader{Key: "__dlq.errors." + key, Value: fmt.Append(nil, value)})
		}
		letters = append(letters, letter)
	}
	f.produce(letters...)
	first := f.await(mail+"/dead-letters", "60 not yet", "orders-0 at 98 3 <rejected> job-98 Next")
	if !strings.Contains(first.Body.String(), "dead-letters?offset=100&") {
		t.Error("the next page does not start at offset 100")
	}
	f.await(mail+"/dead-letters?offset=100", "job-100", "job-118 First")
	f.post(mail+"/redrive").expect(http.StatusOK, "every other group")
	f.await(mail, "Backlog 10", "Dead letters 60")
	c := startConsole(t, Config{}, f.cluster.Addrs()...)
	for _, outcome := range []string{"outcome=applied", "outcome=unchanged"} {
		c.logs(mail+"/redrive", "confirm=yes", outcome).expect(http.StatusSeeOther)
		f.await(mail, "Backlog 71", "Dead letters 0") // 10 jobs + 60 redriven + 1 transaction marker
	}
	// This dead letter cannot be redriven: it has no copy of the job, and its source offset, 1000,
	// does not exist.
	letters[0].Value = nil
	letters[0].Headers = append(letters[0].Headers,
		kgo.RecordHeader{Key: "__dlq.errors.offset", Value: []byte("1000")})
	f.produce(letters[0])
	c.logs(mail+"/redrive", "confirm=yes", "skipped: 1", "outcome=partial").
		expect(http.StatusUnprocessableEntity, "--retry 0:120")
	f.await("/queues?q=redrive", "No matching queues")
	f.await("/groups", "No groups")
	f.post(mail+"/reset", "plan", f.preview(mail+"/reset?to=shift&shift=5")).
		expect(http.StatusSeeOther)
	f.await(mail, "Backlog 66 Oldest job 5 d")
	f.post(mail+"/delete", "confirm", "yes").expect(http.StatusSeeOther)
	f.await("/queues", "No queues")
}

func TestQueuesWithoutShareGroups(t *testing.T) {
	f := newGroupsFixture(t)
	f.await("/queues", "No queues")
	disable := admin.FeatureUpdate{Levels: map[string]int16{"share.version": 0}, Downgrade: true}
	if err := disable.Apply(t.Context(), f.client); err != nil {
		t.Fatal(err)
	}
	f.await("/queues", "does not support queues", "share.version=1")
	f.await("/groups", "No groups")
}

func TestQueueShowsLiveCounts(t *testing.T) {
	f := newGroupsFixture(t)
	start := []admin.OffsetReset{{Topic: "orders"}}
	if err := queue.NewClient(f.client).Reset(t.Context(), "mail", start); err != nil {
		t.Fatal(err)
	}
	f.await("/queues/mail", "In flight 0", "Awaiting retry 0")
}
