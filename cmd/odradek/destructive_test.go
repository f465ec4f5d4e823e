package main

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

// confirmAfter runs a command on a terminal, and the lines in meanwhile at its prompt. The
// command's clock is two hours ahead.
func (b *testBroker) confirmAfter(t *testing.T, line string, meanwhile ...string) string {
	var out strings.Builder
	yes := typist(func() string { b.mustSucceed(t, meanwhile...); return "y" })
	c := &cli.Console{In: yes, Out: &out, Err: &out,
		InTerminal: true, ErrTerminal: true, Getenv: func(string) string { return "" },
		Now: func() time.Time { return time.Now().Add(2 * time.Hour) }}
	if !strings.Contains(line, "--url") {
		line += " -b " + b.address
	}
	run(t.Context(), strings.Fields(line), c)
	clitest.ExpectText(t, out.String(), "[y/N]")
	return out.String()
}

func (b *testBroker) mustSucceed(t *testing.T, lines ...string) {
	for _, line := range lines {
		if output := b.runLine(t, line); strings.Contains("\n"+output, "\nexit status") {
			t.Errorf("%s: %s", line, output)
		}
	}
}

const produceTwo = `printf '1\n2\n' | odradek produce a`

func TestConfirmationDoesNotApplyToARecreatedTopic(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	b.mustSucceed(t, "odradek queues create q -t a", produceTwo)
	for _, line := range []string{"queues reset q --to latest --execute", "topics delete a",
		"delete-records a --before 1", "topics alter a -p 2", "configs alter topic a retention.ms=1",
		"groups reset-offsets g -t a --to latest --execute"} {
		got := b.confirmAfter(t, line, "odradek topics delete a", "odradek topics create a", produceTwo)
		clitest.ExpectText(t, got, "topic a was recreated")
		if got := b.runLine(t, "odradek offsets a"); got != "a\t0\t0\t2\t2\n" {
			t.Errorf("after %s: %q", line, got)
		}
	}
}

func TestConfirmationAppliesOnlyToWhatWasShown(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	b.mustSucceed(t, "odradek queues create q -t a", produceTwo)
	clitest.ExpectText(t, b.confirmAfter(t, "delete-records a --before latest", produceTwo),
		"lose 2 records that queue q has not read", "now begins at offset 2")
	b.confirmAfter(t, "groups reset-offsets g -t a --to latest --execute", produceTwo)
	clitest.ExpectText(t, b.confirmAfter(t, "configs alter brokers log.retention.ms=1h"),
		"expire up to 4 records of topic a", "lose 2 records that group g has not read")
	for _, line := range []string{"groups delete g", "groups delete-offsets g -t a"} {
		clitest.ExpectText(t, b.confirmAfter(t, line,
			"odradek groups reset-offsets g -t a --shift-by 1 --yes"), "offsets of group g have changed")
	}
}

func TestRedriveLeavesDeadLettersThatArriveAtThePrompt(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	const reject = "odradek queues work q --until-empty --reject-status 1 -- false"
	b.mustSucceed(t, "odradek queues create q -t a --dead-letters dlq.a", produceTwo, reject)
	clitest.ExpectText(t, b.confirmAfter(t, "queues redrive q", produceTwo, reject),
		"republish 2 dead letters", "republished 2 jobs")
	clitest.ExpectText(t, b.confirmAfter(t, "queues alter q --dead-letters off"),
		"leave 2 dead letters in topic dlq.a")
}

func TestPreviewsNeedNoFurtherPermissions(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t, "--"+config.AuthorizerClass, config.StandardAuthorizer,
		"--allow.everyone.if.no.acl.found", "true")
	b.mustSucceed(t, "odradek topics create a b", produceTwo,
		"odradek acls allow ANONYMOUS delete,alter-configs a --yes",
		"odradek acls deny ANONYMOUS describe-configs a --yes",
		"odradek acls allow ANONYMOUS describe b --yes", "odradek acls allow root all --cluster --yes")
	clitest.ExpectText(t, b.runLine(t, "odradek topics delete a b"), "delete topic b:", "exit status")
	clitest.ExpectText(t, b.runLine(t, "odradek topics alter a --unset retention.ms"),
		"from an unknown value", "1 setting of a changed")
	b.mustSucceed(t, "odradek delete-records a --before 1", "odradek topics delete a")
}

func TestDeletionsWithAnOfflinePartition(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, _ := startDegradedCluster(t)
	for _, c := range [][]string{
		{"delete-records t --before latest", "t partition 2", "--partition", "exit status 1"},
		{"delete-records t -p 0 --before latest", "delete 1 record", "now begins at offset 1"},
		{"topics alter t -c retention.ms=1h", "1 setting of t changed"},
		{"topics delete t", "2 unavailable", "deleted t"},
	} {
		clitest.ExpectText(t, b.runLine(t, "odradek "+c[0]), c[1:]...)
	}
}

func TestActiveGroupStopsAllDeletions(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	b.mustSucceed(t, "odradek topics create a b", produceTwo,
		"odradek groups reset-offsets busy -t a -t b --to 0 --yes",
		"odradek groups reset-offsets idle -t b --to 0 --yes")
	startCommand(t, "consume", "a", "--group", "busy", "--follow", "-b", b.address).
		awaitLog(t, `(?m)^(2)$`)
	clitest.ExpectText(t, b.runLine(t, "odradek groups delete idle busy"), "NON_EMPTY_GROUP")
	clitest.ExpectText(t, b.runLine(t, "odradek groups delete-offsets busy -t b -t a"), "SUBSCRIBED")
	b.mustSucceed(t, "odradek groups delete idle", "odradek groups delete-offsets busy -t b")
}

func TestConfirmationDoesNotApplyToNewSettingsOrFirstRecords(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	b.mustSucceed(t, "odradek queues create q -t a --dead-letters dlq.a")
	for _, c := range [][2]string{
		{"topics delete a", produceTwo},
		{"topics alter a -c retention.ms=1d", "odradek topics alter a -c retention.ms=-1"},
		{"configs alter brokers log.retention.ms=1d",
			"odradek configs alter brokers log.retention.ms=9d"},
		{"queues alter q --dead-letters off", "odradek queues delete q"},
	} {
		clitest.ExpectText(t, b.confirmAfter(t, c[0], c[1]), "have changed: the preview is out of date")
	}
	clitest.ExpectText(t, b.confirmAfter(t, "topics delete a", produceTwo), "deleted a")
}

func TestConfirmationDoesNotApplyToAChangedConnector(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, dir := startTestBroker(t), t.TempDir()
	w := startConnect(t, b, "worker", "--listen", "127.0.0.1:0", "--allow-dir", dir)
	api := " --url " + w.awaitLog(t, `(http://[\d.:]+)`)
	const base = "name=in\nconnector.class=file-source\nfile=DIR/in\ntopic=t\n"
	short := appendText(t, dir, "short.properties", base)
	long := appendText(t, dir, "long.properties", base+"tasks.max=1")
	offsets := appendText(t, dir, "offsets",
		`{"offsets":[{"partition":{"filename":"DIR/in"},"offset":{"position":4}}]}`)
	appendText(t, dir, "in", "one\ntwo\n")
	b.mustSucceed(t, "odradek connect create --stopped "+long+api)
	for _, c := range [][2]string{{"update " + short, "update " + short},
		{"delete in", "update " + long}, {"offsets reset in", "offsets alter in " + offsets}} {
		clitest.ExpectText(t, b.confirmAfter(t, "connect "+c[0]+api, "odradek connect "+c[1]+api),
			"the preview is out of date")
	}
}

func TestScriptsDoNotDependOnOtherClients(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	b.mustSucceed(t, "odradek topics create a", produceTwo)
	var scripts sync.WaitGroup
	for script := range 10 {
		scripts.Go(func() {
			b.mustSucceed(t, fmt.Sprint("odradek groups reset-offsets g -t a --execute --to ", script%3))
			for n := range 26 {
				b.mustSucceed(t, fmt.Sprintf("odradek groups reset-offsets g%d-%d -t a --to 0 -y", script, n))
			}
		})
	}
	scripts.Wait()
	clitest.ExpectText(t, b.runLine(t, "odradek topics delete a"), "some of the 261 groups")
}

func TestChangeWithoutAPromptIsNeverOutdated(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	b.mustSucceed(t, "odradek queues create q -t a")
	for _, format := range []string{"topics alter a -c max.message.bytes=20000%d%d",
		"queues alter q --config share.record.lock.duration.ms=300%d%d"} {
		var terminals sync.WaitGroup
		for terminal := range 5 {
			terminals.Go(func() {
				for n := range 5 {
					output := b.runAtPrompt(t, fmt.Sprintf(format, terminal, n), func() string { return "n" })
					if strings.Contains(output, "exit status") {
						t.Error(output)
					}
				}
			})
		}
		terminals.Wait()
	}
}

func TestOneMissingPermissionStopsTheWholeChange(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t, "--"+config.AuthorizerClass, config.StandardAuthorizer,
		"--allow.everyone.if.no.acl.found", "true")
	b.mustSucceed(t, "odradek queues create q -t a -t b", produceTwo,
		"odradek groups reset-offsets g -t a -t b --to 0 --yes",
		"odradek groups reset-offsets h -t a --to 0 --yes",
		"odradek acls allow ANONYMOUS describe b --yes",
		"odradek acls allow ANONYMOUS read --group h --yes",
		"odradek acls allow ANONYMOUS read,describe-configs,alter-configs --group q --yes")
	const describe = "odradek groups describe g h q"
	before := b.runLine(t, describe)
	for _, line := range []string{"groups reset-offsets g --all-topics --to latest --yes",
		"groups delete-offsets g -t a -t b", "groups delete g h", "queues reset q --to latest --yes",
		"queues delete q --dry-run"} {
		clitest.ExpectText(t, b.runLine(t, "odradek "+line), "check the ACLs", "exit status 1")
		if after := b.runLine(t, describe); after != before {
			t.Fatalf("after %s:\n%s", line, after)
		}
	}
	b.mustSucceed(t, "odradek groups reset-offsets g --all-topics --to current --export -")
}
