package kraft

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/peer"
	"odradek/core/task"
	"odradek/replica/storage"
)

// A node that runs Odradek 0.5 or earlier is outdated, and must not run beside this release:
//
//	a starting node         stops before it writes to its metadata log, if that log lists one
//	a node that has joined  checks again, because its log may have been empty or behind
//	the active controller   fences an outdated broker until it registers again
//
// A registration does not tell 0.5 from 0.6, and remains if all nodes are stopped for an upgrade.
// Only a running process therefore counts; see peer.Peer.IsOutdated. A broker responds only once it
// has been unfenced, so an outdated one serves briefly, and again under each new controller.
//
// The checks catch the ordinary mistake, and must not disturb an upgrade from 0.6. A node that
// cannot be queried therefore counts as current.

const (
	upgradeRemedy = "upgrade every node to release 0.6 first, or stop all nodes and upgrade them " +
		"together"
	// releaseTimeout is short because it delays startup: a node that is starting too accepts the
	// connection, but does not respond.
	releaseTimeout = 500 * time.Millisecond
	// releaseBackoff is the controller's minimum delay after a failed query of a broker.
	releaseBackoff = 5 * time.Second
)

// checkLoggedReleases calls checkReleases with the whole local metadata log, committed or not.
//
//sim:unreached all simulated nodes run this release
func (m *Manager) checkLoggedReleases(t *task.Task, l *log.Log, img *image.Image) error {
	delta := img.Begin()
	// After an error the records so far must suffice. The loader reports it if they get committed.
	_ = storage.EachBatch(t, l, img.Provenance().LastOffset+1, func(b batch.Batch) error {
		loaded := applyBatch(delta, m.recovery.proposal, b)
		if loaded.image != nil {
			img = loaded.image
			delta = img.Begin()
		}
		return loaded.err
	})
	return m.checkReleases(t, img)
}

// checkCurrentReleases stops a node that has joined, if the committed metadata lists an outdated
// node. It does not wait, because a broker that has registered must start its heartbeats.
func (m *Manager) checkCurrentReleases() {
	loader := m.metadataLoader
	if len(controller.EarlierNodes(loader.image, m.Node.NodeID)) == 0 {
		return
	}
	m.World.Loop.Spawn("check the nodes' releases", func(t *task.Task) {
		for !m.hasLoadedCommitted() && !m.Stopping {
			_ = loader.advanced.Wait(t, t.Now().Plus(retryBackoff), "the current registrations")
		}
		if err := m.checkReleases(t, loader.image); err != nil {
			m.Abort(err)
		}
	})
}

// checkReleases returns an error if an unfenced broker or a voter is outdated.
//
//sim:unreached all simulated nodes run this release
func (m *Manager) checkReleases(t *task.Task, img *image.Image) error {
	nodes := slices.DeleteFunc(controller.EarlierNodes(img, m.Node.NodeID),
		func(n controller.EarlierNode) bool {
			return n.Fenced || !n.IsBroker && !m.isVoterIn(img, n.ID)
		})
	errs := make([]error, len(nodes))
	task.Each(t, "query a node's release", len(nodes), len(nodes), func(t *task.Task, i int) {
		// An error means that the node is down or starting, as is usual during an upgrade.
		if outdated, _ := m.queryRelease(t, img, nodes[i]); outdated {
			errs[i] = fmt.Errorf("node %d runs Odradek 0.5 or earlier, and this release cannot run "+
				"beside it; %s", nodes[i].ID, upgradeRemedy)
		}
	})
	return cmp.Or(errs...)
}

// isVoterIn reports whether a node is in the image's voter set or, without one, in the static set.
//
//sim:unreached all simulated nodes run this release
func (m *Manager) isVoterIn(img *image.Image, id kafka.BrokerID) bool {
	if voters := img.Quorum().Voters; len(voters) > 0 {
		return slices.ContainsFunc(voters, func(v record.VoterNode) bool { return v.ID == id })
	}
	return slices.ContainsFunc(m.Node.Cluster.Voters, func(v config.Voter) bool { return v.ID == id })
}

// isOutdated reports whether the sender of a heartbeat is known to be outdated. If its release is
// unknown, it starts a query. Only heartbeats start queries, so a broker that is gone gets none.
func (c *activeController) isOutdated(q *kmsg.BrokerHeartbeatRequest) bool {
	b := c.image.Broker(kafka.BrokerID(q.BrokerID))
	if b == nil || b.Epoch != kafka.BrokerEpoch(q.BrokerEpoch) ||
		!controller.IsEarlierRelease(b.Features) {
		return false
	}
	outdated, queried := c.outdated[b.Epoch]
	if !queried && !b.Fenced {
		c.outdated[b.Epoch] = false
		c.manager.World.Loop.Spawn("query a broker's release",
			func(t *task.Task) { c.learnRelease(t, b) })
	}
	return outdated
}

// learnRelease queries a broker and records the result. After a failure, a later heartbeat retries.
//
//sim:unreached all simulated nodes run this release
func (c *activeController) learnRelease(t *task.Task, b *image.Broker) {
	node := controller.EarlierNode{ID: b.ID, Endpoints: b.Endpoints, IsBroker: true}
	outdated, err := c.manager.queryRelease(t, c.loader.image, node)
	switch {
	case err != nil:
		t.Sleep(releaseBackoff)
		delete(c.outdated, b.Epoch)
	case outdated:
		c.outdated[b.Epoch] = true
		c.manager.World.Log.Error("fencing a broker that runs Odradek 0.5 or earlier", "broker", b.ID,
			"remedy", "stop that broker, and start it with release 0.6 or later")
	}
}

// queryRelease reports whether a node is outdated. One without a usable listener counts as current.
//
//sim:unreached all simulated nodes run this release
func (m *Manager) queryRelease(t *task.Task, img *image.Image, node controller.EarlierNode) (
	outdated bool, err error) {
	p := m.peerOf(node)
	if p == nil {
		return false, nil
	}
	defer p.Close()
	p.Expect(m.ClusterID, node.ID)
	anyTopic := ""
	for topic := range img.Topics() {
		anyTopic = topic.Name
		break
	}
	return p.IsOutdated(t, anyTopic, t.Now().Plus(releaseTimeout))
}

// peerOf returns a client for a node, or nil if this node has no settings for any of its listeners
// or may be denied there.
//
//sim:unreached all simulated nodes run this release
func (m *Manager) peerOf(node controller.EarlierNode) *peer.Peer {
	cluster := m.Node.Cluster
	login := cluster.ControllerLogin
	if node.IsBroker {
		login = cluster.BrokerLogin
	}
	if !m.isAlwaysAuthorized(login) {
		return nil
	}
	clientID := fmt.Sprintf("node-%d-release", m.Node.NodeID)
	for _, e := range node.Endpoints {
		address := env.Address(config.JoinHostPort(e.Host, e.Port))
		switch {
		case !node.IsBroker:
			return m.dialer.NewControllerPeer(address, clientID)
		case e.Name == cluster.Brokers:
			return m.dialer.NewBrokerPeer(address, clientID)
		case cluster.Brokers == "" && e.Protocol == record.Plaintext:
			return peer.New(m.World, address, clientID)
		}
	}
	return nil
}

// isAlwaysAuthorized reports whether no ACL can deny a request with this login, which is nil
// without SASL. A denial would put a warning into a healthy node's audit log. This node knows
// neither the address from which the peer sees it nor, without a user name, its own principal. With
// an authorizer, only a named super user is therefore safe.
//
//sim:unreached all simulated nodes run this release
func (m *Manager) isAlwaysAuthorized(login *config.Login) bool {
	if m.Node.Authorization == nil {
		return true
	}
	return login != nil && !login.External() &&
		slices.Contains(m.Node.Authorization.SuperUsers, "User:"+login.User)
}
