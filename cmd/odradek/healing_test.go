package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
)

// startHealingNode starts a cluster node whose healer does not depend on the host's disk usage.
func startHealingNode(t *testing.T, flags ...string) *testBroker {
	return startTestBroker(t, slices.Concat(withControllers(t), flags, []string{
		"--cluster.healing.interval.ms", "100", "--cluster.healing.disk.high.percent", "100",
		"--cluster.healing.disk.low.percent", "100"})...)
}

func (b *testBroker) expectLine(t *testing.T, line string, texts ...string) {
	t.Helper()
	clitest.ExpectText(t, b.runLine(t, "odradek "+line), texts...)
}

func TestHealingCommandsFailWithoutAHealer(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	for _, line := range []string{"--json", "mode off", "delay 1h", "pause 1h", "resume", "unpin",
		"exclude --broker 1", "include --topic a"} {
		b.expectLine(t, "cluster healing "+line, "has no self-healing", "exit status 1")
	}
}

func TestHealingCommands(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startHealingNode(t, "--controller.quorum.voters", "1@127.0.0.1:1",
		"--cluster.healing.excluded.topics", "logs-*", "--cluster.healing.excluded.brokers", "7,8")
	b.mustRunAll(t, "topics create a", "reassignments start --topic a --replicas 1")
	for line, want := range map[string]string{
		"mode on":                      "off, plan, repair, balance",
		"pause 30":                     "has no unit",
		"pause 8d":                     "from 1 s to 7 d",
		"delay 15ms":                   "not 15 ms",
		"exclude":                      "either --broker or --topic",
		"exclude --broker 9":           "node 9 is not a registered broker",
		"exclude --topic b":            `find topic "b"`,
		"exclude --topic .* --dry-run": "not regular expressions",
		"include --broker 1":           "broker 1 is not excluded",
		"include --topic logs-1":       `excluded by "logs-*"`,
		"unpin b":                      `find topic "b"`,
	} {
		b.expectLine(t, "cluster healing "+line, want, "exit status")
	}
	b.eventually(t, "odradek cluster healing", "Pinned: +a-0")
	b.mustRunAll(t, "cluster healing pause 3h", "cluster healing pause 2h")
	b.expectLine(t, "cluster healing", "pause ends in")
	b.mustRunAll(t, "cluster healing resume", "cluster healing include --broker 7")
	for i := range healingChanges {
		b.checkChanges(t, healingChanges[i:i+1])
		// One observer is the status, which must be steady.
		b.eventually(t, "odradek cluster healing", "Self-healing: (idle|off)")
	}
	b.expectLine(t, "cluster healing status --json", `"pauseMs":0`, `"running":[]`,
		`"excludedBrokers":[8],"excludedTopics":["logs-*"]`)
}

func TestRedundantHealingCommands(t *testing.T) {
	t.Parallel()
	b := startHealingNode(t, "--controller.quorum.voters", "1@127.0.0.1:1")
	b.eventually(t, "odradek cluster healing", "in mode repair")
	for _, c := range [][2]string{
		{"resume", "there was no maintenance pause"},
		{"mode REPAIR", "the healing mode is repair"},
		{"delay 15min", "the healing delay is 15 min"},
		{"unpin", "unpinned 0 partitions"},
		{"exclude --topic x* --dry-run", "only future topics"},
		{"exclude --broker 1,1", "excluded broker 1"},
		{"exclude --broker 1", "excluded broker 1"},
		{"--json", `"excludedBrokers":[1],"excludedTopics":[]`},
		{"include --broker 1", "included broker 1"},
	} {
		b.expectLine(t, "cluster healing "+c[0], c[1])
	}
}

func TestABrokersPropertiesRestrictAnotherController(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, line := range []string{"cluster.healing.mode=off", "confluent.balancer.enable=false"} {
		file := filepath.Join(t.TempDir(), "server.properties")
		suite.NoError(t, os.WriteFile(file, []byte(line), 0o600))
		b := startHealingNode(t)
		b.eventually(t, "odradek cluster healing --json", `"mode":"repair"`)
		second := startHealingNode(t, "--config", file, "--join", b.address)
		b.eventually(t, "odradek cluster healing --json", `"mode":"plan"`)
		b.mustRunAll(t, "cluster healing mode repair --yes")
		b.eventually(t, "odradek cluster healing --json", `"mode":"repair"`)
		second.stop(t)
	}
}

func TestCancelledDrainFailsAndKeepsItsExclusion(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	flags := []string{"--replica.fetch.max.bytes", "1024"}
	b := startHealingNode(t, flags...)
	b.createSlowTopic(t)
	second := startHealingNode(t, append(flags, "--join", b.address)...)
	defer second.stop(t)
	b.mustRunAll(t, "cluster wait --healthy --nodes 2 --timeout 1m")
	output := make(chan string, 1)
	drain := "odradek cluster drain 1 --execute --at-once 1 --limit 1KiB"
	go func() { output <- b.runLine(t, drain) }()
	b.eventually(t, "odradek reassignments list", "a\t0")
	b.mustRunAll(t, "reassignments cancel --all --yes")
	clitest.ExpectText(t, <-output, "1 partition not started", "cancelled or replaced: a-0",
		"exit status 1")
	b.expectLine(t, "cluster healing --json", `"drainedBrokers":[1]`)
	b.expectLine(t, "cluster drain 1 --execute", "2 partitions moved")
}

func TestBalanceAndDrainWithAStoppedBroker(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startHealingNode(t)
	second := startHealingNode(t, "--join", b.address)
	b.mustRunAll(t, "cluster wait --healthy --nodes 2 --timeout 1m", "topics create a --replicas 2",
		"topics create sole --replicas 1 --partitions 2", "cluster wait --healthy --timeout 1m")
	second.stop(t)
	b.eventually(t, "odradek cluster balance", "treat stopped broker 2 as permanently lost")
	b.expectLine(t, "cluster balance --execute", "nothing was moved", "exit status 1")
	b.expectLine(t, "cluster drain 2 --execute --allow-fewer-replicas", "1 partition moved",
		"cannot move 1 partition without a leader: sole-", "exit status 1")
	b.mustRunAll(t, "topics delete sole")
	b.expectLine(t, "cluster balance --execute", "no partitions need to move")
	b.expectLine(t, "cluster healing --json", `"drainedBrokers":[2]`)
}

func TestDrainExcludesItsBroker(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startHealingNode(t, securedClusterFlags(t)...)
	b.mustRunAll(t, "topics create a --partitions 2 --replicas 1")
	second := startHealingNode(t, append(securedClusterFlags(t), "--join", b.address)...)
	defer second.stop(t)
	b.mustRunAll(t, "cluster wait --healthy --nodes 2 --timeout 1m")
	b.expectLine(t, "cluster balance", "\t1\t2\t0\n", "2 -> 1", "reasons: spread 1")
	b.expectLine(t, "cluster balance --json", `"from":"1","to":"2","copied":0,"reason":"spread"}`)
	b.expectLine(t, "cluster balance --by-broker --json", `"replicasBefore":2,"replicasAfter":1`)
	b.expectLine(t, "cluster drain 2 --execute", "no partitions need to move", "excluded broker 2")
	b.expectLine(t, "cluster balance", "spread 1", "end the drain of broker 2")
	b.expectLine(t, "cluster healing", "Drained brokers:  2")
	b.mustRunAll(t, "cluster healing exclude --broker 2")
	b.expectLine(t, "cluster balance", "no partitions need to move", "include --broker 2")
	b.mustRunAll(t, "cluster healing include --broker 2")
	b.expectLine(t, "cluster healing --json", `"drainedBrokers":[],"excludedBrokers":[]`)
	b.mustRunAll(t, "cluster drain 2 --execute", "cluster balance --replicas 2 --execute")
	b.expectLine(t, "cluster drain 2 --execute", "nothing was moved", "a-0 (2 to 1)", "exit status 1")
	b.expectLine(t, "cluster healing --json", `"drainedBrokers":[]`, `"pinnedCount":0`)

	drain := "cluster drain 2 " + b.addUser(t, "ann")
	b.mustRunAll(t, "acls allow ann alter --cluster", "acls allow ann describe a")
	b.eventually(t, "odradek "+drain+" --execute --allow-fewer-replicas",
		"(?s)needs AlterConfigs.*exclude --broker 2 --bootstrap [^ ]+`.*2 partitions moved")
}

func TestHealingMoveDoesNotHoldUpARollingRestart(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	flags := []string{"--cluster.healing.mode", "balance", "--cluster.healing.delay.ms", "5000",
		"--cluster.healing.bytes.per.second", "1024", "--replica.fetch.max.bytes", "1024"}
	b := startHealingNode(t, flags...)
	b.createSlowTopic(t)
	second := startHealingNode(t, append(flags, "--join", b.address)...)
	defer second.stop(t)
	b.eventually(t, "odradek reassignments list --json", "spread")
	b.mustRunAll(t, "cluster wait --healthy --nodes 2 --timeout 1m")
	b.expectLine(t, "cluster health --json", `"has":1,"behind":0`)
	b.expectLine(t, "topics list", "a\t2\t1\t")
	b.expectLine(t, "reassignments list --json", "spread")
}

// createSlowTopic creates topic a, whose two partitions take many minutes to move at 1 KiB/s.
func (b *testBroker) createSlowTopic(t *testing.T) {
	b.mustRunAll(t, "topics create a --partitions 2 --replicas 1 -c compression.type=uncompressed")
	for _, partition := range slices.Repeat([]string{"0", "1"}, 5) {
		b.mustRun(t, strings.Repeat("x", 500_000)+"\n", "produce", "a", "--partition", partition)
	}
}

// securedClusterFlags enable ACLs, and add a SASL listener for users other than the super user.
func securedClusterFlags(t *testing.T) []string {
	flags := withControllers(t)
	flags[1] += ",SASL_PLAINTEXT://" + loopback.MustFreeAddress(t)
	return append(flags, "--"+config.AuthorizerClass, config.StandardAuthorizer,
		"--"+config.SuperUsers, "User:ANONYMOUS", "--listener.security.protocol.map",
		"PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
		"--controller.listener.names", "CONTROLLER")
}
