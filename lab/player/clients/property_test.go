package clients_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
)

// drawScenario returns the lines of a random scenario that ends with a healthy cluster. A safe one
// has only settings that must lose nothing.
func drawScenario(t *rapid.T, safe bool) []string {
	pick := func(choices ...string) string { return rapid.SampledFrom(choices).Draw(t, "choice") }
	topic := pick("", "cleanup.policy=compact max.compaction.lag.ms=1000")
	acks := pick("", "idempotent=false", "retries=0")
	if !safe {
		topic = pick("", "min.insync.replicas=1 unclean.leader.election.enable=true")
		acks = pick("acks=1", "acks=1 max-in-flight=1", "")
	}
	lines := []string{
		pick("nodes 3 controllers=1", "nodes 3"),
		"topic orders partitions=2 " + topic,
		"producer alice request-timeout=2s " + pick("timeout=3s ", "timeout=20s batch-size=0 ") + acks,
		"producer tina transactional-id=t timeout=10s request-timeout=2s",
		// max-poll-interval bounds a JoinGroup whose coordinator has lost power.
		"consumer bob topics=orders group=g auto-commit=true request-timeout=2s max-poll-interval=20s " +
			pick("", "protocol=consumer", "isolation=read_committed assignor=cooperative-sticky"),
		"consume bob",
		"produce alice orders k:same",
	}
	for range rapid.IntRange(1, 4).Draw(t, "rounds") {
		lines = append(lines, "load alice orders rate=4 keys=5 for="+pick("3s", "12s"), "wait 502ms")
		broker := pick("broker-1", "broker-2", "broker-3")
		lines = append(lines,
			pick("isolate "+broker, "kill "+broker, "power-loss "+broker, "pause "+broker,
				"drop produce response count=3", "cut alice "+broker+"\nwait 1s\nrestart alice",
				"isolate broker-2,broker-3\nwait 11s\nkill broker-1\nheal broker-2,broker-3"),
			pick("send alice orders k:same j:same k:null", "restart bob",
				"init tina\nbegin tina\nproduce tina orders count=3 keys=3\n"+
					pick("commit tina", "abort tina", "commit tina wait=false\nwait 2ms\nrestart tina")),
			"wait "+pick("12s", "1s"), "heal", "wait "+pick("5s", "100ms"))
	}
	return append(lines, "flush alice", "wait healthy within=2m", "init tina", "wait 2m")
}

// The ledger reads the brokers' disks, whereas the history has only what clients have observed.
func TestLedgerAgreesWithHistory(t *testing.T) {
	suite.QuickChecks(t, 2)
	rapid.Check(t, func(t *rapid.T) {
		safe := rapid.Bool().Draw(t, "safe")
		text := strings.Join(drawScenario(t, safe), "\n")
		t.Log(text)
		result := play(t, text, rapid.Uint64Range(1, 1000).Draw(t, "seed"))
		report := checkHistory(t, result)
		m := result.Measures
		if safe && (report.Result != checker.Pass || *m.Skipped > 0) {
			t.Fatalf("safe settings skip %d records; history: %+v", *m.Skipped, report)
		}
		if safe && m.EndToEnd.Censored > 0 {
			t.Fatalf("the consumer never reaches %d records", m.EndToEnd.Censored)
		}
		extra := extraCopies(result.History)
		if extra != *m.Duplicated && !strings.Contains(text, "compact") {
			t.Fatalf("the final reads have %d duplicates, the ledger %d", extra, *m.Duplicated)
		}
	})
}

// extraCopies counts the further offsets at which the final reads have found a record.
func extraCopies(events []history.Event) int {
	copies := map[history.Record]bool{}
	values := map[string]bool{}
	for _, e := range events {
		if e.F != history.Scan {
			continue
		}
		for _, r := range e.Records {
			copies[r] = true
			values[r.Value] = true
		}
	}
	return len(copies) - len(values)
}

func TestMeasuringDoesNotChangeTheRun(t *testing.T) {
	const looks = "\nexpect lost == 0\nexpect skipped == 0\nexpect unavailability < 1s\n"
	generator := rapid.Custom(func(t *rapid.T) []string { return drawScenario(t, false) })
	for example := range suite.Size(1, 10) {
		lines := generator.Example(example)
		plain := play(t, strings.Join(lines, "\n"), 1)
		watched := play(t, strings.Join(lines, looks), 1)
		if plain.Hash != watched.Hash {
			t.Fatalf("the hash changes from %s to %s", plain.Hash, watched.Hash)
		}
	}
}
