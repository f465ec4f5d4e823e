package server_test

import (
	"regexp"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

// addAsKafka adds stopped nodes that, like Apache Kafka, register without durable writes.
func (m *members) addAsKafka(joins bool, voters []kafka.BrokerID, ids ...kafka.BrokerID) {
	m.addNodes(server.Config{Cluster: voters, Joins: joins, Settings: config.Sources{
		Flags: []config.Entry{{Name: config.FlushPolicy, Value: config.FlushBackground}}}}, ids...)
	m.stop(ids...)
}

// disguiseAsKafka removes the traces of Odradek from a stopped node's files.
func (m *members) disguiseAsKafka(id kafka.BrokerID) {
	m.editProperties(id, `(?m)^(odradek\.|#).*\n`, "")
	disk := m.node[id].Disk()
	state, _ := disk.Contents(quorumState)
	disk.Put(quorumState,
		regexp.MustCompile(`,"(clusterId|odradekChecksum)":"[^"]*"`).ReplaceAll(state, nil))
}

// The only static voter of a Kafka cluster continues as the controller of the other brokers. It
// runs without them only if its settings name no voter.
func TestSoleVoterOfAKafkaCluster(t *testing.T) {
	m := newMembers(t)
	m.addAsKafka(false, nodeIDs(1), 1, 2, 3)
	withoutQuorum := m.configure(1, false, 1)
	m.start(1, 2, 3)
	m.agree(1, 1, 2, 3)
	m.createTopic("before", 2)

	m.shutDown(1)
	m.disguiseAsKafka(1)
	withoutQuorum()
	m.failsToStart(1, "only controller of brokers 2,3")
	m.configure(1, false, 1)
	m.start(1)
	m.agree(1, 1, 2, 3)
	m.hasTopic("before", 2)
	m.createTopic("after", 3)

	m.shutDown(2, 3, 1)
	m.disguiseAsKafka(1)
	m.configure(1, false)
	m.start(1)
	if m.world.RunFor(5 * time.Second); !m.node[1].Serves() {
		t.Fatal(m.node[1].LastWord())
	}
}

// A dynamic quorum ignores a leftover static voter list, which must not fork its metadata.
func TestLeftoverVoterListDoesNotForkALiveQuorum(t *testing.T) {
	suite.LongOnly(t)
	m := newMembers(t)
	m.addAsKafka(true, nodeIDs(1, 2, 3), 1, 2, 3)
	m.start(1, 2, 3)
	m.agree(3, 1, 2, 3)
	m.shutDown(1)
	m.disguiseAsKafka(1)
	restore, err := m.node[1].Reconfigure(func(c *server.Config) {
		c.Cluster = nil
		c.Settings.Flags = []config.Entry{{Name: config.QuorumVoters, Value: "1@broker-1:9093"}}
	})
	if err != nil {
		t.Fatal(err)
	}
	m.failsToStart(1, "of its dynamic quorum is running")
	restore()
	m.start(1)
	m.agree(3, 1, 2, 3)
}
