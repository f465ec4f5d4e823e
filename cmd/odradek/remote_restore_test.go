package main

import (
	"os"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

var restoreChanges = []guardedChange{
	{"remote claim", "FENCED", "remote list"},
	{"remote restore events", "topic events (1 partition", "topics list"},
}

func TestRestoreIntoAnotherCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := startTieredBroker(t)
	old.stop(t)
	url := "file://" + old.dir + "-remote"

	startTestBroker(t).expectLines(t,
		"odradek remote restore events", `reports no remote.storage.url.*exit status 1`)
	startTestBroker(t, withStore).expectLines(t,
		"odradek remote restore events", `has no tiered storage.*exit status 1`,
		"odradek remote restore events --yes --remote.storage.url "+url,
		`broker 1 uses the store .*nothing was changed.*--force.*exit status 1`)
	startTestBroker(t, "--remote.storage.url", url, "--remote.storage.recovery.required",
		"false").expectLines(t, "odradek remote restore --all", `without its records.*exit status 1`)

	b := startTestBroker(t, "--remote.storage.url", url)
	b.expectLines(t,
		"odradek remote restore", `or pass --all.*exit status 2`,
		"odradek remote restore events --all", `exit status 2`,
		"odradek remote restore events --id x", `not a topic ID.*exit status 2`,
		"odradek remote restore events -c remote.storage.enable=false", `exit status 2`,
		"odradek remote restore events --replication-factor 0", `exit status 2`,
		"odradek remote restore events typo --yes", `typo: the store has no such topic.*exit status 1`,
		"odradek remote restore events", `FENCED.*pass --yes.*exit status 1`,
		"odradek remote restore events --dry-run --json", `"endOffset":3,.*"id":null,"status":"planned"`)
	b.checkChanges(t, restoreChanges)
	b.expectLines(t,
		"odradek consume events", "^a\nb\nc\n$",
		"odradek remote restore events", `^events\t0\t0\t3\t.*\trestored\t.*nothing was changed`,
		"odradek remote restore --all", `brings back.*pass --yes.*exit status 1`,
		"odradek remote restore --all --yes", `restored 0 tiered topics and the offsets of 0 groups`,
		"odradek remote claim --json", `"generation":2,.*already owns`,
		"odradek remote claim --new-generation --yes --json", `"generation":3,.*"previousGeneration":2`)
}

func TestNewOwnerOfAStoreWithoutABackup(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := startTieredBroker(t)
	old.stop(t)
	if err := os.RemoveAll(old.dir + "-remote/backups"); err != nil {
		t.Fatal(err)
	}
	startTestBroker(t, "--remote.storage.url", "file://"+old.dir+"-remote").expectLines(t,
		"odradek remote restore --all --yes", `backups/1 is missing.*--force.*exit status 1`,
		"odradek remote claim --yes", `claimed`,
		// Without topics, a standalone node's only witness is its log directory.
		"odradek remote purge events --dry-run", `would delete topic events`,
		"odradek remote restore --all --yes --force", `restored 1 tiered topic`,
		"odradek remote restore --all", `backups/1 is missing.*nothing was changed\n$`)
}

func TestTieringRequiresAURLUnlessTheDefaultStoreIsInUse(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	const create = "odradek topics create other -c remote.storage.enable=true"
	startTestBroker(t).expectLines(t, create, `--remote.storage.url.*exit status 1`)

	b := startTieredBroker(t) // its store is in the default directory
	b.stop(t)
	store := b.dir + "-remote"
	suite.NoError(t, os.Rename(store, store+"-away"))
	failed := startCommand(t, "serve", "--listeners", "PLAINTEXT://"+b.address, "--log.dirs", b.dir,
		"--shards", "1")
	if <-failed.status == 0 || !strings.Contains(failed.log.String(), "put back its store") {
		t.Errorf("without its store: %s", failed.log)
	}
	suite.NoError(t, os.Rename(store+"-away", store))
	restartTestBroker(t, b).expectLines(t,
		"odradek consume events", "^a\nb\nc\n$",
		"odradek remote verify events", "\t0\t3\tok\t")
}
