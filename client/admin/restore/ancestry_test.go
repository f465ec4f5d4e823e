package restore_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/restore"
	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

const schemasTopic = "_schemas"

func (s *site) ancestry(topics ...string) ancestry.Report {
	s.Helper()
	q := kmsg.NewPtrMetadataRequest()
	ancestry.Request(q)
	response, err := q.RequestWith(s.Context(), s.client)
	suite.NoError(s, err)
	report, err := ancestry.Read(response, topics)
	suite.NoError(s, err)
	return report
}

func (s *site) expectAncestors(topic string, want ...ancestry.Ancestor) {
	s.Helper()
	if got := s.ancestry(topic).Topics[0].Ancestors; !reflect.DeepEqual(got, want) {
		s.Fatalf("topic %s has the ancestors %+v, want %+v", topic, got, want)
	}
}

func (s *site) expectCluster(want ancestry.Cluster) {
	s.Helper()
	if got := s.ancestry().Cluster; got != want {
		s.Fatalf("the cluster has %+v, want %+v", got, want)
	}
}

// awaitObject waits until an object of the store satisfies a condition.
func awaitObject[T any](s *site, key string, holds func(*T) bool) {
	s.Helper()
	s.eventually(func() error {
		var value T
		if err := s.read(key, &value); err != nil || holds(&value) {
			return err
		}
		return fmt.Errorf("%s is %+v", key, value)
	})
}

// awaitRestoredBackup waits for a backup from after the end of the restore.
func (s *site) awaitRestoredBackup(generation int64) {
	s.Helper()
	want := ancestry.Cluster{Generation: generation}
	awaitObject(s, remote.BackupKey(generation),
		func(b *remote.Backup) bool { return b.Restore == want })
}

// platform is a lost cluster with a tiered, an untiered and a state topic, a group and a queue.
type platform struct {
	store string
	ids   map[string]kafka.TopicID
}

func lostPlatform(t *testing.T) platform {
	old := start(t, t.TempDir())
	old.configureQueue("q")
	old.configureQueue("recent")
	old.CreateTopic("plain", 2)
	old.createTiered("events", 1)
	old.CreateTopic(schemasTopic, 1, "cleanup.policy=compact")
	old.produce(old.client, "events", 0, "a", "b", "c")
	old.produce(old.client, schemasTopic, 0, "order=1")
	old.commit("g", "events", 0, 2)
	old.commit("g", "plain", 0, 7)
	old.resetQueue("q", "events", 1)
	old.resetQueue("q", "plain", 7)
	p := platform{old.store, map[string]kafka.TopicID{"plain": old.topicID("plain")}}
	for _, name := range []string{"events", schemasTopic, offsetsTopic, kafka.ShareGroupStateTopic} {
		old.awaitUploads(name)
		p.ids[name] = old.topicID(name)
		awaitObject(old, remote.TopicKey(remote.TopicPrefix(p.ids[name])),
			func(o *remote.Topic) bool { return name == "events" || o.Manifests == o.Partitions })
	}
	awaitObject(old, remote.BackupKey(1),
		func(b *remote.Backup) bool { return len(b.Tiered) == 2 && b.QueueMirror != remote.ID{} })
	old.Kill()
	return p
}

func (s *site) resetQueue(group, topic string, offset int64) {
	s.Helper()
	q := &kmsg.AlterShareGroupOffsetsRequest{GroupID: group,
		Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: topic,
			Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: offset}}}}}
	s.eventually(func() error {
		r, err := q.RequestWith(s.Context(), s.client)
		if err == nil && r.ErrorCode != 0 {
			return kafka.ErrorCode(r.ErrorCode)
		}
		return err
	})
}

func (s *site) expectQueue(topic string, partition int32, want int64) {
	s.Helper()
	q := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	q.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: "q",
		Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{
			{Topic: topic, Partitions: []int32{partition}}}}}
	r, err := q.RequestWith(s.Context(), s.client)
	suite.NoError(s, err)
	if got := r.Groups[0].Topics[0].Partitions[0].StartOffset; got != want {
		s.Fatalf("the queue starts %s-%d at offset %d, want %d", topic, partition, got, want)
	}
}

func TestPlatform(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	p := lostPlatform(t)
	for name, test := range map[string]func(*testing.T, platform){"disasters": testThreeDisasters,
		"placeholders": testPlaceholders, "race": testWriteRacesTheReplacement, "skip": testSkip,
		"name": testRestoreByName, "lost": testLostStateDirectories, "members": testMembersLeave,
		"interrupted": testInterruptedReplacement, "schemas": testReusedSchemaIDs,
		"sealed": testSealedTopicStays, "pause": testPauseNeedsConsent, "queues": testUnknownQueues} {
		t.Run(name, func(t *testing.T) { test(t, platform{copyStore(t, p.store), p.ids}) })
	}
}

func testThreeDisasters(t *testing.T, p platform) {
	events := []ancestry.Ancestor{{ID: p.ids["events"], Ends: []int64{3}}}
	plain := []ancestry.Ancestor{{ID: p.ids["plain"], NotBackedUp: true}}
	for round := range int64(3) {
		s := start(t, p.store)
		s.restore(restore.Options{})
		_, err := s.admin.AlterBrokerConfigsState(t.Context(), nil)
		suite.NoError(s, err)
		_, err = s.admin.AlterTopicConfigsState(t.Context(), nil, "plain")
		suite.NoError(s, err)
		s.expectCluster(ancestry.Cluster{Generation: 2 + round})
		s.expectAncestors("events", events...)
		s.expectAncestors("plain", plain...)
		s.expectQueue("events", 0, 1)
		s.produce(s.client, "events", 0, "more")
		s.awaitUploads("events")
		events = append(events, ancestry.Ancestor{ID: s.topicID("events"), Ends: []int64{4 + round}})
		plain = append(plain, ancestry.Ancestor{ID: s.topicID("plain"), NotBackedUp: true})
		s.awaitRestoredBackup(2 + round)
		s.Kill()
		if round == 1 {
			s.rewindBackup(3)
		}
	}
}

// rewindBackup replaces a backup by one from the beginning of its cluster's restore.
func (s *site) rewindBackup(generation int64) {
	suite.NoError(s, s.inTask(s.Context(), func(t *task.Task, c *restore.Client) error {
		backup, err := c.Bucket.Backup(t, generation)
		if err != nil {
			return err
		}
		return c.Bucket.SwapBackup(t, &remote.Backup{Metadata: backup.Metadata, Version: backup.Version})
	}))
}

// createPlaceholders does what services and clients do in an empty cluster.
func (s *site) createPlaceholders() {
	s.CreateTopic("events", 3)
	s.CreateTopic("plain", 1)
	s.CreateTopic(schemasTopic, 1, "cleanup.policy=compact")
	s.produce(s.connect(), schemasTopic, 0, `{"keytype":"NOOP"}=`)
	s.commit("g", "events", 0, 0)
}

func (s *site) expectPlatform() {
	s.Helper()
	s.expectOffsets("g", "events-0:2", "plain-0:0")
	s.expectQueue("events", 0, 1)
	s.expectQueue("plain", 0, 0)
	s.expectQueue("plain", 1, 0)
	s.expect(schemasTopic, 0, "0:order=1")
	s.expect("events", 0, "0:a", "1:b", "2:c")
	s.expect("plain", 1)
}

func testPlaceholders(t *testing.T, p platform) {
	s := start(t, p.store, nodetest.Nodes(suite.Size(1, 3)), nodetest.Setting("shards", "2"))
	s.createPlaceholders()
	s.expectText(s.restore(restore.Options{}).Risks, "are replaced: _schemas, events, plain")
	s.expectPlatform()
	s.awaitUploads(schemasTopic)
	if plan := s.restore(restore.Options{}); len(plan.Topics) != 2 || plan.Restored() > 0 {
		t.Errorf("another run has the effects %q", plan.Effects())
	}
}

func testInterruptedReplacement(t *testing.T, p platform) {
	for stop, finished := 1, false; !finished; stop += suite.Size(9, 1) {
		t.Run(fmt.Sprint(stop), func(t *testing.T) {
			s := start(t, copyStore(t, p.store))
			s.createPlaceholders()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			writes := 0
			s.wrote = func(t *task.Task) {
				writes++
				if writes >= stop {
					cancel()
					t.Sleep(time.Hour)
				}
			}
			_, err := s.try(ctx, restore.Options{})
			finished = !errors.Is(err, context.Canceled)
			s.wrote = nil
			s.eventually(func() error { // a request of the first run may still take effect
				_, err := s.try(t.Context(), restore.Options{})
				return err
			})
			s.expectCluster(ancestry.Cluster{Generation: 2})
			s.expectAncestors("events", ancestry.Ancestor{ID: p.ids["events"], Ends: []int64{3}})
			s.expectPlatform()
		})
	}
}

func testWriteRacesTheReplacement(t *testing.T, p platform) {
	s := start(t, p.store)
	s.createPlaceholders()
	var sealed error
	s.intercept = func(q kmsg.Request) {
		creation, ok := q.(*kmsg.CreateTopicsRequest)
		if !ok || creation.ValidateOnly || creation.Topics[0].Topic != "plain" {
			return
		}
		sealed = s.connect().ProduceSync(t.Context(), &kgo.Record{Topic: "plain"}).FirstErr()
		s.produce(s.connect(), schemasTopic, 0, "new=1") // which is not sealed yet
	}
	_, err := s.try(t.Context(), restore.Options{})
	s.expectText(sealed, "MESSAGE_TOO_LARGE")
	s.expectText(err, "registry in topic _schemas was used", "cached those IDs")
	s.expectAncestors("events")
	s.expectCluster(ancestry.Cluster{Generation: 2, Unfinished: true})
	s.expect(schemasTopic, 0, `0:{"keytype":"NOOP"}=`, "1:new=1")

	s.awaitUploads(schemasTopic)
	s.deleteTopic(schemasTopic)
	s.restore(restore.Options{})
	s.expectCluster(ancestry.Cluster{Generation: 2})
	s.expectPlatform()
}

func testSkip(t *testing.T, p platform) {
	s := start(t, p.store)
	s.createTiered("events", 1)
	s.produce(s.client, "events", 0, "new")
	_, err := s.try(t.Context(), restore.Options{})
	s.expectText(err, "topic events: the cluster has a topic")
	s.expectCluster(ancestry.Cluster{Generation: 2, Unfinished: true})
	s.expectRejected(restore.Options{Skip: []string{"typo"}}, "cannot skip topic typo")
	s.expectText(s.restore(restore.Options{Skip: []string{"events"}}).Risks, "NOT restored")
	s.expectCluster(ancestry.Cluster{Generation: 2})
	s.expectAncestors("events")

	s.awaitUploads("events")
	s.deleteTopic("events") // which must not hide the lost topic
	s.restore(restore.Options{})
	s.expectPlatform()
}

func testRestoreByName(t *testing.T, p platform) {
	s := start(t, p.store)
	s.CreateTopic("events", 1)
	s.expectText(s.restore(named("events")).Warnings, "the schemas in topic _schemas are not restored")
	s.expectCluster(ancestry.Cluster{Generation: 2})
	s.expectQueue("events", 0, 1)
	s.deleteTopic("events")
	s.CreateTopic("events", 1)
	s.expectAncestors("events")
}

func testLostStateDirectories(t *testing.T, p platform) {
	for _, name := range []string{offsetsTopic, schemasTopic, kafka.ShareGroupStateTopic} {
		s := start(t, copyStore(t, p.store))
		directory := remote.PartitionPrefix(kafka.TopicPartition{Topic: p.ids[name]})
		s.remove(directory)
		s.expectRejected(named("events", schemasTopic), "all objects in "+directory, "--accept-loss")
		if name == kafka.ShareGroupStateTopic {
			plan := s.restore(restore.Options{AcceptLoss: true})
			s.expectText(plan.Risks, "share group q gets ALL records")
			s.expectQueue("events", 0, 0)
		}
	}
}

func testMembersLeave(t *testing.T, p platform) {
	s := start(t, p.store)
	s.CreateTopic("other", 1)
	s.produce(s.client, "other", 0, "end=")
	member := s.connect(kgo.ConsumerGroup("g"), kgo.ConsumeTopics("other"), kgo.DisableAutoCommit())
	s.consume(member)
	s.intercept = func(q kmsg.Request) {
		if _, lists := q.(*kmsg.ListGroupsRequest); lists && s.ancestry().Unfinished {
			member.LeaveGroup()
		}
	}
	s.expectText(s.restore(restore.Options{}).Warnings, "these groups have members: g")
	s.expectPlatform()
}

func testReusedSchemaIDs(t *testing.T, p platform) {
	s := start(t, p.store)
	s.createPlaceholders()
	s.produce(s.client, schemasTopic, 0, "refund=1")
	s.expectRejected(restore.Options{}, "cached those IDs", "odradek topics delete _schemas")
	s.expectText(s.restore(restore.Options{Skip: []string{schemasTopic}}).Risks, "WRONG schema")
}

func testSealedTopicStays(t *testing.T, p platform) {
	s := start(t, p.store)
	s.createPlaceholders()
	rejectCreations := func(validations bool) {
		s.intercept = func(q kmsg.Request) {
			c, ok := q.(*kmsg.CreateTopicsRequest)
			if ok && (validations || !c.ValidateOnly) && s.ancestry().Unfinished {
				c.Topics[0].ReplicationFactor = 9
			}
		}
		_, err := s.try(t.Context(), restore.Options{})
		s.expectText(err, "INVALID_REPLICATION_FACTOR")
		s.intercept = nil
	}
	rejectCreations(true)
	s.expect("plain", 0) // which was not sealed
	rejectCreations(false)
	plan := s.restore(restore.Options{Skip: []string{"events"}})
	s.expectText(plan.Warnings, "odradek topics alter events --unset max.message.bytes")
}

func testPauseNeedsConsent(t *testing.T, p platform) {
	s := start(t, p.store)
	s.restore(named("events"))
	s.expectText(s.restore(restore.Options{}).Risks, "PAUSE")
	if plan := s.restore(restore.Options{}); plan.HasWork() || len(plan.Risks) > 0 {
		t.Errorf("a healthy cluster has the effects %q and the risks %q", plan.Effects(), plan.Risks)
	}
}

func (s *site) configureQueue(group string) {
	s.Helper()
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceName: group,
		ResourceType: kmsg.ConfigResourceTypeGroupConfig,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: new("latest")}}}}
	_, err := q.RequestWith(s.Context(), s.client)
	suite.NoError(s, err)
}

// Neither group has progress in the store, but "recent" has chosen to start at the latest offset.
func testUnknownQueues(t *testing.T, p platform) {
	s := start(t, p.store)
	s.restore(restore.Options{})
	s.produce(s.client, "events", 0, "end=")
	s.expectText(s.consume(s.connect(kgo.ShareGroup("lost"), kgo.ConsumeTopics("events"))),
		"0:a", "1:b", "2:c")

	recent := s.connect(kgo.ShareGroup("recent"), kgo.ConsumeTopics("events"))
	var got []*kgo.Record
	s.eventually(func() error {
		s.produce(s.client, "events", 0, "new")
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		if got = recent.PollFetches(ctx).Records(); len(got) == 0 {
			return errors.New("the group has received nothing")
		}
		return nil
	})
	if string(got[0].Value) != "new" {
		t.Errorf("the group has started at offset %d", got[0].Offset)
	}
}
