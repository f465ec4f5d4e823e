package server_test

import (
	"bytes"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/protocol/healing"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
	"odradek/sim/server"
)

const (
	outdatedError   = "runs Odradek 0.5 or earlier, and this release cannot run beside it"
	outdatedMessage = "rejecting a node that runs Odradek 0.5 or earlier"
)

// mixedCluster has the voters 1 to 3 and a topic. Its nodes can pose as earlier releases.
type mixedCluster struct {
	*members
	// release has "0.5" or "0.6" for a node that is not current.
	release map[kafka.BrokerID]string
}

func newMixedCluster(t *testing.T, release map[kafka.BrokerID]string) *mixedCluster {
	c := &mixedCluster{newMembers(t), release}
	c.allowHaltWith(outdatedError)
	for _, id := range nodeIDs(1, 2, 3, 4, 5) {
		c.join(id)
	}
	c.agree(3, 1, 2, 3, 4, 5)
	c.createTopic("orders", 1)
	return c
}

func (c *mixedCluster) join(id kafka.BrokerID) {
	c.addNodes(server.Config{Cluster: nodeIDs(1, 2, 3), Boots: func(w *env.World) {
		w.Network = releaseNetwork{w.Network, c, id}
	}}, id)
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
	isEarlier, hidesSetting bool
}

func (n releaseNetwork) Dial(t *task.Task, to env.Address, o env.Options, handler env.ConnHandler,
	deadline kafka.Instant) (env.Conn, error) {
	conn, err := n.Network.Dial(t, to, o, handler, deadline)
	c := releaseConn{Conn: conn, isEarlier: n.cluster.release[n.self] != ""}
	for id, node := range n.cluster.node {
		if node.Address() == to && n.cluster.release[id] == "0.5" {
			c.hidesSetting = !c.isEarlier
		}
	}
	return c, err
}

func (c releaseConn) Send(chunks []env.Chunk) {
	header, body, _ := wire.ParseRequestHeader(chunks[0].Bytes[4:])
	if header.Key != wire.KeyBrokerRegistration && header.Key != wire.KeyDescribeConfigs {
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

func TestNodeOfRelease05IsFencedAndGetsNoVotes(t *testing.T) {
	c := newMixedCluster(t, map[kafka.BrokerID]string{})
	leader := c.node[1].Quorum().Leader()
	old := leader%3 + 1
	c.restartAs("0.5", old)
	c.world.RunFor(30 * time.Second)
	if !c.isFenced(old) || c.countLogged(outdatedMessage) != 4 {
		t.Fatalf("fenced: %v, with %d messages", c.isFenced(old), c.countLogged(outdatedMessage))
	}
	if code := c.requestVote(leader, old); code != kafka.ErrUnsupportedVersion {
		t.Errorf("the vote request got %v", code)
	}

	c.restartAs("0.6", old)
	c.agree(3, 1, 2, 3, 4, 5)
	if code := c.requestVote(leader, old); c.isFenced(old) || code != kafka.None {
		t.Errorf("after the upgrade: fenced %v, and the vote request got %v", c.isFenced(old), code)
	}
}

// requestVote sends a pre-vote, and returns the top-level error.
func (c *mixedCluster) requestVote(voter, candidate kafka.BrokerID) (code kafka.ErrorCode) {
	q := &kmsg.VoteRequest{Version: 2, VoterID: int32(voter), Topics: []kmsg.VoteRequestTopic{{
		Topic:      kafka.MetadataTopic,
		Partitions: []kmsg.VoteRequestTopicPartition{{CandidateID: int32(candidate), PreVote: true}}}}}
	c.run(time.Minute, func(t *task.Task, w *env.World, _ *client.Client) {
		conn, err := c.dial(t, w, c.node[voter].PeersAddress())
		if err != nil {
			c.Error(err)
			return
		}
		defer conn.Close()
		_, response := conn.Call(t, q)
		code = kafka.ErrorCode(response.(*kmsg.VoteResponse).ErrorCode)
	})
	return code
}
