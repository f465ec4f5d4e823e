package main

import (
	"os"
	"path/filepath"
	"testing"

	"odradek/dev/testkit/suite"
)

func removeMatching(t *testing.T, pattern string) {
	t.Helper()
	names := suite.Must(filepath.Glob(pattern))
	if len(names) == 0 {
		t.Fatalf("no file matches %s", pattern)
	}
	for _, name := range names {
		suite.NoError(t, os.RemoveAll(name))
	}
}

// The test runs the command that the broker's error and the health report name.
//
// Remedy: replica/storage/bucket.go: cluster recover
// Remedy: client/admin/lost_logs.go: cluster recover
func TestRecoverStartsLostPartitionsEmpty(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t, "--offsets.topic.num.partitions", "1")
	b.mustRunAll(t, "topics create events -p 1", "topics create kept -p 1")
	b.mustRun(t, "a\nb\n", "produce", "events")
	b.mustRun(t, "k\n", "produce", "kept")
	b.mustRunAll(t, "consume events -g readers -n 2")
	b.stop(t)
	removeMatching(t, b.dir+"/events-0")
	removeMatching(t, b.dir+"/__consumer_offsets-0")
	b = restartTestBroker(t, b)
	command := b.awaitLog(t, "events-0: .*`(odradek cluster recover 1 --execute)`")
	b.expectLines(t,
		"odradek cluster health", "`"+command+"`.*exit status 1",
		"odradek cluster recover 1", `events-0\t\tall\n.*1 intact.* 2 completely lost.*dry run`,
		command, `pass --yes.*exit status 1`,
		command+" --yes", `elected a leader for 2 partitions\n$`)
	b.mustRunAll(t, "cluster health")
	b.mustRun(t, "c\n", "produce", "events")
	b.expectLines(t,
		"odradek consume events -g readers -n 1", "^c\n",
		"odradek consume kept --until-end", "^k\n")
}

func TestRecoverFailsIfAPartitionStaysOffline(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, quorum := startVoter(t)
	down := b.startObserver(t, "2", quorum)
	b.mustRunAll(t, "topics create events -p 2 -r 1")
	down.stop(t)
	b.eventually(t, "odradek cluster recover 2 --yes",
		`(?s)still offline: events-[01].*start those brokers.*exit status 1`)
}

func TestTieredTopicKeepsTheRecordsInTheBucket(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t, withStore, "--remote.log.manager.task.interval.ms", "20")
	b.mustRunAll(t, "topics create events -p 1 -c remote.storage.enable=true -c segment.ms=100")
	b.mustRun(t, "a\nb\n", "produce", "events")
	b.eventually(t, "odradek remote describe events --json", `"logEnd":2,"lag":0`)
	b.stop(t)
	removeMatching(t, b.dir+"/events-0/00000000000000000000.*")
	b.expectLines(t, "odradek dump-log --verify DATA/events-0", `starts this log at offset 2`)
	b = restartTestBroker(t, b)
	b.expectLines(t,
		"odradek topics describe events --json", `"localStart":2`,
		"odradek consume events --until-end", "^a\nb\n")
	b.stop(t)
	removeMatching(t, b.dir+"/events-0")
	b = restartTestBroker(t, b)
	b.mustRunAll(t, "leaders elect --unclean --topic events --yes")
	b.eventually(t, "odradek consume events --until-end", "a\nb\n")
}
