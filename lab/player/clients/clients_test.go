package clients_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history/checker"
	"odradek/lab/player"
	"odradek/lab/scenario"
)

// play runs a scenario to its end, and logs the story.
func play(t rapid.TB, text string, seed uint64, overrides ...string) *player.Result {
	t.Helper()
	file, err := scenario.Parse("test", text, overrides)
	if err != nil {
		t.Fatalf("%v", err)
	}
	result, _ := player.Play(context.Background(), file, player.Options{Seed: seed}) // see result.Err
	var story strings.Builder
	suite.MustSucceed(result.WriteStory(&story))
	t.Logf("seed %d:\n%s", seed, &story)
	if result.Err != nil {
		t.Fatalf("%v", result.Err)
	}
	return result
}

// checkHistory fails the test unless the checker of histories agrees with the ledger about loss.
// The two differ by definition for acks=0.
func checkHistory(t rapid.TB, result *player.Result) *checker.Report {
	t.Helper()
	report := suite.Must(checker.Check(context.Background(), result.History, checker.Options{}))
	m := result.Measures
	if report.Records.Acknowledged != m.Acknowledged {
		t.Fatalf("the ledger has %d acknowledged records; history: %+v", m.Acknowledged, report)
	}
	if m.Lost == nil || *m.Lost != report.Records.Lost || len(report.Undecided) > 0 {
		t.Fatalf("ledger: %s\nhistory: %+v", suite.Must(json.Marshal(m)), report)
	}
	return report
}

func playFile(t *testing.T, path string, overrides ...string) {
	text := string(suite.Must(os.ReadFile(path)))
	for seed := range suite.Size[uint64](1, 10) {
		result := play(t, text, seed+1, overrides...)
		if result.Outcome != player.Passed {
			t.Fatal(strings.Join(result.Failures(), "\n"))
		}
		if result.Measures.Sent == 0 || strings.Contains(text, "acks=0") {
			continue
		}
		report := checkHistory(t, result)
		if (report.Result == checker.Pass) != (*result.Measures.Lost == 0) {
			t.Fatalf("%d records are lost; history: %+v", *result.Measures.Lost, report)
		}
	}
}

func TestScenarios(t *testing.T) {
	for _, path := range suite.Must(filepath.Glob("testdata/*.scenario")) {
		t.Run(filepath.Base(path), func(t *testing.T) { playFile(t, path) })
	}
}

func TestGroupProtocols(t *testing.T) {
	for _, override := range []string{
		"protocol=consumer", "assignor=cooperative-sticky", "assignor=roundrobin",
	} {
		t.Run(override, func(t *testing.T) {
			playFile(t, "testdata/groups.scenario", override)
			playFile(t, "testdata/auto-commit.scenario", override)
		})
	}
}

func TestOfflinePartitionMakesLossUnknown(t *testing.T) {
	result := play(t, `nodes 1
		topic orders
		producer alice
		consumer bob topics=orders
		produce alice orders a
		poll bob
		kill broker-1
		expect lost == 0
		send alice orders b
		wait 3s`, 1)
	m := result.Measures
	if result.Outcome != player.Failed || m.Lost != nil ||
		!strings.Contains(m.Unmeasured, "orders-0") {
		t.Errorf("outcome %s with %+v", result.Outcome, m)
	}
	if m.Pending != 1 || m.Latency.Censored != 1 || *m.Latency.Max != 3*time.Second {
		t.Errorf("the unfinished record is missing from %+v and %+v", m, m.Latency)
	}
	report := suite.Must(checker.Check(t.Context(), result.History, checker.Options{}))
	if report.Result != checker.Undecided {
		t.Errorf("the history's result is %s", report.Result)
	}
}

// Until it learns of its election, a new leader can still receive the old leader's records.
func TestLossIsUnknownDuringAnElection(t *testing.T) {
	result := play(t, `nodes 2 controllers=1
		topic orders
		producer alice acks=1
		hold fetch response to=broker-2
		produce alice orders a
		hold raft-fetch response to=broker-2
		cut broker-1 controller
		wait epoch orders == 1
		expect lost == 1
		release fetch response to=broker-2
		wait 100ms
		heal`, 1)
	if got := strings.Join(result.Failures(), ""); !strings.Contains(got, "learn of its election") {
		t.Errorf("failures: %s", got)
	}
	if lost := result.Measures.Lost; lost == nil || *lost != 0 {
		t.Errorf("measures: %+v", result.Measures)
	}
}

func TestEndToEndIncludesUnreachedPartitions(t *testing.T) {
	for _, fault := range []string{"kill broker-2", "hold list-offsets to=broker-2"} {
		result := play(t, `nodes 2 controllers=1
			topic orders partitions=2 replicas=1
			producer alice
			produce alice orders count=10
			`+fault+`
			consumer bob topics=orders
			consume bob
			wait 1s`, 1)
		if got := result.Measures.EndToEnd; got == nil || got.Count != 10 || got.Censored != 5 {
			t.Errorf("%s: got %+v", fault, got)
		}
	}
}

func TestClientsStayDownAfterTheLastLine(t *testing.T) {
	result := play(t, `nodes 2 controllers=1
		topic orders partitions=2 replicas=1
		producer alice
		consumer bob topics=orders reset=latest
		kill bob for 2s
		produce alice orders a b
		kill broker-2 for 5s`, 1)
	if skipped := *result.Measures.Skipped; skipped != 0 {
		t.Errorf("%d records are skipped", skipped)
	}
}

func TestManualExamples(t *testing.T) {
	var blocks []string
	for _, name := range []string{"scenarios.md", "experiments.md"} {
		page := string(suite.Must(os.ReadFile("../../../docs/lab/" + name)))
		found := strings.Split(page, "```scenario\n")[1:]
		if len(found) == 0 {
			t.Fatal(name, "has no scenarios")
		}
		blocks = append(blocks, found...)
	}
	for _, block := range blocks {
		text, _, _ := strings.Cut(block, "```")
		if failures := play(t, text, 1).Failures(); len(failures) > 0 {
			t.Error(failures)
		}
	}
}

func TestMistakes(t *testing.T) {
	const start = "nodes 1\ntopic orders\nproducer alice\nconsumer bob topics=orders\n"
	for _, test := range []struct{ lines, want string }{
		{"producer p acks=1 idempotent=true", "needs acks=all"},
		{"producer p acks=1 transactional-id=t", "need idempotence"},
		{"producer p max-in-flight=6", "needs idempotent=false"},
		{"producer p timeout=1s request.timeout.ms=2000", "must not exceed"},
		{"producer p transactional-id=t transaction-timeout=1h", "INVALID_TRANSACTION_TIMEOUT"},
		{"producer p transactional-id=t\nproduce p orders a", "write begin p first"},
		{"producer p transactional-id=t\nbegin p\nbegin p", "has an open transaction"},
		{"begin alice", "needs transactional-id"},
		{"produce alice orders", "expected either records"},
		{"produce alice orders k:v key=j", "has a key of its own"},
		{"produce alice orders a partition=1", "last partition"},
		{"produce alice orders count=1000 size=1000000", "at most 32 MiB"},
		{"load alice orders rate=100000 for=1h", "at most 100000 records"},
		{"close alice\nproduce alice orders a", "alice is closed"},
		{"pause bob\npoll bob", "still paused"},
		{"commit bob", "needs group"},
		{"consume bob\npoll bob", "polling continuously"},
		{"consumer c topics=orders heartbeat=1s", "has no effect"},
		{"consumer c topics=orders group=g protocol=consumer session-timeout=9s", "has no effect"},
		{"consumer c topics=orders group=g session-timeout=4s", "group.min.session.timeout.ms"},
		{"topic other\nseek bob other 0", "not assigned"},
		{"topic other replicas=2", "need as many brokers"},
		{"compact orders", "needs cleanup.policy=compact"},
		{"delete-records orders before=5", "OFFSET_OUT_OF_RANGE"},
		{"expect lost bob == 0", "unknown producer"},
		{"topic alice\nexpect lost alice == 0", "ambiguous"},
		{"expect error alice != NOT_ENOUGH_REPLICA", "did you mean NOT_ENOUGH_REPLICAS"},
	} {
		file, err := scenario.Parse("test", start+test.lines, nil)
		if err == nil {
			_, err = player.Play(t.Context(), file, player.Options{})
		}
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%q: got error %v, want %q", test.lines, err, test.want)
		}
	}
}

func TestOnePartitionOfALoadStandsForAllInTheStory(t *testing.T) {
	result := play(t, `nodes 1
		topic orders partitions=8
		producer alice
		drop produce response
		produce alice orders count=40`, 1)
	var story strings.Builder
	suite.NoError(t, result.WriteStory(&story))
	if result.Measures.Retries != 40 || strings.Count(story.String(), "will retry") != 1 {
		t.Errorf("%d retries:\n%s", result.Measures.Retries, &story)
	}
}
