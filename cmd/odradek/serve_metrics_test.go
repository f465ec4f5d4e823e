package main

import (
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/core/metadata/config"
)

// Consumer lag is exported under the same metric names as in kafka_exporter.
func TestMetricsReportConsumerLag(t *testing.T) {
	b := startTestBroker(t, "--metrics.listener", "127.0.0.1:0")
	url := b.awaitLog(t, `metrics at (\S+)`)
	for _, line := range []string{
		"odradek topics create orders --partitions 2",
		`printf '1\n2\n3\n4\n5\n' | odradek produce orders --partition 1`,
		"odradek consume orders --group pay --max 2",
		`odradek groups reset-offsets 'my "own"' --topic orders:1 --to 4 --execute`,
	} {
		if output := b.runLine(t, line); strings.Contains(output, "odradek: ") {
			t.Fatal(output)
		}
	}
	got := append(scrape(t, url, "kafka_consumergroup_", "#"),
		scrape(t, url, "kafka_topic_", "__consumer_offsets")...)
	want := []string{
		`kafka_consumergroup_current_offset{consumergroup="my \"own\"",topic="orders",partition="1"} 4`,
		`kafka_consumergroup_current_offset{consumergroup="pay",topic="orders",partition="0"} 0`,
		`kafka_consumergroup_current_offset{consumergroup="pay",topic="orders",partition="1"} 2`,
		`kafka_consumergroup_lag{consumergroup="my \"own\"",topic="orders",partition="0"} 0`,
		`kafka_consumergroup_lag{consumergroup="my \"own\"",topic="orders",partition="1"} 1`,
		`kafka_consumergroup_lag{consumergroup="pay",topic="orders",partition="0"} 0`,
		`kafka_consumergroup_lag{consumergroup="pay",topic="orders",partition="1"} 3`,
		`kafka_consumergroup_members{consumergroup="my \"own\""} 0`,
		`kafka_consumergroup_members{consumergroup="pay"} 0`,
		`kafka_topic_partition_current_offset{topic="orders",partition="0"} 0`,
		`kafka_topic_partition_current_offset{topic="orders",partition="1"} 5`,
		`kafka_topic_partition_oldest_offset{topic="orders",partition="0"} 0`,
		`kafka_topic_partition_oldest_offset{topic="orders",partition="1"} 0`,
		`kafka_topic_partitions{topic="orders"} 2`,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	if process := scrape(t, url, "process_resident_memory_bytes", "#"); len(process) != 1 {
		t.Errorf("process metrics: %v", process)
	}
	checkMetricsReference(t, url)
	b.stop(t)
}

// Counters are summed across shards, and offset metrics are exported even if ACLs deny clients
// access to the topic.
func TestMetricsCountClientRequests(t *testing.T) {
	b := startTestBroker(t, "--metrics.listener", "127.0.0.1:0", "--shards", "3",
		"--authorizer.class.name", config.StandardAuthorizer, "--allow.everyone.if.no.acl.found=true")
	defer b.stop(t)
	url := b.awaitLog(t, `metrics at (\S+)`)
	for _, line := range []string{
		"odradek topics create orders --partitions 2",
		"odradek topics create orders",
		"odradek quotas set --client odradek --produce 100",
		`printf '1\n' | odradek produce orders --partition 1`,
		"odradek consume orders",
		"odradek topics alter orders --partitions 3",
	} {
		b.runLine(t, line)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(b.address))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	deny := kadm.NewACLs().Topics("orders").Deny("User:*").Operations(kadm.OpAll).
		ResourcePatternType(kadm.ACLPatternLiteral)
	if _, err := kadm.NewClient(client).CreateACLs(t.Context(), deny); err != nil {
		t.Fatal(err)
	}
	if _, err := kadm.NewClient(client).ListTopics(t.Context(), "orders"); err == nil {
		t.Fatal("the ACL is not enforced")
	}
	got := scrape(t, url, "", "#")
	for _, want := range []string{
		`kafka_controller_kafkacontroller_activecontrollercount 1`,
		`kafka_log_log_size{topic="orders",partition="1"} 69`,
		`kafka_network_requestmetrics_requests_total{request="Produce"} 1`,
		`kafka_network_requestmetrics_errors_total{request="CreateTopics",` +
			`error="TOPIC_ALREADY_EXISTS"} 1`,
		`kafka_server_brokertopicmetrics_bytesin_total 69`,
		`kafka_server_brokertopicmetrics_bytesout_total{topic="orders"} 69`,
		`kafka_server_brokertopicmetrics_messagesin_total{topic="orders"} 1`,
		`kafka_server_replicamanager_leadercount 3`,
		`kafka_topic_partition_current_offset{topic="orders",partition="1"} 1`,
		`odradek_offsets_scrape_success 1`,
		`odradek_throttles_total{quota="producer_byte_rate"} 1`,
	} {
		if !slices.Contains(got, want) {
			t.Errorf("no line %s", want)
		}
	}
	for _, name := range []string{"authorization_denied", "journal_commits"} {
		if len(scrape(t, url, "odradek_"+name+"_total", " 0")) != 1 {
			t.Errorf("no %s", name)
		}
	}
	checkMetricsReference(t, url)
}

// checkMetricsReference compares the names, types and labels of a node's metrics with the manual.
// A series may lack a documented label, as the total over all topics does.
func checkMetricsReference(t *testing.T, url string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	row := regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (\\w+) \\| (.*?) \\|")
	kinds := map[string]string{}
	labels := map[string][]string{}
	for _, m := range row.FindAllStringSubmatch(string(page), -1) {
		name := m[1]
		kinds[name] = m[2]
		labels[name] = strings.Split(m[3], ", ")
		if slices.Contains(labels[name], "quantile") {
			for _, suffix := range []string{"_count", "_sum"} {
				kinds[name+suffix] = "counter"
				labels[name+suffix] = labels[name]
			}
		}
	}
	declaration := regexp.MustCompile(`^# TYPE ((?:odradek|kafka)_\w+) (\w+)`)
	series := regexp.MustCompile(`^((?:odradek|kafka)_\w+)\{`)
	label := regexp.MustCompile(`[{,](\w+)="`)
	for _, line := range scrape(t, url, "", "# HELP") {
		if m := declaration.FindStringSubmatch(line); m != nil && kinds[m[1]] != m[2] {
			t.Errorf("%s is a %s, but the reference has %q", m[1], m[2], kinds[m[1]])
		}
		m := series.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		for _, l := range label.FindAllStringSubmatch(line, -1) {
			if !slices.Contains(labels[m[1]], l[1]) {
				t.Errorf("the reference lacks the label %s of %s", l[1], line)
			}
		}
	}
}

// scrape fetches the metrics at url, and returns the lines that start with prefix and do not
// contain the string without.
func scrape(t *testing.T, url, prefix, without string) []string {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%v %s %s", err, response.Status, text)
	}
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool {
		return !strings.HasPrefix(line, prefix) || strings.Contains(line, without)
	})
}

func TestMetricsListenerInUse(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for _, address := range []string{taken.Addr().String(), "nowhere"} {
		_, output, status := runCommand(false, "", "serve", "--log.dirs", t.TempDir()+"/data",
			"--shards", "1", "--metrics.listener", address)
		if status != cli.ExitUsage || !strings.Contains(output, "metrics.listener: ") {
			t.Errorf("%s: status %d, %s", address, status, output)
		}
	}
}
