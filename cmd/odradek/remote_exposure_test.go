package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
)

func TestRecordsThatAreOnlyLocalAreShown(t *testing.T) {
	t.Parallel()
	b := startTieredBroker(t)
	b.mustRunAll(t, "topics create trickle -c remote.storage.enable=true", "topics create local")
	b.mustRun(t, "a\nb\n", "produce", "trickle")
	b.mustRun(t, "a\n", "produce", "local")
	b.eventually(t, "odradek remote describe --json", `"trickle","backup":"tiered","records":2,`)
	b.expectLines(t,
		"odradek remote describe", `events\ttiered\t0\t0\t.*local\tnone\t1\t`,
		"tty odradek cluster health", `up to 2 records .* 1 topic without a backup \(local\)`,
		"tty odradek remote describe events", `Every record is in the object store`)
}

func TestStateTopicsAreGuarded(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	b.mustRunAll(t, "topics create shop-streams-manifest shop-sums-changelog web-site-changelog",
		"topics create registry -c state.kind=schemas")
	b.expectLines(t,
		"odradek produce registry", `is internal: it stores the schemas.*--force`,
		"odradek topics alter registry --unset state.kind --dry-run", `end any backup of topic registry`,
		"odradek topics alter shop-sums-changelog -p 9 --yes", `is internal: it stores a store`)
	b.mustRun(t, "a\n", "produce", "web-site-changelog")

	b.mustRunAll(t, "topics create _schemas _schemas_ids shop-sums-repartition",
		"topics create unmarked -p 1 -c cleanup.policy=compact")
	b.mustRun(t, `{"keytype":"NOOP","magic":0}=`, "produce", "unmarked", "--key-separator", "=")
	for _, topic := range []string{"_schemas", "_schemas_ids", "registry", "unmarked"} {
		for _, command := range []string{"topics delete", "topics alter -p 9",
			"topics alter -c cleanup.policy=delete"} {
			b.expectLines(t, "odradek "+command+" --yes "+topic, `of a registry.*--force`)
		}
	}
	b.expectLines(t, "odradek topics alter shop-sums-repartition -c cleanup.policy=compact", `--force`)
	b.mustRunAll(t, "topics delete _schemas --force", "topics delete shop-sums-changelog")
}

func TestHealthShowsTheFailingStoreOfADedicatedController(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	address := loopback.MustFreeAddress(t)
	volume := filepath.Join(t.TempDir(), "unmounted")
	common := []string{"--controller.quorum.voters", "9@" + address,
		"--controller.listener.names", "CONTROLLER", "--remote.log.manager.task.interval.ms", "20",
		"--remote.storage.url", "file://" + filepath.Join(volume, "store")}
	startCommand(t, append([]string{"serve", "--process.roles", "controller", "--node.id", "9",
		"--listeners", "CONTROLLER://" + address, "--log.dirs", t.TempDir(), "--shards", "1"},
		common...)...)
	b := startTestBroker(t, append(common, "--process.roles", "broker", "--node.id", "1")...)
	b.mustRunAll(t, "topics create events -c remote.storage.enable=true")
	const warning = "controller 9 cannot update the metadata in remote storage"
	b.eventually(t, "odradek cluster health", warning)

	suite.NoError(t, os.Mkdir(volume, 0o700))
	suite.Eventually(t, time.Minute, func() error {
		if got := b.runLine(t, "odradek cluster health"); strings.Contains(got, warning) {
			return errors.New(got)
		}
		return nil
	})
}
