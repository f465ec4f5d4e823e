package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/remote"
	"odradek/dev/testkit/suite"
)

// awaitAdvice awaits a line of the log that matches message and recommends a command. It returns
// the command with its arguments, but without the program's name.
func (b *testBroker) awaitAdvice(t *testing.T, message, command string) (line string) {
	t.Helper()
	pattern := regexp.MustCompile(message + ".*`odradek (" + command + "[^`]*)`")
	suite.Eventually(t, time.Minute, func() error {
		match := pattern.FindStringSubmatch(b.log.String())
		if match == nil {
			return fmt.Errorf("%s is missing from %s", pattern, b.log.String())
		}
		line = match[1]
		return nil
	})
	return line
}

// paste runs a command on a terminal and confirms its prompt. The command must succeed.
func (b *testBroker) paste(t *testing.T, line string) {
	t.Helper()
	output := b.runAtPrompt(t, line, func() string { return "y" })
	if strings.Contains(output, "exit status") {
		t.Fatalf("%s: %s\nlog: %s", line, output, b.log.String())
	}
}

// offload writes a record to a topic with one partition, and waits until it is only remote.
func (b *testBroker) offload(t *testing.T, topic, record string) {
	t.Helper()
	b.mustRun(t, record+"\n", "produce", topic)
	b.awaitOffloaded(t, topic)
}

func (b *testBroker) awaitOffloaded(t *testing.T, topic string) {
	t.Helper()
	offsets := regexp.MustCompile(`"localStart":(\d+),"logEnd":(\d+)`)
	suite.Eventually(t, time.Minute, func() error {
		got := b.runLine(t, "odradek remote describe --json "+topic+unsigned)
		if match := offsets.FindStringSubmatch(got); match == nil || match[1] != match[2] {
			return fmt.Errorf("topic %s has local records: %s\nlog: %s", topic, got, b.log.String())
		}
		return nil
	})
}

// awaitUploads waits until neither the broker nor the controller reports a fault of the store.
func (b *testBroker) awaitUploads(t *testing.T) {
	t.Helper()
	suite.Eventually(t, time.Minute, func() error {
		if got := b.runLine(t, "odradek cluster health"); strings.Contains(got, "cannot up") {
			return fmt.Errorf("%s\nlog: %s", got, b.log.String())
		}
		return nil
	})
}

const offloaded = " -c remote.storage.enable=true -c local.retention.ms=1"

// startOnStore starts a stopped broker with the store in a directory.
func (b *testBroker) startOnStore(t *testing.T, store string) *testBroker {
	t.Helper()
	return startTestBrokerAt(t, b.dir, b.address, storeFlags(store)...)
}

func storeFlags(store string) []string {
	return []string{"--remote.storage.url", "file://" + store,
		"--remote.log.manager.task.interval.ms", "20", "--offsets.topic.num.partitions", "1"}
}

// backUp copies a directory, and returns a function that puts the copy in its place.
func backUp(t *testing.T, dir string) (restore func()) {
	backup := filepath.Join(t.TempDir(), "backup")
	suite.NoError(t, os.CopyFS(backup, os.DirFS(dir)))
	return func() {
		suite.NoError(t, os.RemoveAll(dir))
		suite.NoError(t, os.Rename(backup, dir))
	}
}

// Remedy: controller/janitor/owner.go: remote claim
// Remedy: controller/janitor/owner.go: remote restore
// Remedy: replica/tiering/problems.go: remote claim
// Remedy: replica/tiering/problems.go: remote restore
func TestRemediesForTheStoreOfAnotherCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, c := range []struct{ message, command string }{
		{"does not own remote storage", "remote claim"},
		{"does not own remote storage", "remote restore"},
		{"another cluster owns the bucket", "remote claim"},
		{"another cluster owns the bucket", "remote restore"},
		{"cluster. is corrupt", "remote claim"},
		{"cluster. is missing", "remote claim"},
		{"cluster. is missing", "remote restore"},
	} {
		t.Run(c.message+"/"+c.command, func(t *testing.T) {
			t.Parallel()
			old := startTieredBroker(t)
			old.stop(t)
			store := old.dir + "-remote"
			owner := filepath.Join(store, remote.OwnerKey)
			isMissing := strings.HasSuffix(c.message, "missing")
			if isMissing {
				suite.NoError(t, os.Remove(owner))
			} else if strings.HasSuffix(c.message, "corrupt") {
				suite.NoError(t, os.Truncate(owner, 10))
			}
			b := startTestBroker(t, storeFlags(store)...)
			b.mustRunAll(t, "topics create mine", "produce mine", "consume mine -g readers -n 1")
			if !isMissing { // a tiered topic would take over a store without an owner
				b.mustRunAll(t, "topics alter mine --yes"+offloaded)
			}
			b.paste(t, b.awaitAdvice(t, c.message, c.command))
			b.awaitUploads(t)
			b.eventually(t, "odradek remote describe __consumer_offsets --json", `"lag":0`)
			if c.command == "remote restore" {
				b.expectLines(t, "odradek consume events", "^a\nb\nc\n$")
			}
		})
	}
}

// Remedy: controller/janitor/janitor.go: remote purge
// Remedy: controller/janitor/janitor.go: remote restore
func TestRemediesForTopicsThatTheMetadataHasLost(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t)
	store := b.dir + "-remote"
	b.stop(t)
	restore := backUp(t, b.dir)
	b = b.startOnStore(t, store)
	for _, topic := range []string{"needed", "unneeded"} {
		b.mustRunAll(t, "topics create "+topic+offloaded)
		b.offload(t, topic, "x")
	}
	b.stop(t)
	restore()
	b = b.startOnStore(t, store)
	const unknown = "topics that this cluster does not know"
	b.paste(t, strings.Replace(b.awaitAdvice(t, unknown, "remote restore"), "TOPIC", "needed", 1))
	b.paste(t, strings.Replace(b.awaitAdvice(t, unknown, "remote purge"), "TOPIC", "unneeded", 1))
	b.stop(t)

	b = b.startOnStore(t, store)
	b.mustRunAll(t, "topics create later"+offloaded)
	b.offload(t, "later", "x") // the controller has then inspected the store
	b.expectLines(t, "odradek consume needed", "^x\n$")
	b.expectWithout(t, "remote list", "unneeded")
	if log := b.log.String(); strings.Contains(log, unknown) {
		t.Error(log)
	}
}

// Remedy: controller/janitor/directory.go: remote restore
func TestRemedyForATopicThatAnotherClusterHasRestored(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t)
	store := b.dir + "-remote"
	b.stop(t)
	other := startTestBroker(t, storeFlags(store)...)
	other.paste(t, "remote restore events")
	other.offload(t, "events", "d")
	other.stop(t)

	b = b.startOnStore(t, store)
	b.paste(t, b.awaitAdvice(t, "does not own remote storage", "remote claim"))
	command := b.awaitAdvice(t, "a restored topic has taken over", "remote restore")
	b.paste(t, "topics delete events")
	b.paste(t, command)
	b.offload(t, "events", "e")
	b.awaitUploads(t)
	b.expectLines(t, "odradek consume events", "^a\nb\nc\nd\ne\n$")
}

// The node and the store return to a backup, except for the topic's objects.
//
// Remedy: controller/janitor/directory.go: remote claim
func TestRemedyForATopicOfALaterGeneration(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t)
	store := b.dir + "-remote"
	b.stop(t)
	restoreNode, restoreStore := backUp(t, b.dir), backUp(t, store)
	b = b.startOnStore(t, store)
	b.paste(t, "remote claim --new-generation")
	b.mustRunAll(t, "topics alter events --yes -c retention.ms=-1")
	b.eventually(t, "odradek remote list --json", `"generation":2`)
	b.stop(t)
	restoreTopics := backUp(t, store+"/topics")
	restoreNode()
	restoreStore()
	restoreTopics()

	b = b.startOnStore(t, store)
	b.paste(t, b.awaitAdvice(t, "a later owner has taken over", "remote claim"))
	b.offload(t, "events", "d")
	b.awaitUploads(t)
	b.expectLines(t, "odradek consume events", "^a\nb\nc\nd\n$")
}

// Remedy: controller/janitor/in_use.go: configs alter
// Remedy: replica/tiering/problems.go: remote repair
func TestRemediesForALostStore(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t)
	b.stop(t)
	b = b.startOnStore(t, t.TempDir())
	b.mustRun(t, "d\n", "produce", "events")
	b.paste(t, b.awaitAdvice(t, "not the store that this cluster uses", "configs alter"))
	b.eventually(t, "odradek remote list --json", `"state":"live"`)
	b.paste(t, b.awaitAdvice(t, "tiered storage is failing", "remote repair"))
	b.awaitOffloaded(t, "events")
	b.expectLines(t, "odradek consume events", "d\n", "odradek remote verify events", `\tok\t`)
}

// startDiverged returns a broker that runs on a backup of its disk. Topic events has the records
// a and local in its log, but a and remote in the store.
func startDiverged(t *testing.T) *testBroker {
	store := t.TempDir()
	b := startTestBroker(t, storeFlags(store)...)
	b.mustRunAll(t, "topics create events -c remote.storage.enable=true -c segment.ms=20")
	b.mustRun(t, "a\n", "produce", "events")
	b.eventually(t, "odradek remote describe events --json", `"logEnd":1,"lag":0`)
	b.stop(t)
	restore := backUp(t, b.dir)
	b = b.startOnStore(t, store)
	b.mustRun(t, "remote\n", "produce", "events")
	b.eventually(t, "odradek remote describe events --json", `"logEnd":2,"lag":0`)
	b.stop(t)
	restore()
	b = b.startOnStore(t, store)
	b.mustRun(t, "local\n", "produce", "events")
	return b
}

// Remedy: replica/tiering/problems.go: remote repair
func TestRemedyThatKeepsTheHistoryOfTheStore(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startDiverged(t)
	b.paste(t, b.awaitAdvice(t, "choose a history", "remote repair"))
	b.mustRun(t, "b\n", "produce", "events")
	b.eventually(t, "odradek remote describe events --json", `"logEnd":\d+1,"lag":0`)
	b.awaitUploads(t)
	b.expectLines(t, "odradek consume events", "^a\nremote\nb\n")
}

// The test does not enable tiering again, because uploads start only minutes after a purge.
//
// Remedy: replica/tiering/problems.go: remote purge
func TestRemedyThatKeepsTheLocalHistory(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startDiverged(t)
	command := b.awaitAdvice(t, "choose a history", "remote purge")
	b.paste(t,
		"topics alter events -c remote.storage.enable=false -c remote.log.delete.on.disable=true")
	b.eventually(t, "odradek remote list --json", `"state":"deleted"`)
	b.paste(t, command)
	b.awaitUploads(t)
	b.expectLines(t,
		"odradek remote list --json", `"state":"purging"`,
		"odradek consume events", "^a\nlocal\n$")
}

// startFillableBucket returns the flags for a bucket that rejects all writes while full is set. The
// deletion of a segment clears full.
func startFillableBucket(t *testing.T, full *atomic.Bool) []string {
	objects := s3mem.New()
	suite.NoError(t, objects.CreateBucket("bucket"))
	bucket := gofakes3.New(objects).Server()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut && full.Load() {
			w.WriteHeader(http.StatusInsufficientStorage)
			_, _ = io.WriteString(w, "<Error><Code>XMinioStorageFull</Code></Error>") // the client retries
			return
		}
		if r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, ".segment") {
			full.Store(false)
		}
		bucket.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return strings.Fields("--remote.storage.url s3://bucket/logs" + unsigned +
		" --remote.storage.s3.endpoint " + server.URL)
}

// The topic is deleted after the store has filled up, so the controller cannot mark it as deleted.
//
// Remedy: controller/janitor/failure.go: remote purge
// Remedy: replica/tiering/problems.go: remote purge
func TestRemedyForAFullStore(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	var full atomic.Bool
	b := startTieredBroker(t, startFillableBucket(t, &full)...)
	b.mustRunAll(t, "topics create kept"+offloaded)
	b.offload(t, "kept", "a")
	full.Store(true)
	b.mustRun(t, "b\n", "produce", "kept")
	b.awaitAdvice(t, "the object store is full", "remote purge DELETED")
	b.paste(t, "topics delete events")
	command := b.awaitAdvice(t, "remote storage is full", "remote purge")
	b.paste(t, strings.Replace(command, "TOPIC", "events", 1)+unsigned)
	b.awaitOffloaded(t, "kept")
	b.awaitUploads(t)
}

// Remedy: cmd/odradek/internal/console/overview_attention.go: remote restore
func TestRemedyForAnUnfinishedRestore(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	old := startTieredBroker(t)
	old.stop(t)
	store := old.dir + "-remote"
	b := startTestBroker(t, storeFlags(store)...)
	restore := backUp(t, store+"/topics")
	removeMatching(t, store+"/topics/*/0/*.segment")
	b.expectLines(t, "odradek remote restore --all --yes", "restore is incomplete.*exit status 1")
	restore()

	url := startCommand(t, "console", "--listen", "127.0.0.1:0", "-b", b.address).
		awaitLog(t, `Console: (\S+)`)
	const command = "remote restore --all"
	clitest.ExpectText(t, httpStatusAndBody(t, url), "A restore has not finished", command)
	b.paste(t, command)
	b.expectLines(t, "odradek consume events", "^a\nb\nc\n$")
	suite.Await(t, time.Minute, "the warning ends", func() bool {
		page := httpStatusAndBody(t, url)
		return strings.HasPrefix(page, "200") && !strings.Contains(page, command)
	})
}
