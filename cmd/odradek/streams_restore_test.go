package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
)

// Deleting a topic deletes its offsets, so an input that is restored by name has none.
func TestStreamsAcceptRestore(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	store := t.TempDir()
	f := streamsFixture{t, startTestBroker(t, "--group.initial.rebalance.delay.ms", "0",
		"--remote.storage.url", "file://"+store, "--remote.log.manager.task.interval.ms", "100",
		"--remote.storage.loss.window.ms", "1000")}
	f.broker.mustRunAll(t, "topics create orders -c remote.storage.enable=true",
		"topics create shop-stock-changelog", "produce orders")
	suite.NoError(t, f.process("1", func() {
		suite.Await(t, time.Minute, "the manifest to record the commits", func() bool {
			revisions := strings.Split(f.run("", "consume shop-streams-manifest"), "formatVersion")
			return !strings.Contains(revisions[len(revisions)-1], `"starts"`)
		})
	}))
	suite.Await(t, time.Minute, "the topic in the store", func() bool {
		paths, _ := filepath.Glob(filepath.Join(store, "topics/*/topic")) // the pattern is valid
		return slices.ContainsFunc(paths, func(path string) bool {
			data, err := os.ReadFile(path)
			return err == nil && strings.Contains(string(data), `"orders"`)
		})
	})
	f.expect("streams reset shop --accept-restore", "no differences to accept", "exit status 1")
	f.expect("streams reset shop --accept-restore --store total", "cannot be combined")

	f.expect("topics delete orders --yes", "deleted")
	suite.Await(t, time.Minute, "the restore", func() bool {
		return !strings.Contains(f.run("", "remote restore orders --yes --no-offsets"), "exit status")
	})
	f.expect("streams describe shop", "the topic was restored")
	f.run("b\n", "produce orders")
	err := f.process("1 2", nil)
	const remedy = "streams reset shop --accept-restore --execute"
	if !errors.Is(err, streams.ErrIncompatible) || !strings.Contains(err.Error(), remedy) {
		t.Fatalf("Run returned %v for an input without offsets", err)
	}
	f.expect(remedy, "offset of orders-0 was not restored", "continues at its next start")
	suite.NoError(t, f.process("1 2", nil))
}
