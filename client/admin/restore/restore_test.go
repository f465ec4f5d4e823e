package restore_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/restore"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

const offsetsTopic = kafka.ConsumerOffsetsTopic

// lostCluster returns the store of a cluster that had the topic events with a, b and c, of which
// group g had read two.
func lostCluster(t *testing.T) (store string, id kafka.TopicID) {
	old := start(t, t.TempDir())
	old.createTiered("events", 1)
	for _, value := range []string{"a", "b", "c"} {
		old.produce(old.client, "events", 0, value)
		old.awaitUploads("events")
	}
	old.commit("g", "events", 0, 2)
	old.awaitUploads(offsetsTopic)
	old.eventually(func() error { return old.read(remote.BackupKey(1), new(remote.Backup)) })
	id = old.topicID("events")
	awaitObject(old, remote.TopicKey(remote.TopicPrefix(id)),
		func(o *remote.Topic) bool { return o.Manifests == 1 })
	old.Kill()
	return old.store, id
}

func (s *site) begin(id string) *kgo.Client {
	client := s.connect(kgo.TransactionalID(id))
	suite.NoError(s, client.BeginTransaction())
	return client
}

func TestLostClusterWithOpenTransactions(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := start(t, t.TempDir())
	old.createTiered("events", 2, "min.insync.replicas=2", "leader.replication.throttled.replicas=0:1")
	committed, aborted := old.begin("committed"), old.begin("aborted")
	old.produce(old.client, "events", 0, "a")
	old.produce(committed, "events", 0, "b")
	old.produce(aborted, "events", 0, "aborted")
	old.eventually(func() error {
		_, err := os.Stat(filepath.Join(old.Dir(1), "events-0", "00000000000000000003.log"))
		return err
	})
	old.setConfig("events", "segment.ms", "3600000") // so the markers are never uploaded
	suite.NoError(old, committed.EndTransaction(t.Context(), kgo.TryCommit))
	suite.NoError(old, aborted.EndTransaction(t.Context(), kgo.TryAbort))
	old.produce(old.client, "events", 0, "lost", "lost", "lost")
	old.commit("behind", "events", 0, 1)
	old.commit("ahead", "events", 0, 8)
	old.awaitUploads(offsetsTopic)
	id := old.topicID("events")
	old.eventually(func() error { return old.checkUploaded(id, 0, 3) })
	oldProducer, _, _ := aborted.ProducerID(t.Context())
	old.Kill()

	s := start(t, old.store, nodetest.Nodes(3))
	s.CreateTopic("other", 3)
	for i := range int32(6) { // so that brokers hold blocks of producer IDs
		s.produce(s.connect(), "other", i%3, "x")
	}
	plan := s.restore(restore.Options{Topics: []string{"events"}, ReplicationFactor: 3})
	s.expectText(plan.Risks, "FENCED")
	want := []string{"0:a", "1:b"}
	if p := plan.Topics[0].Partitions[0]; p.End != 3 || p.LogEnd != 5 ||
		p.MaxTimestamp > p.Uploaded {
		t.Fatalf("got %+v, want three records and two markers", p)
	}
	s.expectOffsets("behind", "events-0:1")
	s.expectOffsets("ahead", "events-0:3")
	s.WaitForISR("events")
	s.expect("events", 1)
	s.expect("events", 0, want...)
	for _, address := range s.Addrs() {
		s.eventually(func() error { return checkNewProducer(s, address, oldProducer) })
	}
	s.Kill(s.Leader("events", 0)) // a follower has the same records
	s.Leader("events", 0)
	group := s.connect(kgo.ConsumerGroup("behind"), kgo.ConsumeTopics("events"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	group.PauseFetchPartitions(map[string][]int32{"events": {1}})
	if got := s.consume(group); !slices.Equal(got, want[1:]) {
		t.Errorf("the group resumed with %q", got)
	}
}

func checkNewProducer(s *site, address string, old int64) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	suite.NoError(s, err)
	defer client.Close()
	r, err := kmsg.NewPtrInitProducerIDRequest().RequestWith(s.Context(), client.SeedBrokers()[0])
	if err == nil && r.ErrorCode == 0 && r.ProducerID < old+remote.StaleProducerIDs {
		s.Fatalf("%s has issued the producer ID %d", address, r.ProducerID)
	} else if err == nil && r.ErrorCode != 0 {
		err = kafka.ErrorCode(r.ErrorCode)
	}
	return err
}

func TestDeletedTopics(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir())
	var ids []kafka.TopicID
	for _, value := range []string{"first", "second"} {
		s.createTiered("events", 1)
		s.produce(s.connect(), "events", 0, value)
		s.awaitUploads("events")
		s.expectRejected(named("events"), "the cluster has a topic with this name")
		ids = append(ids, s.deleteTopic("events"))
	}
	s.expectRejected(named("events"), "2 topics", "--id "+ids[0].String(), "--id "+ids[1].String())
	s.expectRejected(named("typo"), "no such topic")
	s.expectRejected(restore.Options{Topics: []string{"typo"}, ID: ids[0]}, "belongs to topic events")
	first := restore.Options{Topics: []string{"events"}, ID: ids[0]}
	if plan := s.restore(first); !plan.Owned || plan.Generation != 1 || len(plan.Risks) > 0 {
		t.Errorf("the owner claimed its own store: %+v", plan)
	}
	if id := s.topicID("events"); id == ids[0] || !remote.SharesDirectory(id, ids[0]) {
		t.Errorf("%v was restored as %v", ids[0], id)
	}
	s.expect("events", 0, "0:first")
	s.awaitUploads("events")
	if plan := s.restore(first); plan.HasWork() {
		t.Errorf("a finished restore has work: %q", plan.Effects())
	}
	s.expectRejected(restore.Options{Topics: []string{"events"}, ID: ids[1]}, "has a topic with")
}

func TestDisabledTopicIsTieredAgain(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir())
	s.createTiered("events", 1, "remote.log.delete.on.disable=true")
	s.produce(s.client, "events", 0, "a")
	s.awaitUploads("events")
	s.setConfig("events", config.RemoteStorageEnable, "false")
	s.deleteTopic("events")
	s.restore(named("events"))
	s.expect("events", 0, "0:a")
	s.awaitUploads("events")
}

func TestCompactedTopicKeepsItsPolicy(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := start(t, t.TempDir(), nodetest.Setting("log.cleanup.policy", "compact"))
	old.createTiered("table", 1)
	old.produce(old.client, "table", 0, "a=1")
	aborted := old.begin("aborted")
	old.produce(aborted, "table", 0, "a=aborted")
	suite.NoError(old, aborted.EndTransaction(t.Context(), kgo.TryAbort))
	suite.NoError(old, aborted.BeginTransaction())
	old.produce(aborted, "table", 0, "b=2")
	suite.NoError(old, aborted.EndTransaction(t.Context(), kgo.TryCommit))
	old.eventually(func() error { return old.checkUploaded(old.topicID("table"), 0, 5) })
	old.Kill()

	s := start(t, old.store, nodetest.Nodes(3))
	plan := s.restore(restore.Options{Topics: []string{"table"}, ReplicationFactor: 3,
		Configs: map[string]string{"min.insync.replicas": "2"}})
	s.expectText(plan.Warnings, "cleanup.policy=compact")
	s.WaitForISR("table")
	s.Kill(s.Leader("table", 0))
	s.Leader("table", 0)
	s.expect("table", 0, "0:a=1", "3:b=2")
}

func TestCompactedTopicWithALostSegment(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	s := start(t, t.TempDir())
	s.createTiered("table", 1, "cleanup.policy=compact")
	for _, text := range []string{"a=1", "b=2", "c=3"} {
		s.produce(s.client, "table", 0, text)
		s.awaitUploads("table")
	}
	prefix := remote.PartitionPrefix(kafka.TopicPartition{Topic: s.deleteTopic("table")})
	segments, _ := filepath.Glob(s.path(prefix + "*1-2-1-*.segment"))
	for _, path := range segments {
		suite.NoError(s, os.Remove(path))
		s.expectRejected(named("table"), filepath.Base(path), "--accept-loss")
		suite.NoError(s, os.WriteFile(path, []byte("corrupt"), 0o600)) // which only the leader notices
	}
	_, err := s.try(t.Context(), restore.Options{Topics: []string{"table"}, Wait: time.Second / 4})
	s.expectText(err, "does not serve", "its log")
	s.eventually(func() error { return s.checkState(s.topicID("table"), remote.Live) })
	s.deleteTopic("table")
	began := kafka.Timestamp(time.Now().UnixMilli())
	plan := s.restore(restore.Options{Topics: []string{"table"}, AcceptLoss: true})
	if p := plan.Topics[0].Partitions[0]; p.Uploaded >= began || p.Uploaded < p.MaxTimestamp {
		t.Errorf("got %+v after a restore at %d", p, began)
	}
	s.expect("table", 0, "0:a=1", "2:c=3")
}

func TestSurvivorIsFenced(t *testing.T) {
	t.Parallel()
	old := start(t, t.TempDir())
	old.createTiered("events", 1)
	old.produce(old.client, "events", 0, "a")
	old.awaitUploads("events")
	s := start(t, old.store)
	s.restore(named("events"))
	old.produce(old.client, "events", 0, "survivor", "survivor")
	s.produce(s.client, "events", 0, "b")
	s.awaitUploads("events")
	old.expect("events", 0, "0:a", "1:survivor", "2:survivor")
	s.Kill()

	third := start(t, old.store)
	third.restore(named("events"))
	third.expect("events", 0, "0:a", "1:b")
}

func TestRestoreOfARestoredCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	store, _ := lostCluster(t)
	// This cluster is lost before it has uploaded any commit.
	second := start(t, store)
	second.restore(restore.Options{Topics: []string{"events"}, SkipOffsets: true})
	second.expectOffsets("g")
	second.Kill()

	third := start(t, store)
	third.restore(named("events"))
	third.expectOffsets("g", "events-0:2")
	third.produce(third.client, "events", 0, "d")
	third.commit("g", "events", 0, 4)
	third.commit("deleted", "events", 0, 1)
	_, err := third.admin.DeleteGroup(t.Context(), "deleted")
	suite.NoError(third, err)
	third.awaitUploads("events", offsetsTopic)
	third.Kill()

	s := start(t, store)
	if plan := s.restore(restore.Options{}); plan.Generation != 4 {
		t.Errorf("generation %d", plan.Generation)
	}
	s.expectOffsets("g", "events-0:4")
	s.expectOffsets("deleted")
	s.expect("events", 0, "0:a", "1:b", "2:c", "3:d")
}

func TestOffsetsOfOtherTopicsAndTransactions(t *testing.T) {
	t.Parallel()
	old := start(t, t.TempDir())
	old.createTiered("events", 1)
	old.CreateTopic("plain", 1)
	old.produce(old.client, "events", 0, "a", "b", "c")
	old.commit("g", "plain", 0, 5)
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(old.Addrs()...),
		kgo.TransactionalID("x"), kgo.ConsumerGroup("g"), kgo.ConsumeTopics("events"),
		kgo.FetchMaxWait(50*time.Millisecond))
	suite.NoError(old, err)
	suite.NoError(old, session.Begin())
	suite.NoError(old, session.PollRecords(t.Context(), 1).Err())
	if committed, err := session.End(t.Context(), kgo.TryCommit); !committed {
		t.Fatal(err)
	}
	session.Close()
	abortCommit(old, "g", "events", 3)
	old.awaitUploads("events", offsetsTopic)
	awaitObject(old, remote.BackupKey(1), func(b *remote.Backup) bool { return len(b.Topics) == 1 })
	old.Kill()

	s := start(t, old.store)
	s.restore(restore.Options{})
	offsets, err := s.admin.FetchOffsets(t.Context(), "g")
	suite.NoError(s, err)
	all := offsets.Sorted()
	if len(all) != 2 || all[0].At != 1 || all[0].LeaderEpoch != -1 || all[1].At != 0 {
		t.Errorf("got %+v", all)
	}
}

// abortCommit commits an offset in a transaction that aborts.
func abortCommit(s *site, group, topic string, offset int64) {
	s.eventually(func() error {
		init := kmsg.NewPtrInitProducerIDRequest()
		init.TransactionalID, init.TransactionTimeoutMillis = kmsg.StringPtr("aborts"), 60_000
		producer, err := init.RequestWith(s.Context(), s.client)
		suite.NoError(s, err)
		q := kmsg.NewPtrTxnOffsetCommitRequest()
		q.TransactionalID, q.Group = "aborts", group
		q.ProducerID, q.ProducerEpoch = producer.ProducerID, producer.ProducerEpoch
		q.Topics = []kmsg.TxnOffsetCommitRequestTopic{{Topic: topic, TopicID: s.topicID(topic),
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset}}}}
		r, err := q.RequestWith(s.Context(), s.client)
		suite.NoError(s, err)
		if code := r.Topics[0].Partitions[0].ErrorCode; code != 0 {
			return kafka.ErrorCode(code)
		}
		end, err := (&kmsg.EndTxnRequest{TransactionalID: "aborts", ProducerID: q.ProducerID,
			ProducerEpoch: q.ProducerEpoch}).RequestWith(s.Context(), s.client)
		if suite.NoError(s, err); end.ErrorCode != 0 {
			return kafka.ErrorCode(end.ErrorCode)
		}
		return nil
	})
}

func TestRejectedBeforeTheFirstWrite(t *testing.T) {
	t.Parallel()
	store, _ := lostCluster(t)
	s := start(t, store)
	s.expectRejected(restore.Options{Topics: []string{"events"}, ReplicationFactor: 2},
		"INVALID_REPLICATION_FACTOR", "--replication-factor")
	s.expectRejected(restore.Options{Topics: []string{"events"},
		Configs: map[string]string{"retention.mx": "1"}}, "retention.mx")
	s.expectRejected(named("events", offsetsTopic), "restored with the topics")

	s.intercept = func(q kmsg.Request) {
		if q, ok := q.(*kmsg.CreateTopicsRequest); ok {
			q.Topics[0].UnknownTags = kmsg.Tags{}
		}
	}
	s.expectRejected(named("events"), "the active controller runs Apache Kafka")
	s.intercept = func(q kmsg.Request) {
		if q, ok := q.(*kmsg.DescribeClusterRequest); ok {
			q.UnknownTags = kmsg.Tags{}
		}
	}
	s.expectRejected(named("events"), "the broker runs Apache Kafka")
	s.intercept = nil

	s.CreateTopic("other", 1)
	s.produce(s.client, "other", 0, "end=")
	s.consume(s.connect(kgo.ConsumerGroup("g"), kgo.ConsumeTopics("other")))
	s.expectRejected(named("events"), "group g has members")
	plan, err := s.plan(restore.Options{Topics: []string{"events"}, SkipOffsets: true,
		Configs: map[string]string{"retention.ms": "1"}})
	suite.NoError(s, err)
	s.expectText(plan.Objections, "will be deleted from the store")

	s.clockError = -48 * time.Hour
	for retentionMs, want := range map[string]int{"1": 1, "86400000": 0, "-1": 0} {
		plan, err = s.plan(restore.Options{Topics: []string{"events"}, SkipOffsets: true,
			Configs: map[string]string{"retention.ms": retentionMs}})
		suite.NoError(s, err)
		if len(plan.Objections) != want {
			t.Errorf("retention.ms=%s on a cluster that is ahead: %q", retentionMs, plan.Objections)
		}
	}

	s.store = t.TempDir()
	s.expectRejected(named("events"), restore.ErrEmpty.Error())
}

func TestShorterDefaultRetentionDeletesNothing(t *testing.T) {
	t.Parallel()
	old := start(t, t.TempDir(), nodetest.Setting("log.retention.ms", "-1"))
	old.createTiered("events", 1)
	suite.NoError(old, old.client.ProduceSync(t.Context(), &kgo.Record{Topic: "events",
		Timestamp: time.Now().AddDate(-1, 0, 0)}).FirstErr())
	old.awaitUploads("events")
	old.Kill()
	s := start(t, old.store, nodetest.Setting("log.retention.bytes", "1"))
	plan := s.restore(named("events"))
	if s.expectText(plan.Warnings, "retention.ms=-1", "retention.bytes=-1"); len(plan.Objections) > 0 {
		t.Errorf("got %q", plan.Objections)
	}
	s.expect("events", 0, "0:")
	s.expectRejected(restore.Options{Topics: []string{"events"},
		Configs: map[string]string{"retention.ms": "5"}}, "created it with other configs")
}

func TestExpiredRecordsRequireARetention(t *testing.T) {
	t.Parallel()
	old := start(t, t.TempDir())
	old.createTiered("events", 1, "retention.ms=3600000")
	old.produce(old.client, "events", 0, "a")
	old.awaitUploads("events")
	old.Kill()
	s := start(t, old.store)
	objections := func(configs map[string]string) []string {
		plan, err := s.plan(restore.Options{Topics: []string{"events"}, Configs: configs})
		suite.NoError(s, err)
		return plan.Objections
	}
	none := objections(nil)
	s.clockError = 2 * time.Hour
	s.expectText(objections(nil), "--force keeps each topic's own", "applies to every restored topic")
	for _, chosen := range []string{"-1", "3600000"} {
		none = append(none, objections(map[string]string{"retention.ms": chosen})...)
	}
	if len(none) > 0 {
		t.Errorf("got %q", none)
	}
}

func TestChosenRetentionMustNotShortenAnotherTopics(t *testing.T) {
	t.Parallel()
	old := start(t, t.TempDir())
	old.createTiered("brief", 1, "retention.ms=3600000")
	old.createTiered("forever", 1, "retention.ms=-1")
	old.createTiered("week", 1)
	topics := []string{"brief", "forever", "week"}
	for _, topic := range topics {
		old.produce(old.client, topic, 0, "a")
	}
	old.awaitUploads(topics...)
	old.Kill()
	s := start(t, old.store)
	s.clockError = 2 * time.Hour
	for chosen, want := range map[string][]string{
		"3600000": {"topic forever", "topic week"}, "86400000": nil,
	} {
		plan, err := s.plan(restore.Options{Topics: topics,
			Configs: map[string]string{"retention.ms": chosen}})
		suite.NoError(s, err)
		if s.expectText(plan.Objections, want...); len(plan.Objections) != len(want) {
			t.Errorf("retention.ms=%s: got %q", chosen, plan.Objections)
		}
	}
}

func TestDeletionAfterARestoreDeletesTheOffsets(t *testing.T) {
	t.Parallel()
	store, _ := lostCluster(t)
	s := start(t, store)
	if s.restore(named("events")).Groups() == 0 {
		t.Fatal("no offsets were restored")
	}
	s.deleteTopic("events")
	if n := s.restore(named("events")).Groups(); n > 0 {
		t.Errorf("the outdated offsets of %d groups are back", n)
	}
}

func TestBrokersWithAnotherStore(t *testing.T) {
	t.Parallel()
	store, _ := lostCluster(t)
	s := start(t, t.TempDir())
	s.store = store
	_, err := s.try(t.Context(), named("events"))
	s.expectText(err, "but 0 to 3 in the store; check that the broker uses this store")
}

func TestLaterRunKeepsNewerCommits(t *testing.T) {
	t.Parallel()
	store, _ := lostCluster(t)
	s := start(t, store)
	s.restore(restore.Options{Topics: []string{"events"}, SkipOffsets: true})
	s.commit("g", "events", 0, 3)
	s.expectRejected(restore.Options{Topics: []string{"events"}, ReplicationFactor: 2},
		"replication factor of 1")
	same := restore.Options{Topics: []string{"events"}, ReplicationFactor: 1}
	if n := s.restore(same).Groups(); n > 0 {
		t.Errorf("%d groups count as restored", n)
	}
	s.expectOffsets("g", "events-0:3")
	plan := s.restore(restore.Options{ReplicationFactor: 2})
	if s.expectText(plan.Warnings, "topic events is not changed"); plan.Restored() > 0 {
		t.Error("the topic of an earlier run counts as restored")
	}
	_, err := s.admin.DeleteGroup(t.Context(), "g")
	suite.NoError(s, err)
	s.restore(named("events"))
	s.expectOffsets("g")
}

func TestCorruption(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	store, id := lostCluster(t)
	manifest := remote.ManifestKey(kafka.TopicPartition{Topic: id})
	corrupt := func(path string) error { return os.WriteFile(path, []byte("garbage"), 0o600) }
	for name, corruption := range map[string]func(string) error{"lost": os.Remove,
		"corrupt": corrupt} {
		t.Run(name+" manifest", func(t *testing.T) {
			s := start(t, copyStore(t, store))
			suite.NoError(s, corruption(s.path(manifest)))
			s.expectRejected(named("events"), "partition 0", "--accept-loss")
			plan := s.restore(restore.Options{Topics: []string{"events"}, AcceptLoss: true})
			if p := plan.Topics[0].Partitions[0]; !p.Rebuilt || p.End != 3 ||
				p.Uploaded != kafka.NoTimestamp || p.MaxTimestamp <= 0 {
				t.Errorf("got %+v", p)
			}
			s.expect("events", 0, "0:a", "1:b", "2:c")
		})
	}
	t.Run("last segment", func(t *testing.T) {
		s := start(t, copyStore(t, store))
		segments, _ := filepath.Glob(filepath.Join(filepath.Dir(s.path(manifest)), "*.segment"))
		suite.NoError(s, corrupt(segments[len(segments)-1]))
		s.expectRejected(named("events"), "--accept-loss")
		plan := s.restore(restore.Options{Topics: []string{"events"}, AcceptLoss: true})
		s.expectText(plan.Risks, "LOSES at least the offsets 2 to 2")
		s.expect("events", 0, "0:a", "1:b")
		s.expectOffsets("g", "events-0:2")
	})
	t.Run("topic and owner", func(t *testing.T) {
		s := start(t, copyStore(t, store))
		suite.NoError(s, errors.Join(corrupt(s.path(remote.TopicKey(remote.TopicPrefix(id)))),
			os.Remove(s.path(remote.OwnerKey))))
		plan, err := s.plan(restore.Options{})
		suite.NoError(s, err)
		s.expectText(plan.Err(), "restore NAME --id")
		plan = s.restore(restore.Options{Topics: []string{"events"}, ID: id})
		s.expectText(plan.Risks, "unknown owner", "settings of topic events are lost")
		s.expect("events", 0, "0:a", "1:b", "2:c")
		s.expectOffsets("g", "events-0:2")
	})
	t.Run("offsets", func(t *testing.T) {
		s := start(t, copyStore(t, store))
		segments, _ := filepath.Glob(s.path("topics/*/*/*.segment"))
		for _, path := range segments {
			if filepath.Dir(path) != filepath.Dir(s.path(manifest)) {
				suite.NoError(s, os.Remove(path))
			}
		}
		s.expectRejected(named("events"), "read its committed offsets", "--accept-loss")
		plan := s.restore(restore.Options{Topics: []string{"events"}, AcceptLoss: true})
		s.expectText(plan.Warnings, "lost or outdated")
	})
}

func TestAllContinuesAfterAFailedTopic(t *testing.T) {
	t.Parallel()
	old := start(t, t.TempDir())
	for _, topic := range []string{"damaged", "deleted", "intact", "taken"} {
		old.createTiered(topic, 1)
		old.produce(old.client, topic, 0, "a")
		old.awaitUploads(topic)
	}
	old.deleteTopic("deleted")
	manifest := remote.ManifestKey(kafka.TopicPartition{Topic: old.topicID("damaged")})
	old.Kill()
	suite.NoError(old, os.Remove(old.path(manifest)))

	s := start(t, old.store)
	s.CreateTopic("taken", 1)
	s.produce(s.client, "taken", 0, "new")
	plan, err := s.try(t.Context(), restore.Options{})
	s.expectText(err, "topic damaged: partition 0", "topic taken: the cluster has a topic")
	s.expectText(plan.Warnings, "topic deleted", "is not restored")
	s.expect("intact", 0, "0:a")
	topics, err := s.admin.ListTopics(t.Context())
	if suite.NoError(s, err); !slices.Equal(topics.Names(), []string{"intact", "taken"}) {
		t.Errorf("got %q", topics.Names())
	}
}

func TestPurgeThatStartsAfterThePlan(t *testing.T) {
	t.Parallel()
	store, id := lostCluster(t)
	s := start(t, store)
	err := s.inTask(t.Context(), func(t *task.Task, c *restore.Client) error {
		plan, err := c.Plan(t, named("events"))
		if err != nil {
			return err
		}
		topic, err := c.Bucket.Topic(t, remote.TopicPrefix(id))
		topic.State = remote.Purging
		return errors.Join(err, c.Bucket.SwapTopic(t, &topic), plan.Apply(t))
	})
	s.expectText(err, "its objects are being deleted")
	topics, err := kadm.NewClient(s.client).ListTopics(t.Context())
	if suite.NoError(s, err); topics.Has("events") {
		t.Error("the topic was created")
	}
}
