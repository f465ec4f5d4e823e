package metrics

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/VictoriaMetrics/easyproto"

	"odradek/core/telemetry"
)

// gauge encodes a MetricsData with one point. Concatenated results are also a valid MetricsData.
func gauge(name string, value float64, attributes ...string) []byte {
	var m easyproto.Marshaler
	metric := m.MessageMarshaler().AppendMessage(1).AppendMessage(2).AppendMessage(2)
	metric.AppendString(1, name)
	p := metric.AppendMessage(5).AppendMessage(1)
	p.AppendDouble(4, value)
	for i := 0; i < len(attributes); i += 2 {
		a := p.AppendMessage(7)
		a.AppendString(1, attributes[i])
		a.AppendMessage(2).AppendString(1, attributes[i+1])
	}
	return m.Marshal(nil)
}

func pushOf(instance string, metrics []byte) *telemetry.Push {
	return &telemetry.Push{User: "ann", Client: telemetry.Client{InstanceID: instance, ID: "c"},
		Assignment: telemetry.Assignment{Metrics: []string{"org."}}, Metrics: metrics}
}

func clientPage(s *ClientStore, now time.Time) string { return strings.Join(s.Lines(now), "") }

func TestRestartingClientLeavesCapacityForOthers(t *testing.T) {
	s, now := &ClientStore{LimitBytes: 10_000}, time.Unix(1, 0)
	for i := range 1000 {
		push := pushOf(fmt.Sprint(i), gauge("org.x", 1))
		if i == 999 {
			push.Client.ID = "other"
		}
		if err := s.Receive(push, now); err != nil {
			t.Fatal(err)
		}
	}
	if s.bytes > 10_000 || s.dropped == 0 || !strings.Contains(clientPage(s, now), "other") {
		t.Errorf("%d bytes, %d dropped, usage %v", s.bytes, s.dropped, s.usage)
	}
}

func TestLatestPushIsExportedUntilItExpires(t *testing.T) {
	s, now := &ClientStore{}, time.Unix(1, 0)
	for _, value := range []float64{1, 2.5} {
		metrics := gauge("org.apache.kafka.producer.rate", value, "user", "root", "node.id", `"7`)
		if err := s.Receive(pushOf("i", append(metrics, gauge("unwanted", 1)...)), now); err != nil {
			t.Fatal(err)
		}
	}
	got, _, _ := strings.Cut(clientPage(s, now), "\nodradek_")
	if got != `kafka_client_producer_rate{client_id="c",client_instance_id="i",node_id="\"7",`+
		`user="ann"} 2.5` {
		t.Error(got)
	}
	if got := clientPage(s, now.Add(2*lifetimeMin)); strings.Contains(got, "kafka_") || s.bytes != 0 {
		t.Errorf("%d bytes: %s", s.bytes, got)
	}
}

func TestStoreIsBounded(t *testing.T) {
	var large []byte
	for i := range 1200 {
		large = append(large, gauge("org.x", 1, "n", fmt.Sprintf("%900d", i))...)
	}
	for clients, metrics := range map[int][]byte{34: large, clientsMax + 1: gauge("org.x", 1)} {
		s := &ClientStore{}
		for i := range clients {
			if err := s.Receive(pushOf(fmt.Sprint(i), metrics), time.Unix(1, 0)); err != nil {
				t.Fatal(err)
			}
		}
		first := s.clients[clientKey{"ann", "0"}].bytes
		if s.bytes > bytesMax || len(s.clients) == clients || first > clientBytesMax+seriesBytesMax {
			t.Errorf("%d bytes of %d clients, %d of the first", s.bytes, len(s.clients), first)
		}
	}
}

func FuzzAPushNeverBreaksThePage(f *testing.F) {
	f.Add(gauge("org.a{\n", 1, "__name__", "\xff\n\\", "1", "x", "a.b", "1", "a_b", "2"))
	valid := regexp.MustCompile(`^kafka_client_\w*\{([a-zA-Z]\w*="([^"\\\n]|\\["\\n])*",?)+\} \S+\n$`)
	f.Fuzz(func(t *testing.T, metrics []byte) {
		all, _, _ := render(pushOf("i", metrics))
		for _, line := range all.lines {
			if !valid.MatchString(line) || !utf8.ValidString(line) || !strings.Contains(line, `user="ann"`) {
				t.Errorf("%q", line)
			}
		}
	})
}
