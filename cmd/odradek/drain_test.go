package main

import (
	"strings"
	"testing"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
)

func (b *testBroker) expectWithout(t *testing.T, line, unwanted string, texts ...string) {
	t.Helper()
	output := b.runLine(t, "odradek "+line)
	clitest.ExpectText(t, output, texts...)
	if strings.Contains(output, unwanted) {
		t.Errorf("%s: unexpected %q in\n%s", line, unwanted, output)
	}
}

func TestHiddenTopicsKeepABrokerFromCountingAsEmpty(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startHealingNode(t, securedClusterFlags(t)...)
	ann, bob := " "+b.addUser(t, "ann"), " "+b.addUser(t, "bob")
	b.mustRunAll(t, "acls allow ann all --cluster", "acls allow bob alter --cluster",
		"acls allow bob describe *", "acls deny bob describe secret --yes")
	second := startHealingNode(t, append(securedClusterFlags(t), "--join", b.address)...)
	b.mustRunAll(t, "cluster wait --healthy --nodes 2 --timeout 1m",
		"topics create secret --partitions 2 --replicas 1", "cluster wait --healthy --timeout 1m")
	const idle = "no partitions need to move"
	b.expectWithout(t, "cluster balance"+ann, idle, "may not describe: secret")
	b.expectWithout(t, "cluster drain 2 --execute"+ann, idle, "describe: secret", "exit status 1")
	b.expectLine(t, "cluster healing --json", `"drainedBrokers":[]`)
	b.expectLine(t, "cluster drain 9"+ann, "or hosts only topics", "exit status 1")

	second.stop(t)
	b.eventually(t, "odradek cluster remove 2", "still hosts")
	for _, mode := range []string{"repair", "off"} {
		b.mustRunAll(t, "cluster healing mode "+mode)
		for _, user := range []string{ann, bob} {
			b.expectWithout(t, "cluster drain 2 --execute"+user, idle, "may host", "exit status 1")
			b.expectWithout(t, "cluster health"+user, "has no replicas", "neither counted")
			b.expectWithout(t, "cluster recover 2"+user, "hosts no replicas", "may lose records too")
			b.expectLine(t, "cluster remove 2 --yes"+user, "may still host", "exit status 1")
		}
	}
	b.expectWithout(t, "cluster recover 2", "not checked", "1 completely lost")
	b.expectWithout(t, "cluster remove 2 --force --dry-run"+ann, "exit status")

	// Ann can list all topics, whereas Bob depends on the healer.
	b.mustRunAll(t, "topics delete secret")
	b.eventually(t, "odradek cluster health"+ann, "has no replicas")
	b.expectLine(t, "cluster remove 2"+bob, "may still host")
	b.mustRunAll(t, "cluster healing mode repair")
	b.eventually(t, "odradek cluster remove 2"+bob, "removed node 2")
}

func TestLimitIsSharedAndRestoresAStandingThrottle(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	const rate, list = "follower.replication.throttled.rate", "follower.replication.throttled.replicas"
	flags := []string{"--replica.fetch.max.bytes", "1024"}
	b := startHealingNode(t, flags...)
	b.createSlowTopic(t)
	second := startHealingNode(t, append(flags, "--join", b.address)...)
	defer second.stop(t)
	b.mustRunAll(t, "cluster wait --healthy --nodes 2 --timeout 1m")
	third := startHealingNode(t, append(flags, "--join", b.address)...)
	defer third.stop(t)
	b.mustRunAll(t, "cluster wait --healthy --nodes 3 --timeout 1m", "topics create b --replicas 1",
		"reassignments start --topic b --replicas 3 --yes", "reassignments wait",
		"cluster healing exclude --broker 3", "configs alter brokers "+rate+"=5000000",
		"configs alter broker 2 "+rate+"=7000000", "configs alter topic a "+list+"=0:9",
		"cluster wait --healthy --timeout 1m")

	output := make(chan string, 1)
	go func() { output <- b.runLine(t, "odradek cluster drain 1 --execute --limit 1KiB") }()
	b.eventually(t, "odradek reassignments list", "a\t0")
	b.eventually(t, "odradek configs describe broker 2", rate+"\t1024\t")
	b.expectLine(t, "cluster drain 3 --execute --limit 20KiB", "1 partition moved", "throttle remains")
	b.eventually(t, "odradek reassignments throttle", "1024\tall,2\ta,b")

	b.mustRunAll(t, "reassignments throttle --limit 1GiB")
	clitest.ExpectText(t, <-output, "2 partitions moved", "restored the previous throttle")
	b.eventually(t, "odradek reassignments throttle", "7000000\tall,2\ta\n")
	b.eventually(t, "odradek configs describe brokers", rate+"\t5000000")
	b.eventually(t, "odradek configs describe topic a", list+"\t0:9")
}

func TestHealingMoveKeepsNoThrottle(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	flags := []string{"--cluster.healing.mode", "balance", "--cluster.healing.delay.ms", "5000",
		"--cluster.healing.bytes.per.second", "1024", "--replica.fetch.max.bytes", "1024"}
	b := startHealingNode(t, flags...)
	b.createSlowTopic(t)
	b.mustRunAll(t, "topics create b --replicas 1")
	second := startHealingNode(t, append(flags, "--join", b.address)...)
	defer second.stop(t)
	b.eventually(t, "odradek reassignments list --json", `"a".*spread`)

	const plan = `{"version":1,"partitions":[{"topic":"b","partition":0,"replicas":[1,2]}]}`
	b.mustRun(t, plan, "reassignments", "start", "--file", "-", "--limit", "1GiB", "--yes")
	b.eventually(t, "odradek reassignments throttle", "all\tb")
	b.mustRun(t, plan, "reassignments", "wait", "--file", "-")
	b.eventually(t, "odradek reassignments throttle --json", `^(\[\])?\s*$`)

	output := make(chan string, 1)
	drain := "odradek cluster drain 1 --execute --allow-fewer-replicas --limit 1KiB"
	go func() { output <- b.runLine(t, drain) }()
	b.eventually(t, "odradek reassignments throttle", "1024\tall")
	b.mustRunAll(t, "reassignments throttle --limit 1GiB")
	b.eventually(t, "odradek reassignments throttle --json", `^(\[\])?\s*$`)
	b.expectLine(t, "reassignments list --json", "spread")
	b.mustRunAll(t, "configs alter brokers cluster.healing.bytes.per.second=100000000")
	clitest.ExpectText(t, <-output, "3 partitions moved")
}
