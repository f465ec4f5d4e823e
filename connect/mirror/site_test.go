package mirror_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/mirror"
	"odradek/connect/worker"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/node/nodetest"
)

const testTimeout = 2 * time.Minute

const identity = "replication.policy.class=" +
	"org.apache.kafka.connect.mirror.IdentityReplicationPolicy"

// TestMain runs a worker instead of the tests if the arguments are "worker BROKER NAME=VALUE...".
func TestMain(m *testing.M) {
	if len(os.Args) < 3 || os.Args[1] != "worker" {
		m.Run()
		return
	}
	go func() {
		log.Fatal(worker.RunConnector(context.Background(), workerConfig(os.Args[2], os.Stderr),
			settingsOf(os.Args[3:]...), nil))
	}()
	io.Copy(io.Discard, os.Stdin) // block until the parent test exits, which closes stdin
}

func workerConfig(broker string, logs io.Writer) worker.Config {
	return worker.Config{
		Plugins:       []connect.Plugin{mirror.Source(), mirror.Checkpoint(), mirror.Heartbeat()},
		ClientOptions: []kgo.Opt{kgo.SeedBrokers(broker)},
		Logger:        slog.New(slog.NewTextHandler(logs, &slog.HandlerOptions{Level: slog.LevelWarn}))}
}

func settingsOf(pairs ...string) map[string]string {
	settings := map[string]string{}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		settings[name] = value
	}
	return settings
}

// site is a cluster with an alias.
type site struct {
	*testing.T
	ctx           context.Context
	alias, broker string
	client        *kgo.Client
	admin         *kadm.Client
	nodes         *nodetest.Cluster
}

func startSite(t *testing.T, alias string, options ...nodetest.Option) *site {
	options = append(options, nodetest.Setting("log.cleaner.backoff.ms", "20"),
		nodetest.Setting("flush.policy", "background"),
		nodetest.Setting("offsets.topic.num.partitions", "1"),
		nodetest.Setting("transaction.state.log.num.partitions", "1"))
	nodes := nodetest.Start(t, options...)
	s := siteAt(t, alias, nodes.Addr(1))
	s.nodes = nodes
	return s
}

func siteAt(t *testing.T, alias, broker string) *site {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(cancel)
	s := &site{T: t, ctx: ctx, alias: alias, broker: broker}
	s.client = s.newClient()
	s.admin = kadm.NewClient(s.client)
	return s
}

// must fails the test if the last result of a call is an error.
func (s *site) must(results ...any) {
	s.Helper()
	if err, failed := results[len(results)-1].(error); failed {
		s.Fatal(err)
	}
}

func (s *site) newClient(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.broker), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(10*time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(50*time.Millisecond))...)
	s.must(err)
	s.Cleanup(client.Close)
	return client
}

// await polls until condition is true, because the cluster sends no notifications.
func (s *site) await(what string, condition func() bool) {
	s.Helper()
	suite.Await(s, testTimeout, what+" on "+s.alias, condition)
}

// produce writes space-separated values. It uses a new client, in case the topic was recreated.
func (s *site) produce(topic string, partition int32, values string) {
	s.Helper()
	client := s.newClient(kgo.ProducerBatchMaxBytes(4 << 20))
	for value := range strings.FieldsSeq(values) {
		r := &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)}
		s.must(client.ProduceSync(s.ctx, r).FirstErr())
	}
}

// read returns the committed records of a partition, which need not exist yet.
func (s *site) read(topic string, partition int32) (records []*kgo.Record) {
	s.Helper()
	ends, _ := s.admin.ListCommittedOffsets(s.ctx, topic)
	client := s.newClient(kgo.KeepControlRecords(), kgo.ConsumePartitions(
		map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().AtStart()}}))
	defer client.Close()
	for next := int64(0); next < ends[topic][partition].Offset; {
		fetches := client.PollFetches(s.ctx)
		s.must(fetches.Err())
		for r := range fetches.RecordsAll() {
			if next = r.Offset + 1; !r.Attrs.IsControl() {
				records = append(records, r)
			}
		}
	}
	return records
}

func (s *site) awaitRecords(topic string, partition int32, count int) (records []*kgo.Record) {
	s.Helper()
	s.await(fmt.Sprintf("%d records in %s-%d", count, topic, partition), func() bool {
		records = s.read(topic, partition)
		return len(records) >= count
	})
	return records
}

// expect waits until a partition has as many records as want, and compares their values.
func (s *site) expect(topic string, partition int32, want string) []*kgo.Record {
	s.Helper()
	var got []string
	records := s.awaitRecords(topic, partition, len(strings.Fields(want)))
	for _, r := range records {
		got = append(got, string(r.Value))
	}
	if !slices.Equal(got, strings.Fields(want)) {
		s.Fatalf("%s: %s-%d has %v, want %s", s.alias, topic, partition, got, want)
	}
	return records
}

func (s *site) commit(group, topic string, partition int32, offset int64) {
	s.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, partition, offset, -1)
	s.must(s.admin.CommitAllOffsets(s.ctx, group, offsets))
}

// committed returns a group's offset, or -1.
func (s *site) committed(group, topic string, partition int32) int64 {
	offsets, _ := s.admin.FetchOffsets(s.ctx, group)
	if o, ok := offsets.Lookup(topic, partition); ok {
		return o.At
	}
	return -1
}

func (s *site) awaitCommit(group, topic string, partition int32) int64 {
	s.Helper()
	s.await("an offset of group "+group,
		func() bool { return s.committed(group, topic, partition) >= 0 })
	return s.committed(group, topic, partition)
}

func (s *site) linkTo(source *site, class string) []string {
	return []string{"name=" + class, "connector.class=" + class, "target.cluster.alias=" + s.alias,
		"source.cluster.alias=" + source.alias, "source.cluster.bootstrap.servers=" + source.broker}
}

// topicsFrom returns the settings of a source connector.
func (s *site) topicsFrom(source *site, more ...string) []string {
	return slices.Concat(s.linkTo(source, "MirrorSourceConnector"),
		[]string{"refresh.topics.interval.seconds=1", "sync.topic.configs.interval.seconds=1"}, more)
}

// groupsFrom returns the settings of a checkpoint connector.
func (s *site) groupsFrom(source *site, more ...string) []string {
	return slices.Concat(s.linkTo(source, "MirrorCheckpointConnector"),
		[]string{"sync.group.offsets.enabled=true", "sync.group.offsets.interval.seconds=1"}, more)
}

// connector runs in the test's process.
type connector struct {
	stop    func()
	failure atomic.Value
	logged  sync.Map // log lines
}

func (c *connector) Write(line []byte) (int, error) {
	c.logged.Store(string(line), true)
	return len(line), nil
}

func (c *connector) hasLogged(pattern string) (found bool) {
	want := regexp.MustCompile(pattern)
	for line := range c.logged.Range {
		found = found || want.MatchString(line.(string))
	}
	return found
}

func (s *site) awaitLog(c *connector, pattern string) {
	s.Helper()
	s.await("the log message "+pattern, func() bool { return c.hasLogged(pattern) })
}

func (s *site) run(settings []string) *connector {
	ctx, cancel := context.WithCancel(s.ctx)
	var running sync.WaitGroup
	c := &connector{stop: func() { cancel(); running.Wait() }}
	running.Go(func() {
		config := workerConfig(s.broker, io.MultiWriter(c, s.Output()))
		err := worker.RunConnector(ctx, config, settingsOf(settings...),
			func(p worker.Progress) { c.failure.Store(p.Error) })
		if err != nil {
			s.Error(err)
		}
	})
	s.Cleanup(c.stop)
	return c
}

func (s *site) awaitFailure(c *connector, want string) {
	s.Helper()
	s.await("the error "+want, func() bool {
		return strings.Contains(fmt.Sprint(c.failure.Load()), want)
	})
}

// spawn runs a connector in a process of its own.
func (s *site) spawn(settings []string) (kill func()) {
	command := exec.Command(os.Args[0], append([]string{"worker", s.broker}, settings...)...)
	command.Stderr = s.Output()
	_, err := command.StdinPipe()
	s.must(err)
	worker, err := process.Start(command, process.Options{})
	s.must(err)
	s.Cleanup(worker.Kill)
	return worker.Kill
}
