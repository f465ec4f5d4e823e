package main

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
)

// awaitHealthHint waits until the health report has a finding, and returns the hint that follows.
func (b *testBroker) awaitHealthHint(t *testing.T, finding string) (hint string) {
	t.Helper()
	pattern := regexp.MustCompile(finding + ".*\n.*hint: (.*)")
	suite.Eventually(t, time.Minute, func() error {
		report := b.runLine(t, "odradek cluster health")
		match := pattern.FindStringSubmatch(report)
		if match == nil {
			return fmt.Errorf("the report lacks %q: %s", finding, report)
		}
		hint = match[1]
		return nil
	})
	return hint
}

// awaitHealthWithout waits until a complete health report lacks a finding.
func (b *testBroker) awaitHealthWithout(t *testing.T, finding string) {
	t.Helper()
	suite.Eventually(t, time.Minute, func() error {
		report := b.runLine(t, "odradek cluster health --json")
		if strings.Contains(report, finding) || !strings.Contains(report, `"healing":"`) {
			return fmt.Errorf("%q has not ended: %s", finding, report)
		}
		return nil
	})
}

func (b *testBroker) awaitReplicas(t *testing.T, topic string, want ...int32) {
	t.Helper()
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(b.address)))
	defer client.Close()
	request := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}
	suite.Eventually(t, time.Minute, func() error {
		response, err := request.RequestWith(t.Context(), client.SeedBrokers()[0])
		if err != nil || len(response.Topics[0].Partitions) == 0 {
			return fmt.Errorf("%s is not listed: %v", topic, err)
		}
		p := response.Topics[0].Partitions[0]
		if len(p.Replicas) != len(want) || !slices.Equal(slices.Sorted(slices.Values(p.ISR)), want) {
			return fmt.Errorf("%s has replicas %v and ISR %v, want %v", topic, p.Replicas, p.ISR, want)
		}
		return nil
	})
}

// startVoter starts node 1, and returns it with the address of its controller listener.
func startVoter(t *testing.T, flags ...string) (*testBroker, string) {
	address := loopback.MustFreeAddress(t)
	listeners := "PLAINTEXT://" + loopback.MustFreeAddress(t) + ",CONTROLLER://" + address
	return startHealingNode(t, append(flags, "--listeners", listeners)...), address
}

// startObserver adds a broker that never becomes a voter.
func (b *testBroker) startObserver(t *testing.T, id, quorum string, flags ...string) *testBroker {
	node := startHealingNode(t, append(flags, "--node.id", id,
		"--controller.quorum.bootstrap.servers", quorum)...)
	b.mustRunAll(t, "cluster wait --healthy --timeout 1m --nodes "+id)
	return node
}

// Remedy: controller/healer/history.go: cluster healing mode
// Remedy: controller/healer/obstacles.go: cluster healing include
// Remedy: controller/healer/obstacles.go: cluster drain
// Remedy: client/admin/healing.go: cluster remove
func TestRemediesForALostBroker(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, quorum := startVoter(t)
	lost := b.startObserver(t, "2", quorum)
	b.mustRunAll(t, "cluster healing mode plan", "topics create plain included drained -p 1 -r 2",
		"cluster healing exclude --topic included,drained")
	defer b.startObserver(t, "3", quorum).stop(t)
	lost.stop(t)
	b.mustRunAll(t, "cluster healing delay 5s")

	b.runAdvised(t, b.awaitLog(t, "not replaced in healing mode plan(.*)"), "cluster healing mode")
	b.awaitReplicas(t, "plain", 1, 3)

	hint := b.awaitHealthHint(t, "2 partitions: the topic is excluded")
	b.runAdvised(t, hint, "cluster healing include", "TOPIC", "included")
	b.awaitReplicas(t, "included", 1, 3)
	hint = b.awaitHealthHint(t, "1 partition: the topic is excluded")
	b.runAdvised(t, hint, "cluster drain", "NODE", "2")
	b.awaitReplicas(t, "drained", 1, 3)
	b.awaitHealthWithout(t, "is excluded")

	b.runAdvised(t, b.awaitHealthHint(t, "broker 2 is down"), "cluster remove")
	b.eventually(t, "odradek cluster health --json", `"healthy":true`)
}

// Remedy: client/admin/racks.go: cluster balance
// Remedy: controller/healer/obstacles.go: cluster healing unpin
func TestRemediesForExposedRacks(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, quorum := startVoter(t, "--broker.rack", "east")
	defer b.startObserver(t, "2", quorum, "--broker.rack", "east").stop(t)
	b.mustRunAll(t, "cluster healing mode off", "topics create a -p 1 -r 2")
	defer b.startObserver(t, "3", quorum, "--broker.rack", "west").stop(t)
	const exposed = "the failure of rack"
	b.runAdvised(t, b.awaitHealthHint(t, exposed), "cluster balance")
	b.awaitHealthWithout(t, exposed)

	b.mustRunAll(t, "topics create single -p 1 -r 1")
	b.runAdvised(t, b.awaitHealthHint(t, exposed+".*single-0"), "cluster balance")
	b.awaitHealthWithout(t, exposed)

	b.mustRunAll(t, "reassignments start --topic a --replicas 1,2")
	b.awaitReplicas(t, "a", 1, 2)
	b.mustRunAll(t, "cluster healing delay 5s", "cluster healing mode repair")
	const pinned = "an operator has chosen the replicas"
	b.runAdvised(t, b.awaitHealthHint(t, pinned), "cluster healing unpin", "TOPIC", "a")
	b.awaitHealthWithout(t, pinned)
	b.awaitHealthWithout(t, exposed)
}

// The registration has the features of Apache Kafka, and stays behind when its broker is gone.
//
// Remedy: controller/healer/obstacles.go: cluster remove
func TestRemedyForALostBrokerWithoutAHealer(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b, quorum := startVoter(t)
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(b.address, quorum)))
	defer client.Close()
	seeds := client.SeedBrokers()
	metadata := suite.Must(kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), seeds[0]))
	request := kmsg.NewPtrBrokerRegistrationRequest()
	request.BrokerID, request.ClusterID = 2, *metadata.ClusterID
	request.IncarnationID, request.LogDirs = [16]byte{1}, [][16]byte{{2}}
	at := netip.MustParseAddrPort(loopback.MustFreeAddress(t))
	request.Listeners = []kmsg.BrokerRegistrationRequestListener{
		{Name: "PLAINTEXT", Host: at.Addr().String(), Port: at.Port()}}
	for _, f := range controller.ClusterFeatures() {
		request.Features = append(request.Features, kmsg.BrokerRegistrationRequestFeature{
			Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	if response := suite.Must(request.RequestWith(t.Context(), seeds[1])); response.ErrorCode != 0 {
		t.Fatalf("%+v", response)
	}
	const mixed = "a node runs Apache Kafka"
	hint := b.awaitHealthHint(t, mixed)
	b.runAdvised(t, hint, "cluster drain")
	b.runAdvised(t, hint, "cluster remove")
	b.awaitHealthWithout(t, mixed)
}

// startThreeVoters returns the nodes of a static or dynamic quorum, with the flags of each.
func startThreeVoters(t *testing.T, isStatic bool) (nodes []*testBroker, flags [][]string) {
	var addresses, voters []string
	for id := 1; id <= 3; id++ {
		address := loopback.MustFreeAddress(t)
		addresses = append(addresses, address)
		voters = append(voters, fmt.Sprintf("%d@%s", id, address))
	}
	for i, address := range addresses {
		node := []string{"serve", "--node.id", fmt.Sprint(i + 1), "--shards", "1",
			"--log.dirs", t.TempDir(), "--cluster.healing.interval.ms", "100",
			"--cluster.healing.delay.ms", "5000",
			"--listeners", "PLAINTEXT://" + loopback.MustFreeAddress(t) + ",CONTROLLER://" + address}
		if isStatic {
			node = append(node, "--controller.quorum.voters", strings.Join(voters, ","))
		} else if i > 0 {
			node = append(node, "--join", addresses[0])
		}
		flags = append(flags, node)
		nodes = append(nodes, startCommand(t, node...))
	}
	for _, node := range nodes {
		node.address = node.awaitLog(t, `listens on PLAINTEXT://(\S+)`)
	}
	nodes[0].eventually(t, "tty odradek cluster health", "tolerates the failure of any one")
	return nodes, flags
}

// The lost voter has a replica that no other broker can take.
//
// Remedy: controller/healer/obstacles.go: features upgrade
// Remedy: controller/healer/obstacles.go: cluster remove
func TestRemedyForALostVoter(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	for _, isStatic := range []bool{false, true} {
		nodes, _ := startThreeVoters(t, isStatic)
		b := nodes[0]
		b.mustRunAll(t, "topics create a -p 1 -r 3")
		nodes[2].stop(t)
		const lost = "the quorum has lost a voter"
		hint := b.awaitHealthHint(t, lost)
		if isStatic {
			b.expectLine(t, "cluster remove 3 --voter-only", "make it dynamic", "exit status 1")
			b.runAdvised(t, hint, "features upgrade")
		}
		b.runAdvised(t, hint, "cluster remove")
		b.awaitHealthWithout(t, lost)
	}
}

// Remedy: broker/internal/membership/lost_voters.go: cluster remove
func TestRemedyForNeedlessLostVoters(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	nodes, flags := startThreeVoters(t, false)
	b := nodes[0]
	b.mustRunAll(t, "topics create a -p 1 -r 3")
	nodes[1].stop(t)
	second := startCommand(t, append(flags[1], "--lost-voters", "3")...)
	message := second.awaitLog(t, "--lost-voters is ignored(.*)")
	b.mustRunAll(t, "cluster wait --healthy --nodes 3 --timeout 1m")
	nodes[2].stop(t)
	b.awaitHealthHint(t, "the quorum has lost a voter")
	b.runAdvised(t, message, "cluster remove", "NODE", "3")
	b.eventually(t, "tty odradek cluster health", `Controllers: 1[^,]*, 2[^,;]*;`)
}

// Remedy: broker/internal/membership/check.go: features upgrade
func TestRemedyForChangedStaticVoters(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	address := loopback.MustFreeAddress(t)
	flags := func(voters string) []string {
		return []string{"--controller.quorum.voters", voters,
			"--listeners", "PLAINTEXT://" + loopback.MustFreeAddress(t) + ",CONTROLLER://" + address}
	}
	b := startTestBroker(t, flags("1@"+address)...)
	b.mustRunAll(t, "topics create a")
	b.stop(t)
	message := failedStart(t, b.dir, flags("1@"+address+",2@"+loopback.MustFreeAddress(t))...)

	b = startTestBrokerAt(t, b.dir, b.address, flags("1@"+address)...)
	b.runAdvised(t, message, "features upgrade")
	for range 2 {
		startTestBroker(t, append(withControllers(t), "--join", b.address)...)
	}
	b.eventually(t, "tty odradek cluster health", "Controllers: 1.*, 2.*, 3.*any one")
}
