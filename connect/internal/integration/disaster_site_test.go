package integration

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/restore"
	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/netio/objectstore"
	"odradek/node/nodetest"
)

const (
	disasterTimeout = time.Minute
	tieredConfig    = "remote.storage.enable=true"
)

// disasterSite is a node with a directory store.
type disasterSite struct {
	*testing.T
	*nodetest.Cluster
	store   string
	gateway *franz.Gateway
	// frozen has a copy of each partition directory whose later uploads the disaster undoes.
	frozen map[string]string
}

func newDisasterSite(t *testing.T) *disasterSite {
	suite.LongOnly(t)
	t.Parallel()
	return startDisasterSite(t)
}

func startDisasterSite(t *testing.T, options ...nodetest.Option) *disasterSite {
	s := &disasterSite{T: t, store: t.TempDir(), frozen: map[string]string{}}
	s.Cluster = nodetest.Start(t, append(options,
		nodetest.Setting(config.RemoteStorageURL, "file://"+s.store),
		nodetest.Setting("remote.log.manager.task.interval.ms", "100"),
		nodetest.Setting("remote.storage.loss.window.ms", "200"),
		nodetest.Setting("offsets.topic.num.partitions", "1"),
		nodetest.Setting("transaction.state.log.num.partitions", "1"),
		nodetest.Setting("group.min.session.timeout.ms", "100"),
		nodetest.Setting("group.initial.rebalance.delay.ms", "0"))...)
	s.gateway = suite.Must(franz.New(t.Context(), slog.New(slog.DiscardHandler), s.seeds()))
	t.Cleanup(s.gateway.Close)
	return s
}

func (s *disasterSite) seeds() kgo.Opt { return kgo.SeedBrokers(s.Addrs()...) }

func (s *disasterSite) client() *kgo.Client {
	client := suite.Must(kgo.NewClient(s.seeds(), kgo.MetadataMinAge(10*time.Millisecond)))
	s.Cleanup(client.Close)
	return client
}

func (s *disasterSite) admin() *kadm.Client { return kadm.NewClient(s.client()) }

func (s *disasterSite) eventually(check func() error) {
	s.Helper()
	suite.Eventually(s, disasterTimeout, check)
}

func (s *disasterSite) topic(name string) gateway.Topic {
	return suite.Must(s.gateway.DescribeTopics([]string{name}))[0]
}

// produce writes space-separated values, which are also the keys, to partition 0.
func (s *disasterSite) produce(topic, values string) {
	s.produceTo(gateway.TopicPartition{Topic: topic}, values)
}

func (s *disasterSite) produceTo(p gateway.TopicPartition, values string) {
	producer := suite.Must(s.gateway.NewProducer(gateway.ProducerConfig{Timeout: disasterTimeout}))
	defer producer.Close()
	now := time.Now().UnixMilli()
	for value := range strings.FieldsSeq(values) {
		producer.Send(p, gateway.Record{Key: []byte(value), Value: []byte(value), Timestamp: now})
	}
	suite.NoError(s, producer.Commit(gateway.Generation{}, nil).Err)
}

// read returns the committed records of a topic, one partition after another.
func (s *disasterSite) read(topic string) (records []gateway.Record) {
	reader := suite.Must(s.gateway.NewReader(gateway.ReaderConfig{}))
	defer reader.Close()
	partitions := s.topic(topic).All()
	if len(partitions) == 0 {
		return nil
	}
	for i, end := range suite.Must(s.gateway.ListOffsets(gateway.LastStableOffset, partitions)) {
		reader.Assign(partitions[i], 0)
		for next := int64(0); next < end; {
			for _, batch := range suite.Must(reader.Poll(disasterTimeout)) {
				suite.NoError(s, batch.Err)
				records = append(records, batch.Records...)
				next = batch.Next
			}
		}
		reader.Unassign(partitions[i])
	}
	return records
}

// expect waits until a topic has exactly these values. Those of several partitions are sorted.
func (s *disasterSite) expect(topic, want string) {
	s.Helper()
	s.eventually(func() error {
		var got []string
		for _, r := range s.read(topic) {
			got = append(got, string(r.Value))
		}
		if s.topic(topic).Partitions > 1 {
			slices.Sort(got)
		}
		if strings.Join(got, " ") != want {
			return fmt.Errorf("topic %s has %v, want [%s]", topic, got, want)
		}
		return nil
	})
}

// awaitUploads waits until the backup lists all topics, and has the records of those that it keeps.
func (s *disasterSite) awaitUploads() {
	s.Helper()
	generation := suite.Must(s.gateway.DescribeAncestry(nil)).Generation
	for _, topic := range suite.Must(s.gateway.ListTopics()) {
		ends := suite.Must(s.gateway.ListOffsets(gateway.HighWatermark, topic.All()))
		s.eventually(func() error {
			var backup remote.Backup
			err := s.readObject(remote.BackupKey(max(generation, 1)), &backup)
			untiered := func(t remote.BackupTopic) bool { return t.Name == topic.Name }
			if err != nil || slices.ContainsFunc(backup.Topics, untiered) {
				return err
			}
			listed := func(t remote.TieredTopic) bool { return t.Name == topic.Name }
			if !slices.ContainsFunc(backup.Tiered, listed) {
				return fmt.Errorf("the backup does not list topic %s", topic.Name)
			}
			for partition, end := range ends {
				var m remote.Manifest
				err := s.readObject(remote.ManifestKey(partitionOf(topic, partition)), &m)
				if int64(m.End) < end {
					return errors.Join(err, fmt.Errorf("topic %s is uploaded up to %d", topic.Name, m.End))
				}
			}
			return nil
		})
	}
}

func partitionOf(topic gateway.Topic, partition int) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(partition)}
}

// freeze makes the next restore end partition 0 of a topic where it ends now.
func (s *disasterSite) freeze(topic string) {
	s.awaitUploads()
	partition := partitionOf(s.topic(topic), 0)
	s.eventually(func() error { // an empty partition may not have its first manifest yet
		return s.readObject(remote.ManifestKey(partition), &remote.Manifest{})
	})
	dir := filepath.Join(s.store, remote.PartitionPrefix(partition))
	s.eventually(func() error { // it fails if the leader replaces an object meanwhile
		s.frozen[dir] = s.TempDir()
		return os.CopyFS(s.frozen[dir], os.DirFS(dir))
	})
}

func (s *disasterSite) undoUploads() {
	for dir, saved := range s.frozen {
		suite.NoError(s, os.RemoveAll(dir))
		suite.NoError(s, os.CopyFS(dir, os.DirFS(saved)))
	}
	clear(s.frozen)
}

// loseDisk replaces the node by an empty one.
func (s *disasterSite) loseDisk() {
	s.awaitUploads()
	s.Kill(1)
	s.undoUploads()
	suite.NoError(s, os.RemoveAll(s.Dir(1)))
	s.Restart(1)
}

// restore restores the named topics, or the whole cluster.
func (s *disasterSite) restore(topics ...string) {
	s.Helper()
	s.restoreFrom(config.RemoteStorage{URL: "file://" + s.store}, topics)
}

func (s *disasterSite) restoreFrom(storage config.RemoteStorage, topics []string) {
	s.Helper()
	client := s.client()
	s.eventually(func() error {
		return s.inTask(storage, func(t *task.Task, l link) error {
			l.client = client
			c := restore.Client{Bucket: &remote.Bucket{Store: l, Random: l}, Cluster: l,
				Now: func() kafka.Timestamp { return kafka.Timestamp(time.Now().UnixMilli()) }}
			plan, err := c.Plan(t, restore.Options{Topics: topics, Wait: disasterTimeout})
			if err != nil {
				return err
			}
			return plan.Apply(t)
		})
	})
}

func (s *disasterSite) readObject(key string, value any) error {
	return s.inTask(config.RemoteStorage{URL: "file://" + s.store}, func(t *task.Task, l link) error {
		_, err := (&remote.Bucket{Store: l, Random: l}).Read(t, key, value)
		return err
	})
}

func (s *disasterSite) inTask(
	storage config.RemoteStorage, body func(*task.Task, link) error,
) error {
	store := suite.Must(objectstore.Open(storage))
	defer store.Close()
	return objectstore.Run(s.Context(), store, func(t *task.Task, objects *objectstore.Client) error {
		return body(t, link{Client: objects})
	})
}

// link is a restore's access to the store and the only node.
type link struct {
	*objectstore.Client
	client *kgo.Client
}

func (link) Uint64() uint64           { return rand.Uint64() }
func (l link) Fork(string) env.Random { return l }

func (l link) Request(t *task.Task, _ kafka.BrokerID, q kmsg.Request) (kmsg.Response, error) {
	var response kmsg.Response
	err := l.Call(t, func(ctx context.Context) (err error) {
		response, err = l.client.Broker(1).Request(ctx, q)
		return err
	})
	return response, err
}
