package server_test

import (
	"bytes"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/healing"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

const (
	outdatedError   = "runs Odradek 0.5 or earlier, and this release cannot run beside it"
	outdatedMessage = "fencing a broker that runs Odradek 0.5 or earlier"
)

// mixedCluster has the voters 1 to 3 and a topic. Its nodes can pose as earlier releases.
type mixedCluster struct {
	*members
	// release has "0.5" or "0.6" for a node that is not current.
	release map[kafka.BrokerID]string
	// config is that of the next node to join.
	config server.Config
	// dials counts the nodes' connection attempts by address.
	dials map[env.Address]int
	// queries counts the connections on which a current node has asked for a release. With
	// dropsQueries they get no response, as from a node that is starting.
	queries      int
	dropsQueries bool
}

func newMixedCluster(t *testing.T, release map[kafka.BrokerID]string) *mixedCluster {
	return newMixedClusterWith(t, release, server.Config{})
}

func newMixedClusterWith(t *testing.T, release map[kafka.BrokerID]string,
	nodes server.Config) *mixedCluster {
	nodes.Cluster = nodeIDs(1, 2, 3)
	c := &mixedCluster{members: newMembers(t), release: release, config: nodes,
		dials: map[env.Address]int{}}
	c.allowHaltWith(outdatedError)
	for _, id := range nodeIDs(1, 2, 3, 4, 5) {
		c.join(id)
	}
	c.agree(3, 1, 2, 3, 4, 5)
	c.createTopic("orders", 1)
	return c
}

func (c *mixedCluster) join(id kafka.BrokerID) {
	c.config.Boots = func(w *env.World) { w.Network = releaseNetwork{w.Network, c, id} }
	c.addNodes(c.config, id)
}

func (c *mixedCluster) restartAs(release string, ids ...kafka.BrokerID) {
	c.stop(ids...)
	for _, id := range ids {
		c.release[id] = release
	}
	c.start(ids...)
}

// expectStop expects a starting node to exit because of an outdated one.
func (c *mixedCluster) expectStop(id kafka.BrokerID) {
	c.Helper()
	n := c.node[id]
	c.await("the node starts", n.Up)
	n.KeepDown()
	c.await("the node exits", func() bool { return !n.Up() })
	if err := n.LastWord(); n.Serves() || err == nil || !strings.Contains(err.Error(), outdatedError) {
		c.Fatalf("node %d: served %v, error %v", id, n.Serves(), err)
	}
}

func (c *mixedCluster) isFenced(id kafka.BrokerID) bool {
	leader := c.node[c.node[4].Quorum().Leader()]
	return leader.ShardMetadata(0).Broker(id).Fenced
}

// releaseNetwork rewrites the requests of the node self. An earlier release registers an earlier
// level, and release 0.5 seems to lack the setting that a current node requests.
type releaseNetwork struct {
	env.Network
	cluster *mixedCluster
	self    kafka.BrokerID
}

type releaseConn struct {
	env.Conn
	cluster                 *mixedCluster
	isEarlier, hidesSetting bool
}

func (n releaseNetwork) Dial(t *task.Task, to env.Address, o env.Options, handler env.ConnHandler,
	deadline kafka.Instant) (env.Conn, error) {
	conn, err := n.Network.Dial(t, to, o, handler, deadline)
	n.cluster.dials[to]++
	c := releaseConn{Conn: conn, cluster: n.cluster, isEarlier: n.cluster.release[n.self] != ""}
	for id, node := range n.cluster.node {
		if node.Address() == to && n.cluster.release[id] == "0.5" {
			c.hidesSetting = !c.isEarlier
		}
	}
	return c, err
}

func (c releaseConn) Send(chunks []env.Chunk) {
	header, body, _ := wire.ParseRequestHeader(chunks[0].Bytes[4:])
	if header.Key == wire.KeyAPIVersions && bytes.HasSuffix(header.ClientID, []byte("-release")) &&
		!c.isEarlier {
		c.cluster.queries++
		if c.cluster.dropsQueries {
			return
		}
	}
	if header.Key != wire.KeyBrokerRegistration && header.Key != wire.KeyControllerRegistration &&
		header.Key != wire.KeyDescribeConfigs {
		c.Conn.Send(chunks)
		return
	}
	request := suite.Must(wire.ParseKmsg(header.Key, header.Version, body))
	switch q := request.(type) {
	case *kmsg.BrokerRegistrationRequest:
		for i := range q.Features {
			if q.Features[i].Name == healing.Feature && c.isEarlier {
				q.Features[i].MaxSupportedVersion = 1
			}
		}
	case *kmsg.ControllerRegistrationRequest:
		for i := range q.Features {
			if q.Features[i].Name == healing.Feature && c.isEarlier {
				q.Features[i].MaxSupportedVersion = 1
			}
		}
	case *kmsg.DescribeConfigsRequest:
		if c.hidesSetting {
			q.Resources[0].ConfigNames = []string{"unknown"}
		}
	}
	format := kmsg.NewRequestFormatter(kmsg.FormatterClientID(string(header.ClientID)))
	c.Conn.Send([]env.Chunk{{Bytes: format.AppendRequest(nil, request, header.CorrelationID)}})
}

func allOn(release string) map[kafka.BrokerID]string {
	return map[kafka.BrokerID]string{1: release, 2: release, 3: release, 4: release, 5: release}
}

func TestNodeStopsInAClusterOfRelease05(t *testing.T) {
	c := newMixedCluster(t, allOn("0.5"))
	const segment = metadataDir + "/00000000000000000000.log"
	c.node[5].KeepDown()
	c.node[5].Stop()
	c.await("the shutdown", func() bool { return !c.node[5].Up() })
	c.createTopic("payments", 1)
	before := c.files(5, segment)
	c.release[5] = ""
	c.node[5].Start()
	c.expectStop(5)
	if len(before) != 1 || !maps.EqualFunc(before, c.files(5, segment), bytes.Equal) {
		t.Error("the upgraded node has written to its metadata log")
	}

	c.join(6) // it has no metadata yet
	c.expectStop(6)

	c.restartAs("", 1, 2, 3, 4, 5, 6)
	c.agree(3, 1, 2, 3, 4, 5, 6)
	if c.countLogged(outdatedMessage) > 0 {
		t.Error("the registrations of stopped nodes were rejected")
	}
}

func TestNodeStopsIfOneOfRelease05ReturnedWhileItWasDown(t *testing.T) {
	c := newMixedCluster(t, allOn("0.5"))
	c.shutDown(4)
	c.agree(3, 1, 2, 3, 5) // the log of node 5 lists node 4 as fenced
	c.shutDown(5)
	c.restartAs("0.6", 1, 2, 3)
	c.start(4)
	c.agree(3, 1, 2, 3, 4)

	c.release[5] = ""
	c.node[5].Start()
	c.expectStop(5)
}

func TestRollingUpgradeFromRelease06(t *testing.T) {
	c := newMixedCluster(t, allOn("0.6"))
	for _, id := range nodeIDs(1, 2, 3, 4, 5) {
		c.restartAs("", id)
		c.agree(3, 1, 2, 3, 4, 5)
	}
	if c.countLogged(outdatedMessage) > 0 {
		t.Error("release 0.6 was rejected")
	}
}

func TestBrokerOfRelease05IsFencedAndCanShutDown(t *testing.T) {
	c := newMixedCluster(t, map[kafka.BrokerID]string{})
	c.restartAs("0.5", 5)
	c.world.RunFor(30 * time.Second)
	if !c.isFenced(5) || c.countLogged(outdatedMessage) != 1 || c.queries != 1 {
		t.Fatalf("fenced: %v, with %d messages and %d queries", c.isFenced(5),
			c.countLogged(outdatedMessage), c.queries)
	}

	// A broker whose request to shut down is rejected retries it for 2 s.
	began := c.world.Now()
	c.shutDown(5)
	if took := c.world.Now().Since(began); took > time.Second {
		t.Errorf("the shutdown took %v", took)
	}

	c.restartAs("0.6", 5)
	c.agree(3, 1, 2, 3, 4, 5)
	if c.isFenced(5) {
		t.Error("the broker is fenced after its upgrade")
	}
}

func TestNodesOfRelease06ThatAreGoneAreNotQueried(t *testing.T) {
	c := newMixedClusterWith(t, map[kafka.BrokerID]string{5: "0.6", 6: "0.6"},
		server.Config{Joins: true})
	c.config.Cluster, c.config.OnlyController = nodeIDs(1, 2, 3, 6), true
	c.config.Settings.Flags = []config.Entry{{Name: config.QuorumAutoJoin, Value: "false"}}
	c.join(6) // registered but not a voter, like a controller that was removed
	c.agree(3, 1, 2, 3, 4, 5, 6)
	c.stop(5, 6)
	c.agree(3, 1, 2, 3, 4)
	if gone := controller.EarlierNodes(c.node[4].ShardMetadata(0), 4); len(gone) != 2 {
		t.Fatalf("got the earlier nodes %+v, want 5 and 6", gone)
	}

	clear(c.dials)
	for _, id := range nodeIDs(1, 2, 3, 4) {
		c.restartAs("", id)
		c.agree(3, 1, 2, 3, 4)
	}
	if n := c.dials[c.node[5].Address()] + c.dials[c.node[6].PeersAddress()]; n > 0 {
		t.Errorf("the nodes that are gone were dialed %d times", n)
	}
}

func TestSilentNodesOfRelease06DelayAStartOnlyBriefly(t *testing.T) {
	startup := func(release string) time.Duration {
		c := newMixedCluster(t, allOn(release))
		defer c.close()
		c.shutDown(5)
		c.release[5], c.dropsQueries = "", true
		c.node[5].Start()
		c.await("the process", c.node[5].Up)
		began := c.world.Now()
		c.world.RunWhile(began.Plus(time.Minute), func() bool { return !c.node[5].Serves() })
		return c.world.Now().Since(began)
	}
	usual, delayed := startup(""), startup("0.6")
	if delayed <= usual || delayed > usual+700*time.Millisecond {
		t.Errorf("the start took %v, and %v among current nodes", delayed, usual)
	}
}

func TestNoAnonymousQueryIsSentWithAnAuthorizer(t *testing.T) {
	c := newMixedClusterWith(t, allOn("0.6"), server.Config{Settings: config.Sources{
		Flags: []config.Entry{{Name: config.AuthorizerClass, Value: config.StandardAuthorizer},
			{Name: config.SuperUsers, Value: "User:ANONYMOUS"}}}})
	c.restartAs("", 5)
	c.agree(3, 1, 2, 3, 4, 5)
	if c.queries > 0 {
		t.Errorf("%d queries were sent", c.queries)
	}
}
