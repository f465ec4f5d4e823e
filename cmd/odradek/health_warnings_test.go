package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
)

// followHealthWarning awaits a warning of a healthy cluster, runs the commands of its hint, and
// awaits its end.
func (b *testBroker) followHealthWarning(t *testing.T, warning string) {
	t.Helper()
	pattern := regexp.MustCompile("warning: " + warning + ".*\n.*hint: (.*)")
	b.eventually(t, "odradek cluster health", pattern.String())
	b.mustRunAll(t, "cluster wait --healthy --timeout 1m", "cluster health")
	hint := pattern.FindStringSubmatch(b.runLine(t, "odradek cluster health"))[1]
	for _, command := range regexp.MustCompile("`odradek (.*?)`").FindAllStringSubmatch(hint, -1) {
		// After the conversion of a quorum, the leader awaits the next fetch of each observer.
		suite.Await(t, time.Minute, command[0]+" succeeds", func() bool {
			return !strings.Contains(b.runLine(t, "odradek "+command[1]), "exit status")
		})
	}
	suite.Await(t, time.Minute, "the warning ends", func() bool {
		return !pattern.MatchString(b.runLine(t, "odradek cluster health"))
	})
}

func (b *testBroker) expectNoHealthWarning(t *testing.T) {
	t.Helper()
	if out := b.runLine(t, "odradek cluster health"); strings.Contains(out, "warning") {
		t.Error(out)
	}
}

// Remedy: client/admin/empty_brokers.go: cluster balance
func TestHealthReportsAnEmptyBroker(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startHealingNode(t)
	b.mustRunAll(t, "topics create a -p 1 -r 1")
	second := startHealingNode(t, "--join", b.address)
	defer second.stop(t)
	b.mustRunAll(t, "cluster wait --healthy --nodes 2 --timeout 1m")
	b.expectNoHealthWarning(t)
	b.mustRunAll(t, "topics create b -p 1 -r 1", "cluster drain 2 --execute")
	b.eventually(t, "odradek cluster healing --json", `"drainedBrokers":\[2\]`)
	b.expectNoHealthWarning(t)
	b.mustRunAll(t, "cluster healing include --broker 2")
	b.followHealthWarning(t, "broker 2 has no replicas")
}

// Remedy: client/admin/voter_warnings.go: features upgrade
// Remedy: client/admin/voter_warnings.go: voters add
func TestHealthReportsTooFewVoters(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, isStatic := range []bool{false, true} {
		address := loopback.MustFreeAddress(t)
		flags := []string{"--listeners",
			"PLAINTEXT://" + loopback.MustFreeAddress(t) + ",CONTROLLER://" + address}
		if isStatic {
			flags = append(flags, "--controller.quorum.voters", "1@"+address)
		}
		b := startTestBroker(t, flags...)
		join := func(id string) *testBroker {
			node := startTestBroker(t, append(withControllers(t), "--node.id", id,
				"--controller.quorum.bootstrap.servers", address)...)
			b.mustRunAll(t, "cluster wait --healthy --timeout 1m --nodes "+id)
			return node
		}
		second := join("2")
		b.expectNoHealthWarning(t)
		third := join("3")
		clitest.ExpectText(t, third.runLine(t, "odradek cluster describe --json"),
			`"controller":true}`+"\n"+`{"id":2`)
		b.followHealthWarning(t, "the quorum has only 1 voter, although 3 nodes")
		b.eventually(t, "tty odradek cluster health", "tolerates the failure of any one")
		for _, node := range []*testBroker{third, second, b} {
			node.stop(t)
		}
	}
}

// Remedy: client/admin/voter_warnings.go: cluster remove
func TestHealthAdvisesOnAnUnregisteredVoter(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, isStatic := range []bool{false, true} {
		nodes, _ := startThreeVoters(t, isStatic)
		b := nodes[0]
		nodes[2].stop(t)
		client := suite.Must(kgo.NewClient(kgo.SeedBrokers(b.address)))
		defer client.Close()
		suite.Await(t, time.Minute, "broker 3 is unregistered", func() bool {
			request := &kmsg.UnregisterBrokerRequest{BrokerID: 3}
			_, _ = request.RequestWith(t.Context(), client.SeedBrokers()[0]) // the report decides
			return !strings.Contains(b.runLine(t, "odradek cluster health"), "broker 3")
		})
		hint := b.awaitHealthHint(t, "voter 3 is not fetching")
		if isStatic {
			b.runAdvised(t, hint, "features upgrade")
		}
		b.runAdvised(t, hint, "cluster remove")
		b.eventually(t, "odradek cluster health --json", `"healthy":true`)
	}
}
