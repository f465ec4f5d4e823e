package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"odradek/dev/testkit/suite"
)

const (
	rehearsalFlag = "--remote.storage.rehearsal.url"
	unsigned      = " --remote.storage.s3.credentials.source none"
)

// startBucket returns the arguments for two endpoints of one versioned bucket. A write through the
// second fails the test.
func startBucket(t *testing.T) (writable, readOnly []string) {
	objects := s3mem.New()
	suite.NoError(t, objects.CreateBucket("bucket"))
	bucket := gofakes3.New(objects).Server()
	serve := func(writes bool) []string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !writes && r.Method != http.MethodGet {
				t.Errorf("the read-only endpoint received %s %s", r.Method, r.URL)
			}
			w.Header().Set("X-Amz-Version-Id", "1")
			bucket.ServeHTTP(w, r)
		}))
		t.Cleanup(server.Close)
		return []string{"--remote.storage.s3.endpoint", server.URL,
			"--remote.storage.s3.credentials.source", "none", "--remote.log.manager.task.interval.ms", "20"}
	}
	return serve(true), serve(false)
}

func TestRehearsalBesideARunningCluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	const url = "s3://bucket/live"
	writable, readOnly := startBucket(t)
	live := startTestBroker(t, append(writable, "--remote.storage.url", url)...)
	live.createOffloaded(t)
	live.mustRunAll(t,
		"topics create table -c remote.storage.enable=true -c cleanup.policy=compact -c segment.ms=20")
	live.mustRun(t, "v\n", "produce", "table", "--key", "k")
	live.eventually(t, "odradek remote describe table --json"+unsigned, `"logEnd":1,"lag":0`)
	live.awaitLog(t, `the bucket keeps (versions)`)

	scratch := startTestBroker(t, append(readOnly, rehearsalFlag, url)...)
	scratch.expectLines(t,
		"odradek remote list"+unsigned, `events.*is only read.*keeps versions`,
		"odradek remote restore --all --rehearsal --yes"+unsigned, `restored 2 tiered topics`)

	// Both clusters upload their own records.
	for record, b := range map[string]*testBroker{"live\n": live, "scratch\n": scratch} {
		b.mustRun(t, record, "produce", "events")
		b.eventually(t, "odradek topics describe events --json", `"localStart":4`)
		b.expectLines(t, "odradek consume events", "^a\nb\nc\n"+record+"$")
	}

	// A purge in one cluster leaves the other's topic intact.
	for topic, pair := range map[string][2]*testBroker{
		"table": {live, scratch}, "events": {scratch, live},
	} {
		pair[0].mustRunAll(t, "topics delete --yes "+topic)
		pair[0].eventually(t, "odradek remote purge --yes "+topic+unsigned, `purged topic`)
		pair[1].mustRunAll(t, "remote verify "+topic+unsigned)
	}
	scratch.expectLines(t, "odradek consume table", "v\n$")
	live.expectLines(t, "odradek remote claim --json"+unsigned, `"generation":1,.*already owns`)
}

func TestRehearsalCannotFenceByMistake(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	live := startTieredBroker(t)
	url := "file://" + live.dir + "-remote"
	scratch := startTestBroker(t, rehearsalFlag, url)
	live.expectLines(t,
		"odradek remote restore --all --yes --force --rehearsal", `is no rehearsal.*exit status 1`)
	direct := " --yes --remote.storage.url " + url
	const rejected = `is a rehearsal, but.*exit status 1`
	scratch.expectLines(t,
		"odradek remote restore --all --force"+direct, rejected,
		"odradek remote claim --force"+direct, rejected,
		"odradek remote purge events --cluster-lost --bootstrap "+scratch.address+direct, rejected,
		"odradek remote claim --force "+rehearsalFlag+" "+url+direct, `overlaps.*exit status 1`,
		"odradek remote restore --all --yes", `restored 1 tiered topic`)
	scratch.stop(t)
	scratch = startTestBrokerAt(t, scratch.dir, scratch.address, rehearsalFlag, url)
	scratch.expectLines(t, "odradek consume events", "^a\nb\nc\n$")
	scratch.stop(t)
	used := "file://" + scratch.dir + "-remote"
	startTestBroker(t, rehearsalFlag, url, "--remote.storage.url", used).expectLines(t,
		"odradek remote restore --all --yes", `holds an earlier rehearsal.*exit status 1`)
	live.expectLines(t, "odradek remote claim --json", `"generation":1,.*already owns`)
	live.stop(t)

	fresh := filepath.Join(t.TempDir(), "data")
	for want, arguments := range map[string][]string{
		"belongs to a rehearsal": {scratch.dir, "--remote.storage.url", url},
		"requires a new cluster": {live.dir, rehearsalFlag, url, "--remote.storage.url", used},
		"is not empty":           {fresh, rehearsalFlag, used, "--remote.storage.url", url},
	} {
		serve := []string{"serve", "--listeners", "PLAINTEXT://127.0.0.1:0", "--log.dirs"}
		b := startCommand(t, slices.Concat(serve, arguments)...)
		suite.Eventually(t, time.Minute, func() error {
			if output := b.log.String(); !strings.Contains(output, want) {
				return fmt.Errorf("%q is missing from %s", want, output)
			}
			return nil
		})
		if <-b.status == 0 {
			t.Errorf("serve %v succeeded", arguments)
		}
	}
}
