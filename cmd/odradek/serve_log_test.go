package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func expectText(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("no %q in:\n%s", part, got)
		}
	}
}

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

func TestTheLogIsJSONAndItsLevelChanges(t *testing.T) {
	b := startTestBroker(t, "--logger.format", "json", "--logger.level", "WARN", "--shards", "2",
		"--metrics.listener", "127.0.0.1:0", "--offsets.topic.num.partitions", "1")
	b.address = strings.TrimSuffix(b.address, `"}`)
	b.runLine(t, "odradek topics create quiet")
	expectText(t, b.runLine(t, "odradek configs alter broker-logger 1 root=LOUD"), "exit status 1",
		"hint: set root to")
	b.runLine(t, "odradek configs alter broker-logger 1 root=INFO")
	b.runLine(t, "odradek configs alter broker-logger 1 root=ERROR --dry-run")
	expectText(t, b.runLine(t, "odradek configs describe broker-logger 1"), "root\tINFO")
	b.runLine(t, "odradek topics create orders")
	b.runLine(t, `printf '1\n' | odradek produce orders`)
	b.runLine(t, "odradek consume orders --group pay --max 1")
	expectText(t, b.runLine(t, "odradek cluster health --json"),
		`"diskFull":false,"quorum":true,"healthy":true`)
	expectText(t, httpStatusAndBody(t, b.awaitSaying(t, `metrics at (\S+)/metrics`)+"/readyz"), "200")
	b.stop(t)
	expectText(t, b.said.String(), "ready after", `"topic created","topic":"orders"`,
		`"group rebalance started","group":"pay"`)
	for line := range strings.Lines(b.said.String()) {
		if !json.Valid([]byte(line)) || strings.Contains(line, "quiet") {
			t.Errorf("unexpected line %s", line)
		}
	}
}

func TestTheLogLevelAndHealthRespectACLs(t *testing.T) {
	b := startTestBroker(t, "--authorizer.class.name", config.StandardAuthorizer)
	defer b.stop(t)
	expectText(t, b.runLine(t, "odradek configs alter broker-logger 1 root=ERROR"),
		"CLUSTER_AUTHORIZATION_FAILED")
	expectText(t, b.runLine(t, "odradek cluster health --json"),
		`"diskFull":null,"quorum":null,"healthy":true`, "needs Describe")
}

// silentListener accepts connections and never responds.
func silentListener(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func TestProbesAndMetricsWithoutAQuorum(t *testing.T) {
	own, other := silentListener(t), silentListener(t)
	own.Close()
	ctx, cancel := context.WithCancel(t.Context())
	b := &testBroker{said: newWatchedBuffer(), status: make(chan int, 1)}
	c := &console{out: b.said, err: b.said, getenv: func(string) string { return "" }, now: time.Now}
	args := []string{"serve", "--log.dirs", t.TempDir(), "--metrics.listener", "127.0.0.1:0",
		"--listeners", fmt.Sprint("PLAINTEXT://127.0.0.1:0,CONTROLLER://", own.Addr()),
		"--controller.quorum.voters", fmt.Sprintf("1@%s,2@%s", own.Addr(), other.Addr())}
	go func() { b.status <- run(ctx, args, c) }() // ends with cancel
	url := b.awaitSaying(t, `metrics at (\S+)/metrics`)
	for ready := ""; !strings.Contains(ready, "quorum") && !t.Failed(); {
		expectText(t, httpStatusAndBody(t, url+"/healthz"), "200 ok")
		expectText(t, httpStatusAndBody(t, url+"/metrics"), "odradek_ready 0", "odradek_build_info{",
			"process_open_fds", "process_max_fds")
		ready = httpStatusAndBody(t, url+"/readyz")
		expectText(t, ready, "503")
	}
	expectText(t, httpStatusAndBody(t, url+"/metrics"), "odradek_quorum_has_leader 0")
	cancel()
	<-b.status
}

func TestTheWatchdogNoticesAStalledShard(t *testing.T) {
	d, lines := make(watchdog, 2), 0
	var queued []func()
	for range stallTicksDead + 1 {
		d.tick(func(env.Level, string, ...any) { lines++ }, func(shard int, check func()) {
			if shard == 0 {
				check()
			} else {
				queued = append(queued, check)
			}
		})
	}
	expectText(t, d.stalled(stallTicksDead), "shard 1")
	if queued[0](); lines != 1 || len(queued) != 1 || d.stalled(0) != "" {
		t.Errorf("%d lines, %d checks, %q after the stall", lines, len(queued), d.stalled(0))
	}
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
	expectText(t, got, "a=3 1=0 2=42 b=3")
}
