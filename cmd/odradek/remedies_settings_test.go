package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
)

// failedStart returns the output of a node that must fail to start.
func failedStart(t *testing.T, dirs string, flags ...string) string {
	t.Helper()
	b := startCommand(t, slices.Concat([]string{"serve", "--listeners", "PLAINTEXT://127.0.0.1:0",
		"--log.dirs", dirs, "--shards", "1"}, flags)...)
	for !strings.Contains(b.log.String(), "listens on") {
		select {
		case <-b.log.changed:
		case status := <-b.status:
			if status != cli.ExitOK {
				return b.log.String()
			}
			t.Fatalf("the node exited with status 0: %s", b.log)
		}
	}
	t.Fatalf("the node started: %s", b.log)
	return ""
}

// Remedy: core/metadata/config/unserved.go: configs alter
// Remedy: core/metadata/config/unserved_table.go: configs alter
// Remedy: core/metadata/config/unserved_table.go: quotas set
func TestRemediesForSettingsWithoutEffect(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	dynamic := []string{config.AlterLogDirsRate, config.LeaderThrottledRate,
		config.FollowerThrottledRate, healingconfig.Pause}
	const ofGroups, quota = "share.session.timeout.ms", "quota.producer.default"
	text := strings.Join(append(dynamic, ofGroups, quota), "=50000\n") + "=50000\n"
	b := startHealingNode(t, "--config", appendText(t, t.TempDir(), "server.properties", text))
	warning := func(name string) string { return b.awaitLog(t, name+" has no effect(.*)") }

	for _, name := range dynamic {
		b.runAdvised(t, warning(name), "configs alter", "NAME", name, "VALUE", "50000")
		b.eventually(t, "odradek configs describe broker 1", name+"\t50000")
	}
	b.runAdvised(t, warning(ofGroups), "configs alter", "GROUP", "jobs", "VALUE", "50000")
	b.eventually(t, "odradek configs describe group jobs", ofGroups+"\t50000")
	b.runAdvised(t, warning(quota), "quotas set", "CLIENT", "*", "RATE", "50000")
	b.eventually(t, "odradek quotas list", "50000")
}

// Remedy: controller/cordon.go: configs alter
func TestRemedyForACordonOfAMovedDirectory(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	first, second, moved := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "moved")
	b := startTestBrokerAt(t, first+","+second, "127.0.0.1:0")
	b.mustRunAll(t, "configs alter broker 1 "+config.CordonedLogDirs+"="+second)
	b.stop(t)
	suite.NoError(t, os.Rename(second, moved))

	const warning = "names a directory that is not in"
	b = startTestBrokerAt(t, first+","+moved, "127.0.0.1:0")
	b.runAdvised(t, b.awaitLog(t, warning+"(.*)"), "configs alter")
	b.stop(t)
	b = startTestBrokerAt(t, b.dir, "127.0.0.1:0")
	if b.stop(t); strings.Contains(b.log.String(), warning) {
		t.Error(b.log)
	}
}

// Remedy: node/logdir/initialize.go: init
// Remedy: broker/internal/membership/unmounted.go: init
func TestRemediesForEmptyDirectories(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	first, second := t.TempDir(), t.TempDir()
	manual := "--" + config.AutoInitLogDirs + "=false"
	offline := &testBroker{address: loopback.MustFreeAddress(t)}
	offline.runAdvised(t, failedStart(t, first, manual), "init")
	startTestBrokerAt(t, first, "127.0.0.1:0", manual).stop(t)

	both := first + "," + second
	startTestBrokerAt(t, both, "127.0.0.1:0").stop(t)
	suite.NoError(t, os.RemoveAll(second), os.Mkdir(second, 0o700))
	b := startTestBrokerAt(t, both, "127.0.0.1:0")
	message := b.awaitLog(t, "it is empty, but has been in use(.*)")
	b.expectLine(t, "cluster health", "exit status 1")
	b.cancel()
	<-b.status // the shutdown is unclean, because a directory is offline
	offline.runAdvised(t, message, "init")
	b = startTestBrokerAt(t, both, "127.0.0.1:0")
	b.mustRunAll(t, "topics create a -p 2")
	b.eventually(t, "odradek cluster health --json", `"healthy":true`)
	suite.Must(os.Stat(filepath.Join(second, "meta.properties")))
}

// Remedy: client/admin/acls.go: features upgrade
func TestRemedyForAnACLWithACIDRRange(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startSecuredBroker(t, t.TempDir())
	const allow = "acls allow ann read orders --host 192.0.2.0/24"
	b.runAdvised(t, b.runLine(t, "odradek "+allow), "features upgrade")
	b.mustRunAll(t, allow)
	b.eventually(t, "odradek acls check ann read orders --host 192.0.2.7", "true")
}

// Remedy: netio/certs/renewal.go: security try
func TestRemedyForAListenerWithoutACertificate(t *testing.T) {
	t.Parallel()
	data, dir := t.TempDir(), filepath.Join(t.TempDir(), "demo")
	listeners := []string{"--listeners", "SSL://127.0.0.1:0", "--advertised.listeners", ""}
	offline := &testBroker{address: loopback.MustFreeAddress(t)}
	offline.runAdvised(t, failedStart(t, data, listeners...), "security try", "DIR", dir)

	b := startCommand(t, append([]string{"serve", "--config", dir + "/server.properties",
		"--log.dirs", data, "--shards", "1"}, listeners...)...)
	b.address = b.awaitLog(t, `listens on SSL://(\S+)`)
	clitest.ExpectText(t, b.mustRun(t, "", "cluster", "describe", "-b", b.address,
		"--command-config", dir+"/client-cert.properties"), "127.0.0.1")
}
