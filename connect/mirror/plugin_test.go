package mirror_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/mirror"
	"odradek/dev/testkit/suite"
	"odradek/netio/certs"
	"odradek/node/nodetest"
)

func TestInvalidSettingsAreNamed(t *testing.T) {
	for _, setting := range []string{"topics=(?!a).*", "source.cluster.alias=a.b", "offset.lag.max=-1",
		"source.cluster.alias=a/b", "target.cluster.alias=source", "replication.factor=0",
		"refresh.topics.interval.seconds=0", "topic.filter.class=my.Filter", "topics.regex=a",
		"replication.policy.separator=", "consumer.isolation.level=read_uncommitted",
		"source.cluster.sasl.mechanism=AWS_MSK_IAM", "source.cluster.bootstrap.servers="} {
		_, err := mirror.Source().Configure(settingsOf("source.cluster.bootstrap.servers=h:1", setting))
		if name, _, _ := strings.Cut(setting, "="); !strings.HasPrefix(fmt.Sprint(err), name+":") {
			t.Errorf("%s: %v", setting, err)
		}
	}
}

func TestEachConnectorAcceptsTheSettingsOfAll(t *testing.T) {
	settings := settingsOf("source.consumer.bootstrap.servers=h:1", "topics.blacklist=x",
		"groups.blacklist=y", "replication.factor=1", "emit.heartbeats.interval.seconds=-1",
		"source.cluster.alias=", "target.cluster.alias=", "replication.policy.separator=",
		"consumer.auto.offset.reset=latest", "sync.topic.acls.enabled=true", "producer.linger.ms=5")
	for used, plugin := range map[string]connect.Plugin{"topics.exclude": mirror.Source(),
		"groups.exclude": mirror.Checkpoint(), "emit.heartbeats.interval.seconds": mirror.Heartbeat()} {
		config, err := plugin.Configure(settings)
		if ignored := config.Ignored(); err != nil || !config.Has(used) ||
			slices.Contains(ignored, used) || !slices.Contains(ignored, "sync.topic.acls.enabled") {
			t.Errorf("%s ignores %v: %v", plugin.Name, ignored, err)
		}
	}
}

// newTask returns a source task that runs without a worker.
func (s *site) newTask(source string, settings ...string) *connect.Task {
	task, err := mirror.Source().NewTask("mirror",
		settingsOf(append(settings, "source.cluster.bootstrap.servers="+source)...))
	s.must(err)
	task.ClientOptions = []kgo.Opt{kgo.SeedBrokers(s.broker)}
	return task
}

// expectOutcome polls until anything fails or describe returns a non-empty text. The error or the
// text must contain want.
func (s *site) expectOutcome(task *connect.Task, want string, describe func(connect.Batch) string) {
	s.Helper()
	var failure error
	task.OnPart = func(_ string, cause error) { failure = cause }
	source, err := mirror.Source().OpenSource(s.ctx, task)
	if err == nil {
		defer source.Close()
	}
	var got string
	for err == nil && failure == nil && got == "" {
		var batch connect.Batch
		if batch, err = source.Poll(s.ctx); len(batch.Offsets) > 0 {
			got = describe(batch)
		}
	}
	got = fmt.Sprint(got, " ", err, failure)
	if !strings.Contains(got, want) || strings.Contains(got, "s3cret") {
		s.Errorf("got %s, want %s", got, want)
	}
}

func firstPosition(batch connect.Batch) string { return batch.Position(0) }

func TestStoredOffsetIsCheckedAgainstTheLog(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.StartCluster(t, nodetest.Topic("t", 1))
	leader := cluster.Leader("t", 0)
	east, west := siteAt(t, "east", cluster.Addr(leader%3+1)), startSite(t, "west")
	east.produce("t", 0, "a b")
	cluster.Stop(leader)
	cluster.Leader("t", 0)
	east.produce("t", 0, "c d e")
	for want, offset := range map[string]map[string]any{
		// only "offset", as an operator or MirrorMaker 2 stores it
		"t-0 offset 3":          {"offset": int64(2)},
		"truncated to offset 5": {"offset": int64(8)},
		// Offset 3 exists, but epoch 0 ended at offset 2: as if the log had been truncated and had grown
		// again.
		"truncated to offset 2": {"offset": int64(3), "leader_epoch": int64(0)},
		// An operator has edited only "offset".
		"t-0 offset 1": {"offset": int64(0), "valid_at": int64(8), "stopped": "lost", "topic_id": "old"},
		// as version 0.3 stores it
		"t-0 offset 2": {"offset": int64(1), "leader_epoch": int64(0), "topic_id": "",
			"target_topic_id": ""},
		"belong to the source cluster other": {"offset": int64(1), "cluster_id": "other",
			"target_topic_id": ""},
		"an offset must be": {"offset": "3"},
	} {
		task := west.newTask(east.broker)
		task.Offsets = []connect.SourceOffset{{Offset: offset,
			Partition: map[string]any{"cluster": "source", "topic": "t", "partition": int64(0)}}}
		west.expectOutcome(task, want, firstPosition)
	}
}

func TestRetentionOvertakesARunningTask(t *testing.T) {
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("t", 1)), startSite(t, "west")
	east.produce("t", 0, "a b c d e f")
	task := west.newTask(east.broker, "source.consumer.fetch.max.bytes=1")
	west.expectOutcome(task, "deleted before they were copied", func(connect.Batch) string {
		east.deleteRecords("t", 5)
		return ""
	})
}

func TestWrongClusterIsRejected(t *testing.T) {
	t.Parallel()
	east, west := startSite(t, "east"), startSite(t, "west")
	west.expectOutcome(west.newTask(west.broker, identity), "into themselves", firstPosition)
	west.expectOutcome(west.newTask(east.broker, "target.cluster.bootstrap.servers="+east.broker),
		"not the worker's cluster", firstPosition)
}

func TestSourceWithTLSAndSASL(t *testing.T) {
	t.Parallel()
	const module = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	west := startSite(t, "west")
	authority, err := certs.NewAuthority("ca", time.Now().Add(24*time.Hour))
	west.must(err)
	server, err := authority.Issue("node", "127.0.0.1")
	west.must(err)
	east := nodetest.Start(t, nodetest.Topic("secured", 1), nodetest.SecurityProtocol("SASL_SSL"),
		nodetest.Setting("ssl.keystore.key", server.Key), nodetest.Setting("ssl.keystore.type", "PEM"),
		nodetest.Setting("ssl.keystore.certificate.chain", server.Certificate),
		nodetest.Setting("sasl.enabled.mechanisms", "PLAIN"),
		nodetest.Setting("listener.name.sasl_ssl.plain.sasl.jaas.config", module+`user_m="s3cret";`))
	allowed, other := filepath.Join(t.TempDir(), "ca.pem"), filepath.Join(t.TempDir(), "ca.pem")
	west.must(os.WriteFile(allowed, []byte(authority.Certificate), 0o600))
	west.must(os.WriteFile(other, []byte(authority.Certificate), 0o600))
	for _, c := range []struct{ truststore, password, want string }{
		{allowed, "s3cret", "topic:secured"},
		{allowed, "wrong-s3cret", "SASL_AUTHENTICATION_FAILED"},
		{allowed, `x" s3cret "`, "sasl.jaas.config"},
		{other, "s3cret", "--allow-dir"},
		{"", "s3cret", "x509"},
	} {
		task := west.newTask(east.Addr(1), "source.cluster.security.protocol=SASL_SSL",
			"consumer.sasl.mechanism=PLAIN", "source.cluster.ssl.truststore.location="+c.truststore,
			"source.cluster.sasl.jaas.config="+module+`username="m" password="`+c.password+`";`)
		task.Access, err = connect.NewAccess([]string{filepath.Dir(allowed)}, nil)
		west.must(err)
		west.expectOutcome(task, c.want, func(b connect.Batch) string { return fmt.Sprint(b.Offsets) })
	}
}
