package main

import (
	"regexp"
	"strings"
	"testing"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

var nodeChanges = []guardedChange{
	{"users add ann --password-stdin", "", "users list"},
	// The only visible effect is on the end offset of the metadata log.
	{"users add ann --password-stdin", `existing user "ann"`, "voters describe"},
	{"users remove ann", `remove user "ann"`, "users list"},
	{"tokens expire ADMIN TOKEN", "of User:admin", "tokens list ADMIN"},
	{"acls allow ann read a", "", "acls list"},
	{"acls deny ann write a", "DENY overrides", "acls list"},
	{"acls remove ann read a", "revokes READ", "acls list"},
	{"quotas set --user ann --fetch 1MB/s", "", "quotas list"},
	{"quotas set --user ann --fetch 2MB/s", "quota of 1MB/s", "quotas list"},
	{"quotas remove --user ann", "quota of 2MB/s", "quotas list"},
	{"features downgrade streams.version=0", "level 1 to 0", "features describe"},
	{"features upgrade streams.version=1", "level 0 to 1", "features describe"},
	{"transactions abort --id one", "records in open", "transactions describe one"},
	{"transactions abort stuck -p 0 --start-offset 0 --force", "stuck partition 0", "offsets stuck"},
	{"log-dirs move a --broker 1 --to DISK2", "move 1 replica", "log-dirs a"},
	{"groups reset-offsets g --topic a --to earliest --execute", "group g", "groups describe g"},
	{"groups delete-offsets g --topic a", "group g", "groups describe g"},
	{"groups delete h", "group h", "groups list"},
	{"queues create new --topic a", "", "queues list"},
	{"queues alter q --max-deliveries 3", "", "configs describe group q"},
	{"queues redrive q", "republish", "offsets jobs"},
	{"queues reset q --to latest --execute", "queue q", "groups describe q"},
	{"queues delete q", "queue q", "queues list"},
	{"streams reset shop --execute", "shop-total-changelog", "topics list"},
	{"topics create b", "", "topics list"},
	{"topics alter a -c retention.ms=86400000", "retention.ms", "configs describe topic a"},
	{"configs alter topic a retention.ms=3600000", "retention.ms", "configs describe topic a"},
	{"delete-records a --before 1", "1 record", "offsets a"},
	{"topics delete a", "topic a", "topics list"},
	{"profiles create p -b 127.0.0.1:1", "", "profiles list"},
	{"profiles delete p", "profile p", "profiles list"},
}

func TestGuardedChangesOnOneNode(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	one, two := t.TempDir(), t.TempDir()
	b := startSecuredBroker(t, one+","+two)
	b.mustRunAll(t, "topics create a open stuck orders shop-stock-changelog", "produce a",
		"produce orders", "log-dirs move a --broker 1 --to "+one,
		"groups reset-offsets g --topic a --to latest --execute",
		"groups reset-offsets h --topic a --to latest --execute",
		"queues create q --topic jobs --dead-letters dlq.jobs --config share.assignment.interval.ms=0",
		"produce jobs", "queues work q --until-empty --reject-status 1 -- false")
	b.eventually(t, "odradek consume dlq.jobs", "pw")
	if err := (streamsFixture{t, b}).process("1", nil); err != nil {
		t.Fatal(err)
	}
	b.leaveOpen(t, "open", "one")
	b.leaveOpen(t, "stuck", "two")
	admin := b.addUser(t, "admin")
	token, _, _ := strings.Cut(b.runLine(t, "odradek tokens create "+admin), "\t")
	b.checkChanges(t, nodeChanges, "ADMIN", admin, "TOKEN", token, "DISK2", two)
}

var connectChanges = []guardedChange{
	{"connect create DIR/1.properties --stopped API", "", "connect config in API"},
	{"connect update DIR/2.properties API", "tasks.max", "connect config in API"},
	{"connect create DIR/1.properties --update API", "", "connect config in API"},
	{"connect offsets alter in DIR/offsets API", "connector in", "connect offsets show in API"},
	{"connect offsets reset in API", "connector in", "connect offsets show in API"},
	{"connect create DIR/out.properties --stopped API", "", "connect config out API"},
	{"connect offsets skip out c API", "topic c", "connect offsets show out API"},
	{"connect delete in API", "connector in", "connect config in API"},
}

func TestGuardedChangesOnAWorker(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, dir := startTestBroker(t), t.TempDir()
	const connector = "name=in\nconnector.class=file-source\nfile=DIR/in\ntopic="
	appendText(t, dir, "in", "one\ntwo\n")
	appendText(t, dir, "1.properties", connector+"a\ntasks.max=1")
	appendText(t, dir, "2.properties", connector+"b")
	appendText(t, dir, "out.properties", "name=out\nconnector.class=file-sink\nfile=DIR/out\ntopics=c")
	b.mustRunAll(t, "topics create c")
	appendText(t, dir, "offsets",
		`{"offsets":[{"partition":{"filename":"DIR/in"},"offset":{"position":4}}]}`)
	w := startConnect(t, b, "worker", "--listen", "127.0.0.1:0", "--allow-dir", dir)
	b.checkChanges(t, connectChanges, "DIR", dir, "API", "--url "+w.awaitLog(t, `(http://[\d.:]+)`))
}

// clusterChanges run on two nodes, and outageChanges after node 2 has stopped.
var (
	clusterChanges = []guardedChange{
		{"voters add 2 CONTROLLER2", "2 voters", "cluster remove 2 --voter-only --dry-run"},
		{"voters remove 2", "node 2", "cluster remove 2 --voter-only --dry-run"},
		{"cluster balance --execute", "1 old replica", "cluster balance --json"},
		{"cluster drain 2 --execute", "1 old replica", "cluster drain 2 --json"},
		{"reassignments start --topic a --replicas 2", "a-0 on broker 1", "cluster drain 2 --json"},
	}
	outageChanges = []guardedChange{
		{"reassignments cancel --topic b", "b-0", "reassignments list"},
		{"leaders elect --unclean --topic a:0", "a-0", "leaders describe --topic a:0"},
		{"cluster recover 2 --execute", "1 partition", "leaders describe --topic a:1"},
		{"topics delete a b", "topic a", "topics list"},
		{"cluster remove 2", "unregister broker 2", "cluster remove 2 --dry-run"},
	}
)

func TestGuardedChangesOnACluster(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	first, listeners := startTestBroker(t, withControllers(t)...), withControllers(t)
	first.mustRunAll(t, "topics create a --partitions 2 --replicas 1")
	second := startTestBroker(t, append(listeners, "--join", first.address)...)
	first.mustRunAll(t, "cluster wait --healthy --nodes 2 --timeout 1m")
	first.checkChanges(t, clusterChanges, "CONTROLLER2",
		regexp.MustCompile(`CONTROLLER://[\d.:]+`).FindString(strings.Join(listeners, " ")))
	first.mustRunAll(t, "reassignments wait --timeout 1m")
	second.stop(t)
	first.eventually(t, "odradek cluster remove 2", "still hosts")
	first.mustRunAll(t, "topics create b", "reassignments start --topic b --replicas 2 --yes",
		"reassignments start --topic a --replicas 1")
	first.checkChanges(t, outageChanges)
}

var healingChanges = []guardedChange{
	{"cluster healing delay 1s", "after 1 s instead of 15 min", "configs describe brokers"},
	{"cluster healing exclude --topic a", "moving topic a", "configs describe brokers"},
	{"cluster healing include --topic a", "move topic a again", "configs describe brokers"},
	{"cluster healing unpin a", "placements of topic a", "cluster healing"},
	{"cluster healing mode off", "from repair to off", "configs describe brokers"},
	{"cluster healing pause 1h", "", "configs describe brokers"},
	{"cluster healing resume", "", "configs describe brokers"},
}

// startSecuredBroker starts a broker with ACLs, tokens and an additional SASL listener.
func startSecuredBroker(t *testing.T, dirs string) *testBroker {
	return startTestBrokerAt(t, dirs, "127.0.0.1:0", bothListeners, "--"+config.TokenSecret, "secret",
		"--"+config.AuthorizerClass, config.StandardAuthorizer, "--"+config.SuperUsers, "User:ANONYMOUS")
}

// addUser adds a user, and returns the flags that authenticate as that user.
func (b *testBroker) addUser(t *testing.T, name string) string {
	b.mustRunAll(t, "users add --password-stdin "+name)
	return "-b " + b.awaitLog(t, `listens on SASL_PLAINTEXT://(\S+)`) + " --user " + name +
		" --password-file " + appendText(t, t.TempDir(), "password", "pw")
}

// mustRunAll runs each line with the input "pw".
func (b *testBroker) mustRunAll(t *testing.T, lines ...string) {
	t.Helper()
	for _, line := range lines {
		b.mustRun(t, "pw\n", splitWords(line)...)
	}
}
