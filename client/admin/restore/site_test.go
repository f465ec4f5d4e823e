package restore_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/netio/objectstore"
	"odradek/node/nodetest"
)

// site is a cluster with a directory store.
type site struct {
	*testing.T
	*nodetest.Cluster
	store  string
	client *kgo.Client
	admin  *kadm.Client
	// clockError is added to the clock of a restore.
	clockError time.Duration
	// intercept, if set, may change each request of a restore.
	intercept func(kmsg.Request)
	// wrote, if set, is called after each write of a restore to the store or the cluster.
	wrote func(t *task.Task)
}

func start(t *testing.T, store string, options ...nodetest.Option) *site {
	t.Helper()
	s := &site{T: t, store: store, Cluster: nodetest.Start(t, append([]nodetest.Option{
		nodetest.Setting(config.RemoteStorageURL, "file://"+store),
		nodetest.Setting("remote.log.manager.task.interval.ms", "25"),
		nodetest.Setting("offsets.topic.num.partitions", "2"),
		nodetest.Setting("share.coordinator.state.topic.num.partitions", "1"),
		nodetest.Setting("transaction.state.log.num.partitions", "1"),
		nodetest.Setting("group.initial.rebalance.delay.ms", "0")}, options...)...)}
	s.client = s.connect()
	s.admin = kadm.NewClient(s.client)
	return s
}

func (s *site) connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.Addrs()...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.FetchMaxWait(50*time.Millisecond))...)
	suite.NoError(s, err)
	s.Cleanup(client.Close)
	return client
}

func (s *site) eventually(check func() error) {
	s.Helper()
	suite.Eventually(s, time.Minute, check)
}

func (s *site) createTiered(topic string, partitions int32, configs ...string) {
	s.CreateTopic(topic, partitions, append(configs, "remote.storage.enable=true", "segment.ms=20")...)
}

func (s *site) setConfig(topic, name, value string) {
	s.Helper()
	results, err := s.admin.AlterTopicConfigs(s.Context(),
		[]kadm.AlterConfig{{Name: name, Value: &value}}, topic)
	suite.NoError(s, err)
	suite.NoError(s, results[0].Err)
}

// produce writes a batch for each text, which is "value" or "key=value".
func (s *site) produce(client *kgo.Client, topic string, partition int32, texts ...string) {
	s.Helper()
	for _, text := range texts {
		r := &kgo.Record{Topic: topic, Partition: partition, Value: []byte(text)}
		if key, _, keyed := strings.Cut(text, "="); keyed {
			r.Key = []byte(key)
		}
		suite.NoError(s, client.ProduceSync(s.Context(), r).FirstErr())
	}
}

func (s *site) topicID(topic string) kafka.TopicID {
	s.Helper()
	q := kmsg.NewPtrMetadataRequest()
	q.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	r, err := q.RequestWith(s.Context(), s.client)
	suite.NoError(s, err)
	return r.Topics[0].TopicID
}

// path returns the file of an object.
func (s *site) path(key string) string { return filepath.Join(s.store, key) }

// read decodes an object of the store.
func (s *site) read(key string, value any) error {
	return s.inTask(s.Context(), func(t *task.Task, c *restore.Client) error {
		_, err := c.Bucket.Read(t, key, value)
		return err
	})
}

// awaitUploads waits until the store has all records of the topics.
func (s *site) awaitUploads(topics ...string) {
	s.Helper()
	for _, topic := range topics {
		id := s.topicID(topic)
		s.eventually(func() error {
			ends, err := s.admin.ListEndOffsets(s.Context(), topic)
			err = errors.Join(err, ends.Error())
			for _, end := range ends[topic] {
				err = errors.Join(err, s.checkUploaded(id, end.Partition, end.Offset))
			}
			return errors.Join(err, s.checkState(id, remote.Live))
		})
	}
}

func (s *site) checkUploaded(id kafka.TopicID, partition int32, end int64) error {
	var m remote.Manifest
	key := remote.ManifestKey(kafka.TopicPartition{Topic: id, Partition: kafka.Partition(partition)})
	if err := s.read(key, &m); int64(m.End) < end {
		return errors.Join(err, fmt.Errorf("%s ends at %d, not %d", key, m.End, end))
	}
	return nil
}

func (s *site) checkState(id kafka.TopicID, want remote.TopicState) error {
	var topic remote.Topic
	if err := s.read(remote.TopicKey(remote.TopicPrefix(id)), &topic); topic.State != want {
		return errors.Join(err, fmt.Errorf("the topic is %q", topic.State))
	}
	return nil
}

// deleteTopic deletes a topic, and waits until the store shows that.
func (s *site) deleteTopic(topic string) kafka.TopicID {
	s.Helper()
	id := s.topicID(topic)
	_, err := s.admin.DeleteTopic(s.Context(), topic)
	suite.NoError(s, err)
	s.eventually(func() error { return s.checkState(id, remote.Deleted) })
	s.client.PurgeTopicsFromClient(topic)
	return id
}

// expect checks a partition's committed records, as "offset:value". It appends a record to find
// their end.
func (s *site) expect(topic string, partition int32, want ...string) {
	s.Helper()
	client := s.connect(kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumePartitions(
		map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().AtStart()}}))
	defer client.Close()
	s.produce(client, topic, partition, "end=")
	if got := s.consume(client); !slices.Equal(got, want) {
		s.Fatalf("%s-%d has %q, want %q", topic, partition, got, want)
	}
}

// consume returns the records before the one that expect appends.
func (s *site) consume(client *kgo.Client) (got []string) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), time.Minute)
	defer cancel()
	for {
		fetches := client.PollFetches(ctx)
		suite.NoError(s, fetches.Err())
		for _, r := range fetches.Records() {
			if string(r.Key) == "end" {
				return got
			}
			got = append(got, fmt.Sprintf("%d:%s", r.Offset, r.Value))
		}
	}
}

func (s *site) commit(group, topic string, partition int32, offset int64) {
	s.Helper()
	var offsets kadm.Offsets
	offsets.Add(kadm.Offset{Topic: topic, Partition: partition, At: offset, LeaderEpoch: 0,
		Metadata: "note"})
	s.eventually(func() error { return s.admin.CommitAllOffsets(s.Context(), group, offsets) })
}

// expectOffsets checks all committed offsets of a group, as "topic-partition:offset".
func (s *site) expectOffsets(group string, want ...string) {
	s.Helper()
	var got []string
	offsets, err := s.admin.FetchOffsets(s.Context(), group)
	if err != nil && !strings.Contains(err.Error(), "GROUP_ID_NOT_FOUND") {
		s.Fatal(err)
	}
	for _, o := range offsets.Sorted() {
		if got = append(got, fmt.Sprintf("%s-%d:%d", o.Topic, o.Partition, o.At)); o.Metadata != "note" {
			s.Errorf("the metadata of %+v is lost", o)
		}
	}
	if !slices.Equal(got, want) {
		s.Fatalf("group %s has %q, want %q", group, got, want)
	}
}

func (s *site) inTask(ctx context.Context, body func(*task.Task, *restore.Client) error) error {
	store, err := objectstore.Open(config.RemoteStorage{URL: "file://" + s.store})
	suite.NoError(s, err)
	defer store.Close()
	return objectstore.Run(ctx, store, func(t *task.Task, objects *objectstore.Client) error {
		l := link{objects, s}
		return body(t, &restore.Client{Bucket: &remote.Bucket{Store: l, Random: l}, Cluster: l,
			Now: func() kafka.Timestamp {
				return kafka.Timestamp(time.Now().Add(s.clockError).UnixMilli())
			}})
	})
}

// try plans and applies a restore. The plan is nil if it was rejected.
func (s *site) try(ctx context.Context, options restore.Options) (plan *restore.Plan, err error) {
	options.Wait = cmp.Or(options.Wait, time.Minute)
	err = s.inTask(ctx, func(t *task.Task, c *restore.Client) (err error) {
		if plan, err = c.Plan(t, options); err != nil {
			return err
		}
		return plan.Apply(t)
	})
	return plan, err
}

func (s *site) restore(options restore.Options) *restore.Plan {
	s.Helper()
	plan, err := s.try(s.Context(), options)
	suite.NoError(s, err)
	return plan
}

func (s *site) claim() {
	s.Helper()
	suite.NoError(s, s.inTask(s.Context(), func(t *task.Task, c *restore.Client) error {
		o, err := c.Ownership(t)
		if err != nil {
			return err
		}
		return o.Claim(t)
	}))
}

func (s *site) plan(options restore.Options) (plan *restore.Plan, err error) {
	s.wrote = func(*task.Task) { s.Error("a plan has written") }
	defer func() { s.wrote = nil }()
	err = s.inTask(s.Context(), func(t *task.Task, c *restore.Client) (err error) {
		plan, err = c.Plan(t, options)
		return err
	})
	return plan, err
}

func (s *site) expectRejected(options restore.Options, texts ...string) {
	s.Helper()
	_, err := s.plan(options)
	s.expectText(fmt.Sprint(err), texts...)
}

func (s *site) expectText(got any, texts ...string) {
	s.Helper()
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(got), text) {
			s.Fatalf("%q is missing from: %v", text, got)
		}
	}
}

func named(topics ...string) restore.Options { return restore.Options{Topics: topics} }

func copyStore(t *testing.T, from string) string {
	to := t.TempDir()
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	return to
}

// link is a restore's access to the store and the cluster.
type link struct {
	*objectstore.Client
	site *site
}

func (link) Uint64() uint64           { return rand.Uint64() }
func (l link) Fork(string) env.Random { return l }

func (l link) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	version, err := l.Client.Put(t, q)
	if l.site.wrote != nil && !strings.HasPrefix(q.Key, "probes/") {
		l.site.wrote(t)
	}
	return version, err
}

func (l link) Request(t *task.Task, broker kafka.BrokerID, q kmsg.Request) (kmsg.Response, error) {
	var to kmsg.Requestor = l.site.client
	if broker != kafka.NoBroker {
		to = l.site.client.Broker(int(broker))
	}
	if l.site.intercept != nil {
		l.site.intercept(q)
	}
	var response kmsg.Response
	err := l.Call(t, func(ctx context.Context) (err error) {
		response, err = to.Request(ctx, q)
		return err
	})
	if l.site.wrote != nil && isWrite(q) {
		l.site.wrote(t)
	}
	return response, err
}

func isWrite(q kmsg.Request) bool {
	switch q := q.(type) {
	case *kmsg.CreateTopicsRequest:
		return !q.ValidateOnly
	case *kmsg.IncrementalAlterConfigsRequest:
		return !q.ValidateOnly
	case *kmsg.OffsetCommitRequest, *kmsg.CreateACLsRequest, *kmsg.AlterClientQuotasRequest,
		*kmsg.AlterUserSCRAMCredentialsRequest, *kmsg.AlterShareGroupOffsetsRequest:
		return true
	}
	return false
}
