package serve

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/metadata/config"
)

func TestContainerReadsUsersFromJAASFile(t *testing.T) {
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

func TestResolveSecrets(t *testing.T) {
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
		t.Error("a missing file was accepted")
	}
}

// A mounted file replaces the image's defaults, and environment variables override both.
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
		"defaults": {nil, "none", "/var/lib/kafka/data PLAINTEXT://:9092"},
		"advertised ports": {[]string{advertised, protocols}, "none",
			"/var/lib/kafka/data INSIDE://:19092 OUTSIDE://:9092"},
		"explicit listeners": {[]string{advertised, protocols, "KAFKA_LOG_DIRS=/data",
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

// The error suggests a plain number for every value that has a unit.
func TestServeSettingsWithUnits(t *testing.T) {
	_, _, err := config.Load(config.Sources{FileName: "f",
		File: "log.retention.hours=7d\nnum.partitions=x\nlog.segment.bytes=1GiB\n"})
	if err == nil {
		t.Fatal("values with units were accepted")
	}
	want := err.Error() + `
log.retention.hours is a number of hours: write log.retention.hours=168 for 7d
log.segment.bytes is a number of bytes: write log.segment.bytes=1073741824 for 1GiB`
	if got := settingsError(err).Error(); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}
