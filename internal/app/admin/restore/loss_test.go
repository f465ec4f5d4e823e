package restore_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/internal/app/admin/restore"
	"odradek/internal/remote"
)

// remove deletes the files and directories of the store that match a pattern.
func (s *site) remove(pattern string) {
	s.Helper()
	paths, _ := filepath.Glob(s.path(pattern))
	if len(paths) == 0 {
		s.Fatalf("nothing matches %s", pattern)
	}
	for _, path := range paths {
		s.must(os.RemoveAll(path))
	}
}

func TestLostTopicObjectOfTheOffsets(t *testing.T) {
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
	t.Parallel()
	store, id := lostCluster(t)
	directory := remote.PartitionPrefix(kafka.TopicPartition{Topic: id})
	s := start(t, store)
	s.remove(directory)
	plan := s.restore(named("events"))
	s.expectText(plan.Risks, "no records of partition 0", "group g had read it up to offset 2")
	s.awaitUploads("events")
	s.deleteTopic("events")
	plan, err := s.plan(named("events"))
	s.must(err)
	s.expectText(plan.Warnings, "no records of partition 0", "EMPTY")

	s.remove(directory) // which the first restore is known to have created
	s.expectRejected(named("events"), "all objects in "+directory, "--accept-loss")
	plan = s.restore(restore.Options{Topics: []string{"events"}, AcceptLoss: true})
	s.expectText(plan.Risks, "LOSES all its records")
}

func TestLostBackupOfTheLatestGeneration(t *testing.T) {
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
		s.must(err)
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
	s.must(err)
	s.restore(restore.Options{Topics: []string{"events"}, ID: id})
	s.expect("events", 0, "0:a")
}
