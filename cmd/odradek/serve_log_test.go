package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
)

func httpStatusAndBody(t *testing.T, url string) string {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return fmt.Sprintf("%d %s", response.StatusCode, body)
}

func TestJSONLogAndDynamicLogLevel(t *testing.T) {
	b := startTestBroker(t, "--logger.format", "json", "--logger.level", "WARN", "--shards", "2",
		"--metrics.listener", "127.0.0.1:0", "--offsets.topic.num.partitions", "1")
	b.address = strings.TrimSuffix(b.address, `"}`)
	b.runLine(t, "odradek topics create quiet")
	clitest.ExpectText(t, b.runLine(t, "odradek configs alter broker-logger 1 root=LOUD"),
		"exit status 1", "hint: set root to")
	b.runLine(t, "odradek configs alter broker-logger 1 root=INFO")
	b.runLine(t, "odradek configs alter broker-logger 1 root=ERROR --dry-run")
	clitest.ExpectText(t, b.runLine(t, "odradek configs describe broker-logger 1"), "root\tINFO")
	b.runLine(t, "odradek topics create orders")
	b.runLine(t, `printf '1\n' | odradek produce orders`)
	b.runLine(t, "odradek consume orders --group pay --max 1")
	clitest.ExpectText(t, b.runLine(t, "odradek cluster health --json"),
		`"diskFull":false,"quorum":true,"healthy":true`)
	clitest.ExpectText(t,
		httpStatusAndBody(t, b.awaitLog(t, `metrics at (\S+)/metrics`)+"/readyz"), "200")
	b.stop(t)
	clitest.ExpectText(t, b.log.String(), "ready after", `"topic created","topic":"orders"`,
		`"group rebalance started","group":"pay"`)
	for line := range strings.Lines(b.log.String()) {
		if !json.Valid([]byte(line)) || strings.Contains(line, "quiet") {
			t.Errorf("unexpected line %s", line)
		}
	}
}

func TestLogLevelAndHealthRespectACLs(t *testing.T) {
	b := startTestBroker(t, "--authorizer.class.name", config.StandardAuthorizer)
	defer b.stop(t)
	clitest.ExpectText(t, b.runLine(t, "odradek configs alter broker-logger 1 root=ERROR"),
		"CLUSTER_AUTHORIZATION_FAILED")
	clitest.ExpectText(t, b.runLine(t, "odradek cluster health --json"),
		`"diskFull":null,"quorum":null,"healthy":true`, "needs Describe")
}

func TestProbesAndMetricsWithoutAQuorum(t *testing.T) {
	own, other := clitest.SilentListener(t), clitest.SilentListener(t)
	own.Close()
	b := startCommand(t, "serve", "--log.dirs", t.TempDir(), "--metrics.listener", "127.0.0.1:0",
		"--listeners", fmt.Sprint("PLAINTEXT://127.0.0.1:0,CONTROLLER://", own.Addr()),
		"--controller.quorum.voters", fmt.Sprintf("1@%s,2@%s", own.Addr(), other.Addr()),
		"--shards", "1")
	url := b.awaitLog(t, `metrics at (\S+)/metrics`)
	for ready := ""; !strings.Contains(ready, "quorum") && !t.Failed(); {
		clitest.ExpectText(t, httpStatusAndBody(t, url+"/healthz"), "200 ok")
		clitest.ExpectText(t, httpStatusAndBody(t, url+"/metrics"), "odradek_ready 0",
			"odradek_build_info{", "process_open_fds", "process_max_fds")
		ready = httpStatusAndBody(t, url+"/readyz")
		clitest.ExpectText(t, ready, "503")
	}
	clitest.ExpectText(t, httpStatusAndBody(t, url+"/metrics"), "odradek_quorum_has_leader 0")
}

func TestLoggersAndTopicsInOneRequest(t *testing.T) {
	b := startTestBroker(t)
	defer b.stop(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(b.address))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	const topic, logger = kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBrokerLogger
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.Resources = []kmsg.IncrementalAlterConfigsRequestResource{
		{ResourceType: topic, ResourceName: "a"}, {ResourceType: logger, ResourceName: "1"},
		{ResourceType: logger, ResourceName: "2"}, {ResourceType: topic, ResourceName: "b"}}
	response, err := q.RequestWith(t.Context(), client.SeedBrokers()[0])
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	for _, r := range response.Resources {
		got += fmt.Sprintf("%s=%d ", r.ResourceName, r.ErrorCode)
	}
	clitest.ExpectText(t, got, "a=3 1=0 2=42 b=3")
}
