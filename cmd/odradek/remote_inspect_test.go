package main

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
)

// startTieredBroker returns a broker whose topic "events" has 3 records, which are only remote.
func startTieredBroker(t *testing.T, settings ...string) *testBroker {
	if !slices.Contains(settings, "--remote.storage.url") {
		settings = append(settings, withStore)
	}
	b := startTestBroker(t, append(settings, "--remote.log.manager.task.interval.ms", "20")...)
	b.createOffloaded(t)
	return b
}

func (b *testBroker) createOffloaded(t *testing.T) {
	b.mustRunAll(t, "topics create events -c remote.storage.enable=true -c local.retention.ms=1")
	b.mustRun(t, "a\nb\nc\n", "produce", "events")
	b.eventually(t, "odradek topics describe events --json", `"localStart":3`)
}

// expectLines runs each command, and matches its output with the pattern that follows it.
func (b *testBroker) expectLines(t *testing.T, pairs ...string) {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if got := b.runLine(t, pairs[i]); !regexp.MustCompile("(?s)" + pairs[i+1]).MatchString(got) {
			t.Errorf("%s: got %s, want %s", pairs[i], got, pairs[i+1])
		}
	}
}

func TestTieredTopicIsInspectedWithAndWithoutItsCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t)
	const store = " --remote.storage.url file://DATA-remote"
	b.expectLines(t,
		"odradek remote describe events --json", `"localStart":3,"logEnd":3,"lag":0`,
		"tty odradek remote list", `belongs to cluster .*events .* live`,
		"odradek topics describe events --json", `"size":0,"remoteSize":[1-9].*"localStart":3}`,
		"odradek topics describe events", `^events(\t\d+){8}\n$`,
		"odradek log-dirs events --json", `"size":0,"remoteSize":[1-9]`,
		"odradek topics delete events --dry-run", `3 records, [1-9]\d+ B.*keep the uploaded records`,
		"odradek consume events", "^a\nb\nc\n$",
		"odradek remote describe other", `has no topic other.*exit status 1`,
		"odradek remote list --remote.storage.url=", `empty.*exit status 2`)
	b.stop(t)
	b.expectLines(t,
		"odradek remote describe events"+store, `^events\t0\t0\t3\t\d+\t\d\t\d+\t\t\t\t\n$`,
		"odradek remote verify events"+store, `^events\t0\t0\t3\tok\t[^\n]*\n$`,
		"odradek remote download events --to DATA-copy"+store, `^events\t0\t0\t3\t.*downloaded`,
		"odradek dump-log DATA-copy/events-0", `^batch\t0\t0\t`)

	segments, _ := filepath.Glob(b.dir + "-remote/topics/*/0/*.segment")
	if err := os.Truncate(segments[0], 10); err != nil {
		t.Fatal(err)
	}
	b.expectLines(t,
		"odradek remote verify events"+store, `damaged.*remote repair events.*exit status 1`,
		"odradek remote download events --to DATA-other"+store, `damaged.*exit status 1`,
		"odradek remote purge events --cluster-lost --yes --id="+store, `not a topic ID.*exit status 2`,
		"odradek remote purge events --yes"+store, `may use it.*--cluster-lost.*exit status 1`,
		"odradek remote purge events --cluster-lost"+store, `pass --yes.*exit status 1`,
		"odradek remote purge events --cluster-lost --yes"+store, `purged topic events`,
		"odradek remote list"+store, `^$`)
}

// awaitCensus waits until the controller has counted the manifest of the store's only topic, and
// returns the directory of its partition.
func (b *testBroker) awaitCensus(t *testing.T) (directory string) {
	store := b.dir + "-remote/"
	suite.Await(t, time.Minute, "the count of the manifests", func() bool {
		paths, _ := filepath.Glob(store + "topics/*/topic")
		if len(paths) == 0 {
			return false
		}
		directory = filepath.Join(filepath.Dir(paths[0]), "0")
		return bytes.Contains(suite.Must(os.ReadFile(paths[0])), []byte(`"manifests":1`))
	})
	return directory
}

func TestALostDirectoryOfLocalRecordsIsUploadedAgain(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t, withStore, "--remote.log.manager.task.interval.ms", "20")
	b.mustRunAll(t, "topics create events -c remote.storage.enable=true -c segment.ms=20")
	b.mustRun(t, "a\n", "produce", "events")
	const verify = "odradek remote verify events"
	b.eventually(t, verify, "\t0\t1\tok\t")
	suite.NoError(t, os.RemoveAll(b.awaitCensus(t)))
	const remedy = `directory is lost.*after the next write.*exit status 1`
	b.expectLines(t, verify, remedy, "odradek remote repair events --yes", remedy)
	b.mustRun(t, "b\n", "produce", "events")
	b.eventually(t, verify, "\t0\t2\tok\t")
}

func TestVerifyComparesTheStoreWithTheLeader(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t)
	objects := func(pattern string) []string {
		paths, _ := filepath.Glob(b.dir + "-remote/topics/*/" + pattern)
		return paths
	}
	const verify = "odradek remote verify events"
	const accept = "remote repair events"
	b.awaitCensus(t)
	if err := os.Truncate(objects("0/manifest")[0], 10); err != nil {
		t.Fatal(err)
	}
	b.expectLines(t, verify, `rebuilds the object.*\t0\t3\tunreadable.*`+accept+`.*exit status 1`)
	if err := os.RemoveAll(objects("0")[0]); err != nil {
		t.Fatal(err)
	}
	b.expectLines(t, verify, `\t0\t3\tunreadable.*no longer local.*`+accept+`.*exit status 1`)
	b.expectLines(t, verify+" --remote.storage.url file://DATA-remote",
		`\tdamaged\t.*directory is lost.*exit status 1`)
	b.expectLines(t, "odradek remote download events --to DATA-copy", `damaged.*exit status 1`)
	b.mustRunAll(t, accept+" --yes")
	b.eventually(t, verify, "\tok\t")
}

func TestMissingStoreIsNotReplaced(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t)
	b.expectLines(t, "odradek configs describe brokers", `remote.storage.in.use\tfile://.*-remote`)
	if err := os.Rename(b.dir+"-remote", b.dir+"-away"); err != nil {
		t.Fatal(err)
	}
	b.mustRunAll(t, "topics create fresh -c remote.storage.enable=true")
	b.eventually(t, "odradek cluster health", "warning: broker 1 cannot upload")
	if err := os.Rename(b.dir+"-away", b.dir+"-remote"); err != nil {
		t.Fatalf("the node has written to the missing store: %v", err)
	}
	b.eventually(t, "odradek remote list", "fresh")
	b.mustRunAll(t, "topics alter fresh --yes -c remote.storage.enable=false"+
		" -c remote.log.delete.on.disable=true")
	b.eventually(t, "odradek remote list --json", `"state":"deleted"`)
	b.expectLines(t, "odradek remote purge fresh --yes", "uploads start in 2 to 3 minutes")
}

var remoteChanges = []guardedChange{
	{"remote purge events --id OLD", "cannot be restored", "remote list"},
}

func TestPurgeSparesTheLiveTopicOfTheSameName(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTieredBroker(t)
	old := strings.Split(b.runLine(t, "odradek remote list"), "\t")[1]
	b.expectLines(t, "odradek remote purge events --yes --cluster-lost", `is tiered in the cluster`)
	b.mustRunAll(t, "topics delete events")
	b.eventually(t, "odradek remote list --json", `"state":"deleted".*"purgeAt":\d`)
	b.createOffloaded(t)
	b.expectLines(t,
		"odradek remote purge events --yes", `2 topics are named events.*--id.*exit status 1`,
		"odradek remote purge other --yes --id "+old, `that of topic events.*exit status 1`,
		"odradek remote describe events --id "+old, `\t\t\t\t\n$`)
	b.checkChanges(t, remoteChanges, "OLD", old)
	b.expectLines(t, "odradek remote verify events", `^events\t0\t0\t3\tok\t[^\n]*\n$`)
}

func TestCommandsWaitForASlowBucket(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	backend := s3mem.New()
	if err := backend.CreateBucket("bucket"); err != nil {
		t.Fatal(err)
	}
	s3, requested := gofakes3.New(backend).Server(), sync.Map{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, ".segment") {
			if _, retried := requested.LoadOrStore(r.URL.Path, true); !retried {
				w.WriteHeader(http.StatusServiceUnavailable) // the retry comes after the fetch's response
				return
			}
		}
		s3.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	const unsigned = " --remote.storage.s3.credentials.source none"
	b := startTieredBroker(t, strings.Fields("--remote.storage.url s3://bucket/logs"+unsigned+
		" --remote.fetch.max.wait.ms 1 --remote.storage.s3.endpoint "+server.URL)...)
	b.mustRunAll(t, "topics create dlq.jobs -c remote.storage.enable=true -c local.retention.ms=1"+
		" -c errors.deadletterqueue.group.enable=true",
		"queues create q --topic jobs --dead-letters dlq.jobs --config share.assignment.interval.ms=0",
		"produce jobs", "queues work q --until-empty --reject-status 1 -- false")
	b.eventually(t, "odradek topics describe dlq.jobs --json", `"localStart":1`)
	b.expectLines(t,
		"odradek queues redrive q --dry-run", `1 job would be republished\n$`,
		"odradek remote verify events"+unsigned, `^events\t0\t0\t3\tok\t[^\n]*\n$`)
}

func TestStoreOfAnotherClusterIsAWarning(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	url := "file://" + startTieredBroker(t).dir + "-remote"
	b := startTestBroker(t, "--remote.storage.url", url)
	b.mustRunAll(t, "topics create mine -c remote.storage.enable=true")
	b.eventually(t, "odradek cluster health", "warning: broker 1 cannot upload")
	clitest.ExpectText(t, b.mustRun(t, "", "cluster", "health", "--json"), `"healthy":true`)
	b.expectLines(t,
		"odradek remote list", `belongs to cluster .*, but the broker is in cluster`,
		"odradek remote verify events", `belongs to cluster .*exit status 1`,
		"odradek remote purge events --yes --cluster-lost", `belongs to cluster .*exit status 1`,
		"odradek remote purge events --yes -b "+b.address+" --remote.storage.url "+url, `may use it`)
}
