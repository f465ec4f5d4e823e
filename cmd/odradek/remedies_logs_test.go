package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
)

// Remedy: replica/partitions/open_transactions.go: transactions abort
func TestRemedyForATransactionWithoutACoordinator(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	b.mustRun(t, "before\n", "produce", "orders")
	b.leaveOpen(t, "orders", "one")
	b.mustRun(t, "after\n", "produce", "orders")
	b.mustRunAll(t, "topics delete __transaction_state --force")
	b.stop(t)
	b = restartTestBroker(t, b)
	b.expectLines(t, "odradek consume orders --committed", "^before\n$")
	b.paste(t, b.awaitAdvice(t, "has open transactions", "transactions abort"))
	b.expectLines(t, "odradek consume orders --committed", "^before\nafter\n$")
}

// Remedy: replica/replication/repair.go: delete-records
func TestRemedyForACorruptBatchWithoutAReplica(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	for _, record := range []string{"before\n", "victim\n", "after\n"} {
		b.mustRun(t, record, "produce", "events")
	}
	b.stop(t)
	segment := b.dir + "/events-0/00000000000000000000.log"
	corrupt := bytes.Replace(suite.Must(os.ReadFile(segment)), []byte("victim"), []byte("ruined"), 1)
	suite.NoError(t, os.WriteFile(segment, corrupt, 0o600))
	b = restartTestBroker(t, b)
	startCommand(t, "consume", "events", "-b", b.address) // it finds the corruption
	b.paste(t, b.awaitAdvice(t, "cannot repair a corrupt replica", "delete-records"))
	b.expectLines(t, "odradek consume events", "^after\n$")
	suite.Await(t, time.Minute, "the warning ends", func() bool {
		return !strings.Contains(b.runLine(t, "odradek cluster health"), "corrupt")
	})
}

// Remedy: replica/replication/repair.go: remote restore
func TestRemediesForAnUnusableLogWithoutAReplica(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t)
	b.mustRunAll(t, "configs alter topic events local.retention.ms=86400000")
	b.mustRun(t, "d\n", "produce", "events")
	b.mustRun(t, "a\n", "produce", "local")
	b.stop(t)
	for _, dir := range []string{"events-0", "local-0"} {
		removeMatching(t, filepath.Join(b.dir, dir, "*.log"))
	}
	b = restartTestBroker(t, b)
	b.paste(t, b.awaitAdvice(t, "cannot repair a corrupt replica.*remedy=", "remote restore"))
	b.expectLines(t, "odradek consume events", "^a\nb\nc\n")

	b.paste(t, b.awaitAdvice(t, "cannot repair a corrupt replica", "cluster recover"))
	b.mustRun(t, "b\n", "produce", "local")
	b.mustRunAll(t, "cluster health")
}

// startDataNode starts a node that joins a cluster without becoming a voter.
func (b *testBroker) startDataNode(t *testing.T, id, dirs string, flags ...string) *testBroker {
	t.Helper()
	return startTestBrokerAt(t, dirs, loopback.MustFreeAddress(t),
		append(flags, "--process.roles", "broker", "--node.id", id, "--join", b.address)...)
}

// createOn creates a topic with one partition on some brokers, of which one is enough for writes.
func (b *testBroker) createOn(t *testing.T, brokers, topic, flags string) {
	t.Helper()
	b.mustRunAll(t, "topics create "+topic+" -c min.insync.replicas=1 "+flags)
	b.eventually(t, "odradek reassignments start --yes --topic "+topic+" --replicas "+brokers,
		"started|already")
	b.mustRunAll(t, "reassignments wait", "cluster wait --healthy --timeout 1m")
}

// The last in-sync replica has lost the disk of two logs, and has an old copy of one of them on
// another disk. A replica outside the ISR has survived.
//
// Remedy: replica/storage/offline.go: leaders elect
// Remedy: controller/accept_loss.go: leaders elect
func TestRemediesThatElectASurvivingReplica(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	flags := storeFlags(t.TempDir())
	b := startTestBroker(t, append(withControllers(t), flags...)...)
	lost, source := t.TempDir(), t.TempDir()
	kept := t.TempDir() + "," + source
	second := b.startDataNode(t, "2", kept+","+lost, flags...)
	third := b.startDataNode(t, "3", t.TempDir(), flags...)
	b.mustRunAll(t, "cluster wait --healthy --nodes 3 --timeout 1m", "cluster healing mode off")
	b.createOn(t, "2,3", "copied", "")
	b.createOn(t, "2,3", "tiered", "-c remote.storage.enable=true -c remote.log.copy.disable=true")
	b.mustRunAll(t, "log-dirs move copied --broker 2 --to "+source, "produce copied", "produce tiered")
	second.stop(t)
	restore := backUp(t, source)
	second = b.startDataNode(t, "2", second.dir, flags...)
	b.mustRunAll(t, "cluster wait --healthy --nodes 3 --timeout 1m",
		"log-dirs move copied tiered --broker 2 --to "+lost)
	b.mustRun(t, "later\n", "produce", "copied")
	third.stop(t)
	second.stop(t)
	restore()
	b.startDataNode(t, "3", third.dir, flags...)
	const command = "leaders elect --unclean --topic tiered:0"
	b.eventually(t, "odradek remote restore tiered --yes --force", "Run `odradek "+command+"` instead")
	b.paste(t, command)

	second = b.startDataNode(t, "2", kept, flags...)
	advice := second.awaitAdvice(t, "may have a newer copy", "leaders elect")
	b.expectLines(t, "odradek leaders describe --topic copied", `^copied\t0\t\t`) // no leader
	b.paste(t, advice)
	b.expectLines(t, "odradek consume copied", "^pw\nlater\n$", "odradek consume tiered", "^pw\n$")
}

// Remedy: replica/partitions/compaction.go: cluster drain
func TestRemedyForTombstonesThatAReplicaHolds(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	flags := []string{"--log.cleaner.backoff.ms", "20"}
	b := startTestBroker(t, append(withControllers(t), flags...)...)
	second := b.startDataNode(t, "2", t.TempDir(), flags...)
	b.startDataNode(t, "3", t.TempDir(), flags...)
	b.mustRunAll(t, "cluster wait --healthy --nodes 3 --timeout 1m")
	b.createOn(t, "1,2", "table",
		"-c cleanup.policy=compact -c delete.retention.ms=1 -c max.compaction.lag.ms=20")
	second.stop(t)
	b.mustRun(t, "NULL\n", "produce", "table", "--key", "deleted", "--null", "NULL")
	const warning = "keeping expired tombstones"
	suite.Await(t, time.Minute, "a pass after the tombstone has expired", func() bool {
		b.mustRunAll(t, "produce table --key kept")
		return strings.Contains(b.log.String(), warning)
	})
	const consume = "odradek consume table --json"
	b.expectLines(t, consume, "deleted.*kept")
	b.paste(t, b.awaitAdvice(t, warning, "cluster drain"))
	b.eventually(t, consume, `^[^\n]*kept[^\n]*\n$`)
}
