package server_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/replica"
	"odradek/sim/client"
	"odradek/sim/server"
	"odradek/sim/simobjects"
)

// tieredSet is a replicaSet whose topic is tiered. Each record gets its own segment.
type tieredSet struct {
	*replicaSet
	bucket *simobjects.Bucket
}

func newTieredSet(t *testing.T, configs ...string) *tieredSet {
	s := &tieredSet{bucket: simobjects.New()}
	s.replicaSet = startReplicaSet(t, s.bucket, nodeIDs(4),
		config.Entry{Name: config.RemoteStorageURL, Value: "s3://bucket"},
		config.Entry{Name: config.MinInsyncReplicas, Value: "1"},
		config.Entry{Name: "remote.log.manager.task.interval.ms", Value: "500"})
	s.configure(append(configs, "remote.storage.enable=true", "segment.ms=1000")...)
	return s
}

func (s *tieredSet) configure(configs ...string) {
	s.t.Helper()
	s.setConfigs(s.first, "orders", configs...)
	s.world.RunFor(10 * time.Second)
}

func (s *tieredSet) write(keys ...string) {
	for _, key := range keys {
		s.steps(func() { s.commitKeys(key) })
	}
}

func (s *tieredSet) log(n *server.Node) *log.Log { return n.Shards()[0].Replica(s.topic).Log }

// consume returns the batches from the log start offset on, up to the first that is not served.
func (s *tieredSet) consume() (records []byte) {
	l := s.log(s.first)
	for offset, tries := l.LogStartOffset(), 0; offset < l.LogEndOffset() && tries < 3; tries++ {
		s.do(func(on *task.Task, of *client.Client) {
			conn := mustConnect(func() *client.Conn { return of.Broker(on, s.first.ID) })
			if p := s.fetch(on, conn, offset, ""); p != nil {
				for b, rest, err := batch.Next(p.RecordBatches); err == nil; b, rest, err = batch.Next(rest) {
					records, offset, tries = append(records, b...), b.NextOffset(), 0
				}
			}
		})
	}
	return records
}

// objectWith returns the key of the remote segment that has a text.
func (s *tieredSet) objectWith(text string) string {
	s.t.Helper()
	keys := s.bucket.Keys("topics/")
	i := slices.IndexFunc(keys,
		func(key string) bool { return bytes.Contains(s.bucket.Peek(key), []byte(text)) })
	if i < 0 {
		s.t.Fatalf("no object has %q", text)
	}
	return keys[i]
}

func (s *tieredSet) expectOffloaded(n *server.Node) {
	s.t.Helper()
	if l := s.log(n); l.LocalStartOffset() != l.LogEndOffset() || !l.HasOffloaded() {
		s.t.Fatalf("node %d has the offsets from %d to %d locally", n.ID, l.LocalStartOffset(),
			l.LogEndOffset())
	}
}

func TestCompactedRecordsDoNotReturnFromAMirror(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t, "cleanup.policy=compact", "min.cleanable.dirty.ratio=0")
	s.write("key", "key", "key", "key", "last")
	s.world.RunFor(time.Minute)
	compacted := s.consume()
	if n := bytes.Count(compacted, []byte("key")); n != 2 {
		t.Fatalf("compaction has left %d keys and values", n)
	}
	s.configure("cleanup.policy=delete", "local.retention.ms=1")
	if s.expectOffloaded(s.first); !bytes.Equal(s.consume(), compacted) {
		t.Error("offloading has changed the records")
	}
}

func TestALostObjectIsStoredAgainBeforeOffloading(t *testing.T) {
	suite.LongOnly(t)
	for name, content := range map[string][]byte{"missing": nil, "truncated": {0}} {
		t.Run(name, func(t *testing.T) {
			s := newTieredSet(t)
			s.write("one", "precious", "two")
			want := s.consume()
			s.bucket.Tamper(s.objectWith("precious"), content)
			s.configure("local.retention.ms=1")
			if s.expectOffloaded(s.first); !bytes.Equal(s.consume(), want) {
				t.Error("records are lost")
			}
		})
	}
}

func TestAFutureTimestampDoesNotKeepASegmentLocal(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t, "local.retention.ms=1")
	s.do(func(on *task.Task, of *client.Client) {
		b := batch.NewBuilder()
		b.Append(s.driver.Wall()+3_000_000, nil, []byte("early"))
		for records, ok := b.Build(), false; !ok; {
			_, ok = s.produce(on, of, records)
		}
	})
	s.world.RunFor(10 * time.Second)
	s.expectOffloaded(s.first)
}

func TestDisablingGivesAllReplicasOneLogStartOffset(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t, "local.retention.ms=1")
	s.assignTo(s.first)
	s.write("remote")
	s.configure("local.retention.ms=-2")
	s.write("uploaded", "uploaded")
	s.assignTo(s.first, s.second)
	start := s.log(s.second).LocalStartOffset()
	if s.log(s.first).LocalStartOffset() >= start {
		t.Fatal("the new replica has as many local records as the leader")
	}
	s.configure("remote.storage.enable=false", "remote.log.delete.on.disable=true")
	if got := s.log(s.first).LogStartOffset(); got != start {
		t.Errorf("the leader starts at offset %d, and would lose records up to %d", got, start)
	}
}

// Two histories continue one backup of the cluster and its bucket. The second one's disks then meet
// the first one's bucket.
func TestRecordsOfAnotherHistoryAreNotServed(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t, "local.retention.ms=1")
	s.assignTo(s.first)
	whileDown := func(step func()) {
		s.steps(s.first.Stop, s.all[3].Stop, step, s.all[3].Start, s.first.Start, func() {})
	}
	var restoreBroker, restoreController func()
	whileDown(func() {
		restoreBroker = s.backUpDisk(s.first)
		restoreController = s.backUpDisk(s.all[3])
	})
	restoreBucket := backUpBucket(s.bucket)
	s.write("foreign", "foreign", "foreign")
	foreignBucket := backUpBucket(s.bucket)
	s.cluster.WaiveMetadataHistory()
	whileDown(func() {
		restoreBroker()
		restoreController()
		restoreBucket()
	})
	s.world.RunFor(20 * time.Second)
	s.write("own", "own")
	s.expectOffloaded(s.first)
	if whileDown(foreignBucket); bytes.Contains(s.consume(), []byte("foreign")) {
		t.Error("a consumer has received records that were never written to this log")
	}
}

// backUpBucket copies a bucket's objects, and returns the function that restores them.
func backUpBucket(b *simobjects.Bucket) func() {
	objects := map[string][]byte{}
	for _, key := range b.Keys("") {
		objects[key] = b.Peek(key)
	}
	keys := b.Keys("")
	return func() {
		for _, key := range append(b.Keys(""), keys...) {
			b.Tamper(key, objects[key])
		}
	}
}

func TestARestoredPartitionAlwaysWaitsForTheStore(t *testing.T) {
	suite.LongOnly(t)
	bucket := simobjects.New()
	s := startReplicaSet(t, bucket, nodeIDs(4),
		config.Entry{Name: config.RemoteStorageURL, Value: "s3://bucket"},
		config.Entry{Name: "remote.storage.recovery.required", Value: "false"})
	end := bucket.Begin(simobjects.Outage{Reads: true, Err: env.ErrUnavailable})
	id := kafka.TopicPartition{Topic: kafka.TopicID{1, 2, 3}}
	topic := kmsg.CreateTopicsRequestTopic{Topic: "restored", NumPartitions: 1, ReplicationFactor: 3,
		Configs: []kmsg.CreateTopicsRequestTopicConfig{
			{Name: config.RemoteStorageEnable, Value: new("true")}}}
	remote.Adoption{ID: id.Topic, LeaderEpoch: 5}.Write(&topic)
	s.call(s.first, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 1000,
		Topics: []kmsg.CreateTopicsRequestTopic{topic}})
	served := func(n *server.Node) bool { return n.Shards()[0].Replica(id).Role() == replica.Leader }
	if s.world.RunFor(10 * time.Second); slices.ContainsFunc(s.nodes, served) {
		t.Fatal("the partition is served without its manifest")
	}
	end()
	if s.world.RunFor(10 * time.Second); !slices.ContainsFunc(s.nodes, served) {
		t.Fatal("the partition is not served after the outage")
	}
}
