package steptest

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
	"odradek/sim/network"
	"odradek/sim/server"
)

// A short delay lets all other traffic overtake a frame. A long one outlasts the quorum's, the
// sessions' and the ISR's timeouts.
const shortDelay, longDelay = 30 * time.Millisecond, 700 * time.Millisecond

// director is the network.Director of a cluster. It offers a choice for frames between nodes.
type director struct {
	steadyNetwork
	cluster *orderCluster
	// offered is nil unless a step of the script is running. It holds the frames that have had a
	// choice in that step. Polls and retries repeat them without end, and get none.
	offered map[frameKind]bool
	held    map[*network.Frame]bool
	calls   map[callID]*call
	// epochs holds the last leader epoch that a follower has named on each connection.
	epochs map[uint64]kafka.LeaderEpoch
}

type callID struct {
	connection  uint64
	correlation int32
}

// call is a request between two nodes. isStale is set for a follower's Fetch that arrived after its
// leader epoch had ended.
type call struct {
	key, version int16
	isStale      bool
}

type frameKind struct {
	from, to           kafka.BrokerID
	key                int16
	response, metadata bool
	bytes              int
}

func (k frameKind) String() string {
	name := kmsg.NameForKey(k.key)
	if k.metadata && k.key == wire.KeyFetch {
		name = "metadata Fetch"
	}
	if k.response {
		name += " response"
	}
	return fmt.Sprintf("%d->%d %s (%d bytes)", k.from, k.to, name, k.bytes)
}

func (d *director) Latency(from, to int) time.Duration {
	if n := d.cluster.slow; n != nil && (n.Index() == from || n.Index() == to) {
		return 20 * time.Millisecond
	}
	return d.steadyNetwork.Latency(from, to)
}

func (d *director) Admit(f *network.Frame) bool {
	c := d.cluster
	if f.From == c.driver.Index() || f.To == c.driver.Index() {
		return true
	}
	if d.held[f] {
		return false
	}
	from, to := c.nodes[f.From-1], c.nodes[f.To-1] // the driver comes first
	call, body := d.parse(f)
	kind := frameKind{from: from.ID, to: to.ID, key: call.key, response: f.Response,
		metadata: f.Dialled == from.PeersAddress() || f.Dialled == to.PeersAddress(),
		bytes:    len(f.Payload)}
	if d.offered != nil && !d.offered[kind] && c.scenario.varies(kind) {
		d.offered[kind] = true
		d.held[f] = true
		c.pending = func() { d.choose(f, kind, from, to) }
		return false
	}
	if call.key == wire.KeyFetch && !kind.metadata {
		if f.Response {
			d.checkFencing(call, body)
		} else {
			call.isStale = d.isStale(f, call, body, to)
		}
	}
	return true
}

// parse returns a frame's call, and the payload after the correlation ID or the request header.
func (d *director) parse(f *network.Frame) (*call, []byte) {
	if f.Response {
		return d.calls[callID{f.Connection, int32(binary.BigEndian.Uint32(f.Payload))}], f.Payload[4:]
	}
	header, body, _ := wire.ParseRequestHeader(f.Payload) // the recipient reports errors
	request := &call{key: header.Key, version: header.Version}
	d.calls[callID{f.Connection, header.CorrelationID}] = request
	return request, body
}

func (d *director) choose(f *network.Frame, kind frameKind, from, to *server.Node) {
	c := d.cluster
	c.cluster.Checker.Check()
	release := func() {
		delete(d.held, f)
		f.Resume()
	}
	var options enumerate.Actions
	options.Add("deliver", kind, release)
	options.Add("delay", kind, func() { c.endFault(shortDelay, release) })
	options.Add("delay beyond the timeouts", kind, func() { c.endFault(longDelay, release) })
	options.Add("reset the connection of", kind, func() { f.Drop(true) })
	options.Add("stall the recipient's disk at", kind, func() {
		to.Disk().Stall()
		c.endFault(shortDelay, to.Disk().Resume)
		release()
	})
	if from.Up() {
		options.Add("reboot the sender, and delay", kind, func() {
			from.SwitchOff(true)
			from.Start()
			c.endFault(shortDelay, release)
		})
	}
	c.c.Take(options, 1)
}

func (d *director) isStale(f *network.Frame, call *call, body []byte, leader *server.Node) bool {
	q := &kmsg.FetchRequest{Version: call.version}
	suite.NoError(d.cluster.c, q.ReadFrom(body))
	r := leader.Replica(topicName, 0)
	for _, t := range q.Topics {
		if t.TopicID == d.cluster.topicID && q.ReplicaState.ID >= 0 {
			d.epochs[f.Connection] = kafka.LeaderEpoch(t.Partitions[0].CurrentLeaderEpoch)
		}
	}
	epoch, named := d.epochs[f.Connection]
	return named && r != nil && epoch < r.Epoch()
}

// checkFencing checks that a leader serves no follower of an earlier leader epoch (KIP-320).
func (d *director) checkFencing(call *call, body []byte) {
	if !call.isStale {
		return
	}
	response := &kmsg.FetchResponse{Version: call.version}
	suite.NoError(d.cluster.c, response.ReadFrom(body[1:])) // after the header's empty tags
	for _, t := range response.Topics {
		if t.TopicID == d.cluster.topicID && t.Partitions[0].ErrorCode == 0 {
			d.cluster.world.Fail("leader", "it has served a Fetch of an earlier leader epoch")
		}
	}
}
