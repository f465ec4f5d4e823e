package server_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/statetopic"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
	"odradek/sim/server"
	"odradek/sim/simobjects"
)

const testWindow = 6 * time.Second

// newStoredSet returns a set with a bucket and a short loss window, whose segments do not roll.
func newStoredSet(t *testing.T, configs ...string) *tieredSet {
	s := &tieredSet{bucket: simobjects.New()}
	s.replicaSet = startReplicaSet(t, s.bucket, nodeIDs(4),
		config.Entry{Name: config.RemoteStorageURL, Value: "s3://bucket"},
		config.Entry{Name: "remote.log.manager.task.interval.ms", Value: "500"},
		config.Entry{Name: "remote.storage.loss.window.ms", Value: fmt.Sprint(testWindow.Milliseconds())})
	s.configure(configs...)
	return s
}

// storedManifest returns the partition's manifest, which is empty if there is none.
func (s *tieredSet) storedManifest() *remote.Manifest {
	m, key := new(remote.Manifest), remote.ManifestKey(s.topic)
	if data := s.bucket.Peek(key); data != nil {
		if err := remote.DecodeDocument(key, data, m); err != nil {
			s.t.Fatal(err)
		}
	}
	return m
}

func (s *tieredSet) expectStored(start, end kafka.Offset) {
	s.t.Helper()
	if m := s.storedManifest(); m.Start != start || m.End != end {
		s.t.Fatalf("the bucket has the offsets [%d, %d); want [%d, %d)", m.Start, m.End, start, end)
	}
}

func (s *tieredSet) storeRequests() (sum int) {
	for _, count := range s.bucket.Requests {
		sum += count
	}
	return sum
}

// exposureOf returns the records and bytes that a node reports as only local, and its conditions.
func (s *tieredSet) exposureOf(n *server.Node) (records, bytes int64, c dirstate.Conditions) {
	r := s.call(n, &kmsg.DescribeLogDirsRequest{Version: 4}).(*kmsg.DescribeLogDirsResponse)
	for _, topic := range r.Dirs[0].Topics {
		for _, p := range topic.Partitions {
			if tiers := dirstate.ReadTiers(&p.UnknownTags); tiers != nil {
				records += tiers.Exposure.Records
				bytes += tiers.Exposure.Bytes
			}
		}
	}
	return records, bytes, dirstate.ReadConditions(&r.UnknownTags)
}

func (s *tieredSet) trimBefore(offset int64) {
	s.t.Helper()
	r := s.call(s.all[s.partition().Leader-1], &kmsg.DeleteRecordsRequest{TimeoutMillis: 30_000,
		Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "orders",
			Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: offset}}}}})
	if code := r.(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
		s.t.Fatal(kafka.ErrorCode(code))
	}
}

func TestATrickleIsUploadedWithinTheLossWindow(t *testing.T) {
	suite.LongOnly(t)
	for _, policy := range []string{"delete", "compact"} {
		s := newStoredSet(t, "remote.storage.enable=true", "cleanup.policy="+policy)
		for end := kafka.Offset(2); end <= 12; end++ {
			s.do(func(on *task.Task, of *client.Client) {
				b := batch.NewBuilder()
				b.Append(s.driver.Wall()+3_000_000, []byte("key"), []byte("from the future"))
				for records, ok := b.Build(), false; !ok; {
					_, ok = s.produce(on, of, records)
				}
			})
			s.world.RunFor(testWindow / 2)
			s.expectStored(0, end-1)
			if end == 12 {
				s.first.Stop()
			}
			s.world.RunFor(testWindow / 2)
			s.expectStored(0, end)
		}
		before := s.storeRequests()
		s.world.RunFor(3 * testWindow)
		idle := s.storeRequests() - before
		closed, _ := s.log(s.second).ClosedAfter(0)
		if stored := s.storedManifest().Total().Segments; stored > 8 || closed > 0 || idle > 0 {
			t.Errorf("%s: %d remote and %d closed segments, %d idle requests", policy, stored, closed, idle)
		}
	}
}

func TestACopyLagOverridesTheLossWindow(t *testing.T) {
	s := newStoredSet(t, "remote.storage.enable=true", "remote.copy.lag.ms=3600000")
	s.expectStored(0, 0)
	if records, _, conditions := s.exposureOf(s.first); records != 1 || conditions != 0 {
		t.Errorf("%d records are exposed, with the conditions %b", records, conditions)
	}
}

func TestAnOutageExceedsTheLossWindow(t *testing.T) {
	suite.LongOnly(t)
	s := newStoredSet(t, "state.kind=changelog")
	s.expectStored(0, 1)
	size := s.log(s.first).SizeBytes()
	end := s.bucket.Begin(simobjects.Outage{Reads: true, Writes: true})
	s.write("one", "two", "three")
	records, bytes, conditions := s.exposureOf(s.first)
	if records != 3 || bytes != s.log(s.first).SizeBytes()-size ||
		conditions&dirstate.LossWindowExceeded == 0 {
		t.Errorf("during the outage: %d records, %d bytes, conditions %b", records, bytes, conditions)
	}
	end()
	s.world.RunFor(time.Minute)
	if records, bytes, conditions := s.exposureOf(s.first); records+bytes != 0 || conditions != 0 {
		t.Errorf("afterwards: %d records, %d bytes, conditions %b", records, bytes, conditions)
	}
}

func TestAMarkedTopicIsBackedUp(t *testing.T) {
	s := newStoredSet(t)
	topic := kmsg.CreateTopicsRequestTopic{Topic: "custom", NumPartitions: 2, ReplicationFactor: 3}
	statetopic.Mark(&topic, statetopic.Schemas)
	r := s.call(s.first, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 3000,
		Topics: []kmsg.CreateTopicsRequestTopic{topic}}).(*kmsg.CreateTopicsResponse)
	s.world.RunFor(10 * time.Second)
	var stored remote.Topic
	key := remote.TopicKey(remote.TopicPrefix(r.Topics[0].TopicID))
	err := remote.DecodeDocument(key, s.bucket.Peek(key), &stored)
	if err != nil || stored.Manifests != 2 || stored.Configs[statetopic.Setting] != "schemas" {
		t.Errorf("the bucket has %+v (%v)", stored, err)
	}
	s.expectStored(0, 0)
}

func TestDeletedRepartitionRecordsOutliveTheirOffsets(t *testing.T) {
	suite.LongOnly(t)
	s := newStoredSet(t, "state.kind=repartition")
	s.commitKeys("one", "two")
	s.trimBefore(3)
	s.world.RunFor(3 * time.Second)
	s.expectStored(0, 3)
	s.world.RunFor(5 * time.Second)
	s.expectStored(3, 3)
	end := s.bucket.Begin(simobjects.Outage{Reads: true, Writes: true})
	s.write("three", "four")
	s.trimBefore(4)
	end()
	s.world.RunFor(time.Minute)
	s.expectStored(4, 5)
}

// fullStore rejects every Put while it is full.
type fullStore struct {
	env.ObjectStore
	isFull func() bool
}

func (s fullStore) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	if s.isFull() {
		return "", errors.Join(env.ErrThrottled, env.ErrNoSpace)
	}
	return s.ObjectStore.Put(t, q)
}

// dyingStore accepts no write after the first segment of a partition.
type dyingStore struct {
	env.ObjectStore
	prefix string
	dead   *bool
}

func (s dyingStore) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	if *s.dead {
		return "", env.ErrDenied
	}
	_, *s.dead = remote.ParseName(strings.TrimPrefix(q.Key, s.prefix))
	return s.ObjectStore.Put(t, q)
}

func TestAnInterruptedFirstUploadLeavesAManifest(t *testing.T) {
	suite.LongOnly(t)
	for _, setting := range []string{"remote.storage.enable=true", "state.kind=changelog"} {
		s := newStoredSet(t)
		dead := false
		s.boots = func(w *env.World) {
			w.Objects = dyingStore{w.Objects, remote.PartitionPrefix(s.topic), &dead}
		}
		for _, n := range []*server.Node{s.first, s.second, s.third} {
			s.steps(n.Stop, n.Start)
		}
		s.configure(setting)
		s.world.RunFor(2 * testWindow)
		if !dead || s.bucket.Peek(remote.ManifestKey(s.topic)) == nil {
			t.Errorf("%s: no manifest precedes a segment (uploaded: %v)", setting, dead)
		}
		s.expectStored(0, 0)
	}
}

func TestRetentionFreesAFullStore(t *testing.T) {
	suite.LongOnly(t)
	s := newTieredSet(t, "local.retention.ms=1")
	s.write("expired", "kept")
	expired := s.objectWith("expired")
	s.boots = func(w *env.World) {
		w.Objects = fullStore{w.Objects, func() bool { return s.bucket.Peek(expired) != nil }}
	}
	for _, n := range []*server.Node{s.first, s.second, s.third} {
		s.steps(n.Stop, n.Start)
	}
	s.write("new")
	s.expectStored(0, 3)
	s.trimBefore(2)
	s.world.RunFor(10 * time.Second)
	s.expectStored(2, 4)
	s.objectWith("kept")
}

// commitAll commits for each group in coordinators, and updates their nodes.
func (s *tieredSet) commitAll(coordinators []int, metadata string) {
	for from := 0; from < len(coordinators); from += 50 {
		s.do(func(on *task.Task, of *client.Client) {
			for group := from; group < from+50; {
				node := s.nodes[coordinators[group]%len(s.nodes)]
				conn := mustConnect(func() *client.Conn { return of.Broker(on, node.ID) })
				_, r := conn.Call(on, &kmsg.OffsetCommitRequest{Version: 8, Generation: -1,
					Group: fmt.Sprint("group-", 7*group),
					Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "orders",
						Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Metadata: &metadata}}}}})
				if r.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode == 0 {
					group++
				} else {
					coordinators[group]++
				}
			}
		})
	}
}

// The mirror of the offsets omits repeated commits, so 150 idle groups on 50 partitions cause only
// about 10 requests to the store in a simulated hour.
func TestIdleGroupsCauseFewRequests(t *testing.T) {
	suite.LongOnly(t)
	s := &tieredSet{bucket: simobjects.New()}
	s.replicaSet = startReplicaSet(t, s.bucket, nodeIDs(4),
		config.Entry{Name: config.RemoteStorageURL, Value: "s3://bucket"},
		config.Entry{Name: "offsets.topic.num.partitions", Value: "50"},
		config.Entry{Name: "log.roll.ms", Value: "600000"})
	s.configure("remote.storage.enable=true")
	s.call(s.first, &kmsg.FindCoordinatorRequest{CoordinatorKey: "group"})
	s.world.RunFor(5 * time.Second)
	coordinators := make([]int, 150)
	commitFor := func(d time.Duration, metadata string) {
		for end := s.world.Now().Plus(d); s.world.Now() < end; s.world.RunFor(25 * time.Second) {
			s.commitAll(coordinators, metadata)
		}
	}
	commitFor(7*time.Minute, "first") // includes the scan for orphans after an election
	before := s.storeRequests()
	commitFor(time.Hour, "first")
	requests := s.storeRequests() - before
	t.Logf("%d requests in an hour", requests)
	s.commitAll(coordinators, "first")
	if records, _, _ := s.exposureOf(s.first); requests >= 100 || records != 0 {
		t.Errorf("%d requests in an hour, and %d exposed records", requests, records)
	}
	for _, r := range s.first.Shards()[0].Replicas() {
		end := r.Log.LogEndOffset()
		if r.Topic == kafka.ConsumerOffsetsTopic && r.Log.CompactedEndOffset() < end/2 {
			t.Errorf("%s is compacted up to %d of %d", r.Log.Dir(), r.Log.CompactedEndOffset(), end)
		}
	}
	commitFor(time.Minute, "second")
	stored := map[string]int{}
	for _, key := range s.bucket.Keys(remote.TopicsPrefix) {
		for _, metadata := range []string{"first", "second"} {
			stored[metadata] += strings.Count(string(s.bucket.Peek(key)), metadata)
		}
	}
	if groups := len(coordinators); stored["second"] < groups || stored["first"] > 2*groups {
		t.Errorf("the bucket has these commits: %v", stored)
	}
}
