package console

import (
	"html"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/console/web"
)

func TestTrafficHasNoSpikes(t *testing.T) {
	steady, other := admin.PartitionID{Topic: "steady"}, admin.PartitionID{Topic: "other"}
	then, now := time.Unix(100, 0), time.Unix(102, 0)
	jump := func(s sampleSource) *sample { return &sample{source: s, at: now, end: 1e9, bytes: 1e12} }
	for name, pair := range map[string][2]*sample{
		"created":    {nil, jump(sampleSource{})},
		"recreated":  {{at: then}, jump(sampleSource{topic: kadm.TopicID{1}})},
		"new leader": {{at: then}, jump(sampleSource{leader: 2})},
		"new ISR":    {{at: then}, jump(sampleSource{isrSize: 2})},
		"returned":   {{}, jump(sampleSource{})},
		"died":       {{at: then, end: 1e9}, {}},
		"truncated":  {{at: then, end: 1e9}, {at: now}},
	} {
		got := measureTraffic(
			samples{steady: {at: then}, other: pair[0], {Topic: "deleted"}: {at: then, end: 1e9}},
			samples{steady: {at: now, end: 20, bytes: 200}, other: pair[1]})
		if got.rate != (rate{"", 10, 100}) || got.Skipped != 1 || len(got.Busiest) != 1 {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestBytesAcrossRetentionAndDenial(t *testing.T) {
	var previous samples
	for i, step := range [][2]int64{{5000, -1}, {6000, 1000}, {300, 1000}, {-1, -1}, {9000, -1}} {
		current := samples{{}: {at: time.Unix(int64(i), 0), end: int64(10 * i), bytes: step[0]}}
		if got := measureTraffic(previous, current).WholeBytes(); got != step[1] {
			t.Errorf("step %d: %d bytes/s, want %d", i, got, step[1])
		}
		previous = current
	}
}

// expectPage renders a page from a snapshot that never expires, so it sends no Kafka request.
func expectPage(t *testing.T, s snapshot, path string, texts ...string) {
	t.Helper()
	session, err := web.NewSession("", kgo.SeedBrokers("127.0.0.1:0"))
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	s.taken = time.Now().Add(time.Hour)
	web.State[monitor](session).latest = &s
	router, w := web.NewRouter(web.Options{}), httptest.NewRecorder()
	registerOverview(router)
	ctx := web.WithSession(t.Context(), session)
	router.ServeHTTP(w, httptest.NewRequestWithContext(ctx, "GET", path, nil))
	for _, text := range texts {
		if !strings.Contains(w.Body.String(), html.EscapeString(text)) {
			t.Fatalf("%s lacks %q:\n%s", path, text, w.Body)
		}
	}
}

func TestPagesOfUnhealthyClusters(t *testing.T) {
	h := admin.HealthOf(&kadm.Metadata{
		Brokers: kadm.BrokerDetails{{NodeID: 1}, {NodeID: 2, Rack: new("<i>")}}})
	s := snapshot{Health: h}
	expectPage(t, s, "/", "Checking", "data-pending")
	expectPage(t, s, "/nodes/9", "Contacting the node")
	s.Probed = true
	expectPage(t, s, "/", "Partly checked", "need Describe on the cluster", "rack <i>")
	expectPage(t, s, "/nodes/9", "has no node")

	h.Brokers[1].FailedDirs, h.Brokers[2].DiskFull = []string{"/<a>"}, new(true)
	h.Brokers[1].Dirs = []admin.LogDir{{Path: "/<a>", Failed: true}, {TotalBytes: 100, UsableBytes: 7}}
	h.Brokers[2].Dirs = []admin.LogDir{{TotalBytes: 100}}
	h.Brokers[3], h.Quorum.Lost = &admin.BrokerHealth{}, true
	expectPage(t, s, "/", "Start a majority", "log directory: /<a>", "replace the disk",
		"broker 1 is 93% full", "The disk of broker 2 is full", "Broker 3 is down", "on 2 of 3 brokers")
	expectPage(t, s, "/nodes/3", "restart it", "when the node responds")

	h.Quorum = admin.QuorumProbe{State: &admin.QuorumState{LeaderID: 8,
		CurrentVoters: []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			{ReplicaID: 7}, {ReplicaID: 8}, {ReplicaID: 9, LogEndOffset: -1}}}}
	expectPage(t, s, "/", "Voter 9 is not fetching", "The next voter failure")
	expectPage(t, s, "/nodes/8", "Active", "only for brokers")
}

func TestAddingReplicasNeedNoAttention(t *testing.T) {
	for want, isr := range map[string][]int32{"1 being reassigned": {1, 2}, "Needs attention": {1}} {
		s := snapshot{Probed: true, Health: admin.HealthOf(&kadm.Metadata{
			Brokers: kadm.BrokerDetails{{NodeID: 1}, {NodeID: 2}, {NodeID: 3}},
			Topics: kadm.TopicDetails{"a": {Partitions: kadm.PartitionDetails{
				0: {Topic: "a", Leader: 1, Replicas: []int32{1, 2, 3}, ISR: isr}}}}})}
		s.excludeAdding(admin.Additions{{Topic: "a"}: {3}})
		expectPage(t, s, "/", want)
	}
}
