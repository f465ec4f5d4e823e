package serve

import (
	"context"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/env"
	"odradek/core/metadata/config"
)

func TestRemoteKeySetRequiresTLS(t *testing.T) {
	if checkKeySetURL(&url.URL{Scheme: "http", Host: "issuer.example"}) == nil {
		t.Error("keys would be read from another machine without TLS")
	}
}

func TestAContainerTakesItsUsersFromTheJAASFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(file, []byte(`// KafkaServer { PlainLoginModule required user_old="x"; };
		KafkaServer{ a.PlainLoginModule required user_ann="}\";"; };
		KafkaClient { a.PlainLoginModule required user_other="x"; };`), 0o600); err != nil {
		t.Fatal(err)
	}
	sources, err := containerSources([]string{"KAFKA_LISTENERS=SASL_PLAINTEXT://:9092",
		"KAFKA_SASL_ENABLED_MECHANISMS=PLAIN",
		"KAFKA_OPTS=-Djava.security.auth.login.config=" + file + " -Xmx1G"}, file+".none")
	if err != nil {
		t.Fatal(err)
	}
	static, _, err := config.Load(sources)
	if err != nil {
		t.Fatal(err)
	}
	node, _ := config.StaticLayers(static).Node()
	if users := node.Listeners[0].SASL.Passwords; len(users) != 1 || users["ann"] != `}";` {
		t.Error(users)
	}
}

func TestTheImagesSecretVariables(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/creds", []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := resolveSecrets([]string{"KAFKA_SSL_KEYSTORE_FILENAME=a.jks", "KAFKA_NODE_ID=1",
		"KAFKA_SSL_KEY_CREDENTIALS=creds", "KAFKA_SSL_KEY_PASSWORD=other"}, dir)
	want := []string{"KAFKA_SSL_KEYSTORE_LOCATION=" + dir + "/a.jks", "KAFKA_SSL_KEY_PASSWORD=secret",
		"KAFKA_NODE_ID=1"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := resolveSecrets([]string{"KAFKA_SSL_KEY_CREDENTIALS=gone"}, dir); err == nil {
		t.Error("a missing file was taken")
	}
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
	clitest.ExpectText(t, d.stalled(stallTicksDead), "shard 1")
	if queued[0](); lines != 1 || len(queued) != 1 || d.stalled(0) != "" {
		t.Errorf("%d lines, %d checks, %q after the stall", lines, len(queued), d.stalled(0))
	}
}

func TestAReplacementIsRecognizedByNameOrIP(t *testing.T) {
	lookup := func(_ context.Context, host string) []net.IP {
		return []net.IP{{127, 0, 0, map[string]byte{"a": 1, "alias": 1, "b": 2, "c": 3}[host]}}
	}
	registered := []nodeAddress{{9, "a", 8}, {1, "a", 7}, {2, "127.0.0.2", 7}, {3, "c", 7},
		{4, "127.0.0.3", 7}}
	for host, want := range map[string]int32{"127.0.0.1": 1, "b": 2, "c": 3, "127.0.0.3": 4,
		"alias": 0, "127.0.0.9": 0} {
		node := &config.Node{Listeners: []config.Listener{{AdvertisedHost: host, AdvertisedPort: 7}}}
		if id, _ := registeredID(t.Context(), node, registered, lookup); id != want {
			t.Errorf("%s: node ID %d, want %d", host, id, want)
		}
	}
}

// A container's settings are those of the mounted file, or the image's own, and variables
// win over both.
func TestContainerSources(t *testing.T) {
	mounted := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(mounted, []byte("log.dirs=/elsewhere\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	advertised := "KAFKA_ADVERTISED_LISTENERS=INSIDE://broker:19092,OUTSIDE://localhost:9092"
	protocols := "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT"
	for name, test := range map[string]struct {
		environment []string
		file        string
		want        string
	}{
		"nothing is given": {nil, "none", "/var/lib/kafka/data PLAINTEXT://:9092"},
		"it listens where it advertises": {[]string{advertised, protocols}, "none",
			"/var/lib/kafka/data INSIDE://:19092 OUTSIDE://:9092"},
		"it is told where": {[]string{advertised, protocols, "KAFKA_LOG_DIRS=/data",
			"KAFKA_LISTENERS=INSIDE://:1,OUTSIDE://:2"}, "none", "/data INSIDE://:1 OUTSIDE://:2"},
		"a file is mounted": {nil, mounted, "/elsewhere PLAINTEXT://127.0.0.1:9092"},
	} {
		t.Run(name, func(t *testing.T) {
			sources, err := containerSources(test.environment, test.file)
			if err != nil {
				t.Fatal(err)
			}
			static, _, err := config.Load(sources)
			if err != nil {
				t.Fatal(err)
			}
			node, err := config.StaticLayers(static).Node()
			if err != nil {
				t.Fatal(err)
			}
			got := node.LogDir
			for _, l := range node.Listeners {
				got += " " + l.Name + "://" + l.Address()
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// serve says it too, of every setting that has a unit.
func TestServeSettingsWithUnits(t *testing.T) {
	_, _, err := config.Load(config.Sources{FileName: "f",
		File: "log.retention.hours=7d\nnum.partitions=x\nlog.segment.bytes=1GiB\n"})
	if err == nil {
		t.Fatal("they are taken")
	}
	want := err.Error() + `
log.retention.hours is a number of hours: write log.retention.hours=168 for 7d
log.segment.bytes is a number of bytes: write log.segment.bytes=1073741824 for 1GiB`
	if got := settingsFault(err).Error(); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

// A stop that could not close everything is not called clean.
func TestWhatAStopSays(t *testing.T) {
	said := func(ends ...bool) string {
		clean := make(chan bool, 1)
		for _, end := range ends {
			clean <- end
		}
		return stopped(clean)
	}
	if got := said(true); got != "stopped cleanly" {
		t.Errorf("a clean stop says %q", got)
	}
	if got := said(); got != "stopped cleanly" {
		t.Errorf("a stop before the start says %q", got)
	}
	if got := said(false); strings.Contains(got, "cleanly") {
		t.Errorf("a stop with logs left open says %q", got)
	}
}
