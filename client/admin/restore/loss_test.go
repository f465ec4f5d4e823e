package restore_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/client/admin/restore"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// remove deletes the files and directories of the store that match a pattern.
func (s *site) remove(pattern string) {
	s.Helper()
	paths, _ := filepath.Glob(s.path(pattern))
	if len(paths) == 0 {
		s.Fatalf("nothing matches %s", pattern)
	}
	for _, path := range paths {
		suite.NoError(s, os.RemoveAll(path))
	}
}

func TestLostTopicObjectOfTheOffsets(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := start(t, t.TempDir())
	old.createTiered("events", 1)
	old.createTiered("table", 1, "cleanup.policy=compact")
	old.produce(old.client, "events", 0, "a", "b")
	old.produce(old.client, "table", 0, "a=1")
	old.commit("g", "events", 0, 1)
	old.awaitUploads("events", "table", offsetsTopic)
	mirror := remote.TopicPrefix(old.topicID(offsetsTopic))
	table := remote.TopicPrefix(old.topicID("table"))
	old.Kill()
	old.remove(remote.TopicKey(mirror))
	old.remove(remote.TopicKey(table))

	s := start(t, copyStore(t, old.store))
	_, err := s.try(t.Context(), restore.Options{})
	if s.expectText(err, table); strings.Contains(err.Error(), mirror) {
		t.Errorf("the mirror counts as a topic: %v", err)
	}
	s.expectOffsets("g", "events-0:1")

	old.remove(mirror + "*/*.segment")
	s = start(t, old.store)
	s.expectRejected(named("events"), "may be in "+mirror, "--accept-loss")
	plan := s.restore(restore.Options{Topics: []string{"events"}, AcceptLoss: true})
	s.expectText(plan.Warnings, "lost or outdated")
}

func TestLostPartitionDirectory(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	store, id := lostCluster(t)
	directory := remote.PartitionPrefix(kafka.TopicPartition{Topic: id})
	s := start(t, store)
	s.remove(directory)
	s.expectRejected(named("events"), "all objects in "+directory, "--accept-loss")
	plan := s.restore(restore.Options{Topics: []string{"events"}, AcceptLoss: true})
	s.expectText(plan.Risks, "no records of partition 0", "group g had read it up to offset 2")
	s.awaitUploads("events")
	s.deleteTopic("events")
	plan, err := s.plan(named("events"))
	suite.NoError(s, err)
	s.expectText(plan.Warnings, "no records of partition 0", "EMPTY")

	s.remove(directory) // which the first restore is known to have created
	s.expectRejected(named("events"), "all objects in "+directory, "--accept-loss")
	plan = s.restore(restore.Options{Topics: []string{"events"}, AcceptLoss: true})
	s.expectText(plan.Risks, "LOSES all its records")
}

func TestLostBackupOfTheLatestGeneration(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	store, _ := lostCluster(t)
	second := start(t, store)
	second.restore(restore.Options{})
	second.awaitUploads("events")
	second.eventually(func() error { return second.read(remote.BackupKey(2), new(remote.Backup)) })
	second.Kill()

	s := start(t, store)
	objections := func(options restore.Options) []string {
		plan, err := s.plan(options)
		suite.NoError(s, err)
		return plan.Objections
	}
	intact := objections(restore.Options{})
	s.remove(remote.BackupKey(2))
	s.expectText(objections(restore.Options{}), "backups/2 is missing", "--backup-generation 1")
	if got := append(intact, objections(restore.Options{BackupGeneration: 1})...); len(got) > 0 {
		t.Errorf("got %q", got)
	}
	s.remove(remote.BackupKey(1))
	s.expectText(objections(restore.Options{}), "backups/2 is missing", "unprotected")
}

func TestAdviceForADisabledTopic(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := start(t, t.TempDir())
	old.createTiered("other", 1)
	old.createTiered("events", 1, "remote.log.delete.on.disable=true")
	old.produce(old.client, "events", 0, "a")
	old.awaitUploads("events")
	id := old.topicID("events")
	old.setConfig("events", config.RemoteStorageEnable, "false")
	old.eventually(func() error {
		var backup remote.Backup
		if _ = old.read(remote.BackupKey(1), &backup); len(backup.Topics) == 0 {
			return os.ErrNotExist
		}
		return old.checkState(id, remote.Deleted)
	})
	old.Kill()

	s := start(t, old.store)
	s.expectText(s.restore(restore.Options{}).Warnings, "delete the EMPTY untiered topic",
		"restore events --id "+id.String())
	_, err := s.admin.DeleteTopic(t.Context(), "events")
	suite.NoError(s, err)
	s.restore(restore.Options{Topics: []string{"events"}, ID: id})
	s.expect("events", 0, "0:a")
}

// awaitBackup waits until a generation's backup lists the mirror and a number of tiered topics.
func (s *site) awaitBackup(generation int64, topics int) {
	s.Helper()
	s.eventually(func() error {
		var b remote.Backup
		err := s.read(remote.BackupKey(generation), &b)
		if err == nil && (len(b.Tiered) != topics || b.Mirror == remote.ID{}) {
			err = fmt.Errorf("the backup lists %v and the mirror %v", b.Tiered, b.Mirror)
		}
		return err
	})
}

func TestLostTopicDirectory(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := start(t, t.TempDir())
	for _, name := range []string{"a", "b", "purged"} {
		old.createTiered(name, 1)
		old.produce(old.client, name, 0, "x")
	}
	old.commit("g", "b", 0, 1)
	old.awaitUploads("a", "b", "purged", offsetsTopic)
	old.awaitBackup(1, 3)
	a, purged := remote.TopicPrefix(old.topicID("a")), remote.TopicPrefix(old.deleteTopic("purged"))
	old.awaitBackup(1, 2)
	old.Kill()
	old.remove(a)
	old.remove(purged)

	s := start(t, old.store)
	for range 2 { // it fails until the loss is accepted
		plan, err := s.try(t.Context(), restore.Options{})
		if s.expectText(err, "restore topic a", a, "--accept-loss"); len(plan.Topics) != 2 {
			t.Fatalf("%d topics: %v", len(plan.Topics), err)
		}
	}
	s.expect("b", 0, "0:x")
	s.expectText(s.restore(restore.Options{AcceptLoss: true}).Risks, "topic a is NOT restored")
	s.remove(remote.TopicPrefix(s.deleteTopic("b")))
	if plan := s.restore(restore.Options{}); plan.HasWork() {
		t.Errorf("a finished restore has work: %q", plan.Effects())
	}
	s.expectText(s.restore(restore.Options{BackupGeneration: 1}).Warnings, "topic b is not restored")
}

func TestLostDirectoryOfTheOffsets(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	store, _ := lostCluster(t)
	second := start(t, store)
	second.restore(restore.Options{})
	second.commit("g", "events", 0, 3)
	second.awaitUploads("events", offsetsTopic)
	second.awaitBackup(2, 1)
	mirror := remote.TopicPrefix(second.topicID(offsetsTopic))
	second.Kill()
	second.remove(mirror)

	s := start(t, store)
	s.expectRejected(named("events"), mirror, "--accept-loss")
	s.expectText(s.restore(restore.Options{AcceptLoss: true}).Warnings, "lost or outdated")
	s.expectOffsets("g", "events-0:2")
}

func TestLostBackupIsNotReplacedByALaterOne(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	store, _ := lostCluster(t)
	second := start(t, store)
	second.remove(remote.BackupKey(1))
	plan, err := second.plan(named("events"))
	suite.NoError(second, err)
	second.expectText(plan.Risks, "may be unprotected", "backups/1")
	second.claim()
	second.createTiered("other", 1)
	second.eventually(func() error { return second.read(remote.BackupKey(2), new(remote.Backup)) })
	_, err = second.plan(restore.Options{BackupGeneration: 1})
	if second.expectText(err, "backups/1"); strings.Contains(err.Error(), "--backup-generation") {
		t.Errorf("the cluster's own backup is advised: %v", err)
	}
	second.expectRejected(restore.Options{BackupGeneration: 2}, "this cluster's own")
	second.Kill()

	s := start(t, store)
	for _, generation := range []int64{0, 2} {
		plan, err = s.plan(restore.Options{BackupGeneration: generation})
		suite.NoError(s, err)
		s.expectText(plan.Objections, "backups/1 is missing", "unprotected")
	}
}

func TestLostPageOrInnerSegment(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := start(t, t.TempDir())
	old.createTiered("events", 1)
	for _, value := range []string{"a", "b", "c", "d"} {
		old.produce(old.client, "events", 0, value)
		old.awaitUploads("events")
	}
	id := kafka.TopicPartition{Topic: old.topicID("events")}
	old.Kill()
	var entries []remote.Entry
	suite.NoError(old, old.inTask(t.Context(), func(t *task.Task, c *restore.Client) error {
		m, err := c.Bucket.Manifest(t, id)
		if err != nil {
			return err
		}
		next := m.Next(m.Writer)
		entries, next.Entries, next.End, c.Bucket.PageEntries = m.Entries, nil, 0, 2
		for _, e := range entries {
			err = errors.Join(err, c.Bucket.Append(t, next, &remote.Upload{Entry: e}))
		}
		return errors.Join(err, c.Bucket.Commit(t, next))
	}))
	directory := remote.PartitionPrefix(id)

	s := start(t, copyStore(t, old.store))
	s.remove(directory + entries[1].Name.String())
	plan, err := s.plan(named("events"))
	suite.NoError(s, err)
	s.expectText(plan.Risks, "LACKS at least the offsets 1 to 1")
	s.restore(restore.Options{Topics: []string{"events"}, AcceptLoss: true})
	s.expectAncestors("events", ancestry.Ancestor{ID: id.Topic, Ends: []int64{4}, HasLoss: true})
	s.expect("events", 0, "0:a", "2:c", "3:d")

	// The lost cluster had accepted the loss.
	s = start(t, copyStore(t, old.store))
	s.remove(directory + entries[1].Name.String())
	suite.NoError(s, s.inTask(t.Context(), func(t *task.Task, c *restore.Client) error {
		return c.Bucket.Rebuild(t, id, false, c.Now())
	}))
	s.restore(named("events"))
	s.expectAncestors("events", ancestry.Ancestor{ID: id.Topic, Ends: []int64{4}, HasLoss: true})

	s = start(t, old.store)
	s.remove(directory + "*.page")
	s.expectRejected(named("events"), ".page", "--accept-loss")
	plan = s.restore(restore.Options{Topics: []string{"events"}, AcceptLoss: true})
	if s.expectText(plan.Risks, "is rebuilt"); !plan.Topics[0].Partitions[0].Rebuilt {
		t.Error("the partition is not reported as rebuilt")
	}
	s.expectAncestors("events", ancestry.Ancestor{ID: id.Topic, Ends: []int64{4}})
	s.expect("events", 0, "0:a", "1:b", "2:c", "3:d")
}

// archive lists the first segment of each partition with an archive class.
type archive struct {
	link
	retrieved bool
}

func isFirstSegment(key string) bool { return strings.Contains(key, "/00000000000000000000-") }

func (a archive) List(t *task.Task, q env.ListRequest) (env.ObjectPage, error) {
	page, err := a.link.List(t, q)
	for i, e := range page.Entries {
		if isFirstSegment(e.Key) {
			page.Entries[i].ArchiveClass = "GLACIER"
		}
	}
	return page, err
}

func (a archive) GetRange(t *task.Task, q env.RangeRequest) (env.ObjectRange, error) {
	if isFirstSegment(q.Key) && !a.retrieved {
		return env.ObjectRange{}, env.ErrArchived
	}
	return a.link.GetRange(t, q)
}

func TestArchivedSegment(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	store, _ := lostCluster(t)
	s := start(t, store)
	for retrieved, want := range map[bool]error{false: env.ErrArchived, true: nil} {
		err := s.inTask(t.Context(), func(t *task.Task, c *restore.Client) error {
			c.Bucket.Store = archive{c.Bucket.Store.(link), retrieved}
			_, err := c.Plan(t, restore.Options{Topics: []string{"events"}, AcceptLoss: true})
			return err
		})
		if !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}
