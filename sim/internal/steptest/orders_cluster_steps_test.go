package steptest

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/raft"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
	"odradek/sim/cluster"
	"odradek/sim/network"
	"odradek/sim/server"
)

// orderCluster runs the steps of a clusterScenario.
type orderCluster struct {
	*orderRun
	scenario clusterScenario
	director *director
	topicID  kafka.TopicID
	// created are the further topics whose creation was acknowledged.
	created []string
	// stopped holds the nodes that the script keeps down. Any other exit fails the case.
	stopped map[*server.Node]bool
	// slow is the node whose links are slow, or nil.
	slow *server.Node
	// crashed is the node that crashInVoterChange has stopped.
	crashed *server.Node
	// faults counts the faults that have not ended yet.
	faults int
}

// Short timeouts keep the cases cheap.
var orderClusterSettings = []string{
	"controller.quorum.fetch.timeout.ms=300", "controller.quorum.election.timeout.ms=100",
	"controller.quorum.election.backoff.max.ms=100", "broker.heartbeat.interval.ms=100",
	"broker.session.timeout.ms=400", "replica.lag.time.max.ms=400", "replica.fetch.wait.max.ms=200",
	"min.insync.replicas=2", "metadata.log.max.record.bytes.between.snapshots=6000",
}

func newOrderCluster(testCase *enumerate.Case, s clusterScenario) *orderCluster {
	c := &orderCluster{orderRun: newOrderRun(testCase), scenario: s, stopped: map[*server.Node]bool{}}
	c.director = &director{cluster: c, held: map[*network.Frame]bool{}, calls: map[callID]*call{},
		epochs: map[uint64]kafka.LeaderEpoch{}}
	c.world.Network().Direct(c.director)
	all, voters := s.layout.nodes()
	for _, id := range all {
		n := c.addNode(server.Config{ID: id, Cluster: voters, Shards: 1,
			OnlyController: s.layout == threeBrokers && id == voters[0],
			Joins:          s.layout == dynamicVoters,
			Boots:          func(w *env.World) { w.Lower = smallSnapshotParts }}, orderClusterSettings...)
		n.ClusterID = "fixedByTheDeployment0A"
	}
	c.cluster.OnEvent(func(*server.Node, cluster.Event) {
		if c.cluster.Checker != nil {
			c.cluster.Checker.Check()
		}
	})
	if s.layout == dynamicVoters {
		c.await("the last process", c.nodes[4].Up)
		c.command("kill 4 5")
	}
	c.converge()
	if s.layout == threeBrokers {
		c.insist(c.firstNode, func() kmsg.Request { return createTopic(topicName, 1, 1, 2, 3) })
		c.converge()
		c.topicID = c.cluster.Checker.LatestImage().Topic(topicName).ID
	}
	return c
}

func smallSnapshotParts(name string, lowest, usual int) int {
	if name == "bytes of a part of a snapshot" {
		return lowest
	}
	return usual
}

func (c *orderCluster) commands(steps string) {
	for step := range strings.SplitSeq(steps, ", ") {
		c.command(step)
	}
}

// command performs a step, which is a verb and node IDs.
func (c *orderCluster) command(step string) {
	verb, arguments, _ := strings.Cut(step, " ")
	var ids []int32
	for _, id := range strings.Fields(arguments) {
		ids = append(ids, int32(suite.Must(strconv.Atoi(id))))
	}
	c.c.Logf("step %q at %v", step, time.Duration(c.world.Now()))
	switch verb {
	case "":
	case "wait":
		c.runFor(longDelay)
	case "heal":
		c.world.Network().Heal()
	case "converge":
		c.converge()
	case "produce":
		c.insist(c.leader, func() kmsg.Request { return c.produce(1, plain) })
	case "assign":
		c.insist(c.anyBroker, func() kmsg.Request { return reassign(ids) })
	case "create":
		c.create()
	case "snapshot":
		c.snapshot()
	case "resign":
		c.commandOn(c.quorumLeader(), "stop")
	case "crash-in-voter-change":
		c.crashInVoterChange()
	case "return":
		c.commandOn(c.crashed, "start")
	case "begin":
		c.beginTransaction(1)
		// Move the partition away from the coordinator, so that verification crosses the network.
		at := int(c.coordinator().ID)
		c.command(fmt.Sprint("assign ", at%3+1, (at+1)%3+1))
		c.converge()
	case "late-produce":
		c.connect(c.leader()).send(c.produce(1, explicitAdds))
		c.runFor(shortDelay / 10)
	case "abort":
		c.insist(c.coordinator, c.abort)
		c.runFor(shortDelay)
	default:
		if len(ids) == 0 {
			panic("unknown step " + step)
		}
		for _, id := range ids {
			c.commandOn(c.nodes[id-1], verb)
		}
	}
}

func (c *orderCluster) commandOn(n *server.Node, verb string) {
	switch verb {
	case "send": // without waiting for the response
		c.connect(n).send(c.produce(1, plain))
	case "start":
		c.stopped[n] = false
		n.Start()
	case "kill":
		c.stopped[n] = true
		n.Kill()
	case "stop":
		process := n.Incarnations()
		n.Stop()
		c.await("a shutdown", func() bool { return !n.Up() || n.Incarnations() != process })
		c.commandOn(n, "kill") // in case a fault has rebooted it
	case "wipe":
		for _, name := range n.Disk().Names("") {
			n.Disk().RemoveAll(name)
		}
		c.cluster.Checker.DiskWiped(n)
	case "lose-log":
		if !n.Disk().RemoveAll(kafka.MetadataTopic + "-0/00000000000000000000.log") {
			c.c.Fatal("the metadata log has no first segment")
		}
	case "isolate":
		for _, other := range c.nodes {
			c.world.Network().PartitionLink(n.Index(), other.Index())
			c.world.Network().PartitionLink(other.Index(), n.Index())
		}
	case "slow":
		c.slow = n
	case "depose":
		c.await("another leader", func() bool { return c.partition().Leader != n.ID })
	case "retire":
		directory := n.Quorum().Self.Directory
		c.insist(c.quorumLeader, func() kmsg.Request {
			return &kmsg.RemoveRaftVoterRequest{VoterID: int32(n.ID), VoterDirectoryID: directory}
		}, kafka.ErrVoterNotFound)
		c.commandOn(n, "kill")
	default:
		panic("unknown step " + verb)
	}
}

// crashInVoterChange kills the quorum leader when only its own log has a new voter set: the first
// one of a static quorum, or else one without the leader.
func (c *orderCluster) crashInVoterChange() {
	c.runFor(shortDelay) // commits the previous change
	n := c.quorumLeader()
	q := n.Quorum()
	var change kmsg.Request = &kmsg.UpdateFeaturesRequest{Version: 1, TimeoutMillis: timeoutMillis,
		FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{
			{Feature: "kraft.version", MaxVersionLevel: 1, UpgradeType: 1}}}
	if q.Reconfigurable() {
		change = &kmsg.RemoveRaftVoterRequest{VoterID: int32(n.ID), VoterDirectoryID: q.Self.Directory}
	}
	before := len(q.Sets)
	c.commandOn(n, "isolate")
	c.connect(n).send(change)
	c.await("a flushed voter set", func() bool {
		return len(q.Sets) > before && q.Sets[before].From < q.Log.FlushedEndOffset()
	})
	c.commandOn(n, "kill")
	c.quorumLeader() // waits for the successor
	c.command("heal")
	c.crashed = n
}

// endFault ends a fault after a delay.
func (c *orderCluster) endFault(after time.Duration, end func()) {
	c.faults++
	c.world.RunAt(c.world.Now().Plus(after), func() {
		c.faults--
		end()
	})
}

// partition returns the newest metadata of the topic's partition, or nil.
func (c *orderCluster) partition() *image.Partition {
	return c.cluster.Checker.LatestImage().Partition(kafka.TopicPartition{Topic: c.topicID})
}

func (c *orderCluster) find(what string, matches func(*server.Node) bool) *server.Node {
	c.await(what, func() bool { return slices.ContainsFunc(c.nodes, matches) })
	return c.nodes[slices.IndexFunc(c.nodes, matches)]
}

func (c *orderCluster) leader() *server.Node {
	return c.find("a leader", func(n *server.Node) bool { return n.ID == c.partition().Leader })
}

func (c *orderCluster) quorumLeader() *server.Node {
	return c.find("a quorum leader",
		func(n *server.Node) bool { return n.Quorum() != nil && n.Quorum().Leads() })
}

func (c *orderCluster) anyBroker() *server.Node {
	return c.find("a broker", func(n *server.Node) bool { return n.Shards() != nil })
}

// create creates a topic. Its long name makes the metadata grow quickly.
func (c *orderCluster) create() {
	name := fmt.Sprintf("%0200d", len(c.created))
	request := func() kmsg.Request { return createTopic(name, 1, int32(c.anyBroker().ID)) }
	c.insist(c.anyBroker, request, kafka.ErrTopicAlreadyExists)
	c.created = append(c.created, name)
}

// snapshot adds metadata until the running voters have deleted the records that they have now.
func (c *orderCluster) snapshot() {
	end := c.quorumLeader().Quorum().Log.LogEndOffset()
	retains := func(n *server.Node) bool { return n.Up() && n.Quorum().Log.LogStartOffset() <= end }
	for slices.ContainsFunc(c.nodes, retains) {
		if len(c.created) == 100 {
			c.c.Fatal("the metadata log is never truncated")
		}
		c.create()
	}
}

// converge waits until the running nodes serve with the same metadata, and are in the ISR and the
// voter set where they should be.
func (c *orderCluster) converge() {
	deadline := c.world.Now().Plus(retryTimeout)
	for {
		c.runFor(2 * time.Millisecond)
		at := slices.IndexFunc(c.nodes, func(n *server.Node) bool { return c.lacks(n) != "" })
		if at < 0 {
			return
		}
		if n := c.nodes[at]; !n.Up() || c.world.Now() > deadline {
			c.c.Fatalf("node %d lacks %s; its last error is %v", n.ID, c.lacks(n), n.LastWord())
		}
	}
}

// lacks returns what keeps a node from having converged, or "".
func (c *orderCluster) lacks(n *server.Node) string {
	switch p := c.partition(); {
	case c.stopped[n]:
	case n.Shards() == nil:
		return "a serving process"
	case !n.Quorum().HasLeader() || n.Quorum().Loss != (raft.Loss{}):
		return "a working quorum"
	case n.IsController() && !n.Quorum().Votes():
		return "a vote"
	case !reflect.DeepEqual(n.Quorum().Voters(), c.anyBroker().Quorum().Voters()):
		return "the voter set of the others"
	case n.ShardMetadata(0).Provenance().LastOffset <
		c.cluster.Checker.LatestImage().Provenance().LastOffset:
		return "the latest metadata"
	case p != nil && slices.Contains(p.Replicas, n.ID) && !slices.Contains(p.ISR, n.ID):
		return "a place in the ISR"
	}
	return ""
}

// checkRecovery waits for the faults to end. The cluster must then converge and accept a write, and
// have everything that it has acknowledged.
func (c *orderCluster) checkRecovery() {
	c.slow = nil
	c.await("the end of the faults", func() bool { return c.faults == 0 })
	c.converge()
	if c.partition() == nil {
		c.create()
	} else {
		if c.producer != nil {
			c.insist(c.coordinator, initProducer) // succeeds once the markers are written
		}
		c.command("produce")
		c.checkHistory(c.leader, 1)
	}
	c.converge()
	c.cluster.Checker.CheckEpochs()
	for _, name := range c.created {
		if c.cluster.Checker.LatestImage().Topic(name) == nil {
			c.c.Fatalf("topic %s is lost", name)
		}
	}
}
