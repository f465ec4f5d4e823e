package kraft

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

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
//	this node starts   it stops, before it writes to its metadata log if that log lists the other
//	this node runs     it denies the other its vote and, as the controller, lets its session expire
//
// A registration does not tell 0.5 from 0.6, and remains if all nodes are stopped for an upgrade.
// Only a running process therefore counts; see peer.Peer.IsOutdated. A broker responds only once it
// has been unfenced, so an outdated one serves for a few seconds. An outdated node goes unnoticed
// while the cluster has no topic, and a dedicated controller can query only plaintext brokers.

const (
	upgradeRemedy = "upgrade every node to release 0.6 first, or stop all nodes and upgrade them " +
		"together"
	// releaseTimeout limits the wait for a node that is down or still starting.
	releaseTimeout = 2 * time.Second
	// The delay between two queries of a node doubles from releaseBackoffMin to releaseBackoffMax.
	releaseBackoffMin = 100 * time.Millisecond
	releaseBackoffMax = 10 * time.Second
)

// releaseCheck is what a running node knows about a registration from an earlier release.
type releaseCheck struct {
	node     controller.EarlierNode
	outdated bool
}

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

// checkReleases returns an error if an unfenced node is outdated. It is a step of startup.
func (m *Manager) checkReleases(t *task.Task, img *image.Image) error {
	nodes := slices.DeleteFunc(controller.EarlierNodes(img, m.Node.NodeID),
		func(n controller.EarlierNode) bool { return n.Fenced })
	if len(nodes) == 0 {
		return nil
	}
	errs := make([]error, len(nodes))
	task.Each(t, "query a node's release", len(nodes), len(nodes), func(t *task.Task, i int) {
		// Ignore the error: watchReleases queries a node that does not respond now.
		if outdated, _ := m.queryRelease(t, img, nodes[i]); outdated {
			errs[i] = fmt.Errorf("node %d runs Odradek 0.5 or earlier, and this release cannot run "+
				"beside it; %s", nodes[i].ID, upgradeRemedy)
		}
	})
	return cmp.Or(errs...)
}

// watchReleases starts a check for each new registration from an earlier release, and ends those of
// replaced registrations.
func (m *Manager) watchReleases(img *image.Image) {
	var checks []*releaseCheck
	for _, node := range controller.EarlierNodes(img, m.Node.NodeID) {
		c := m.releaseCheckOf(node.ID)
		if c == nil || c.node.IncarnationID != node.IncarnationID {
			c = &releaseCheck{node: node}
			m.World.Loop.Spawn("watch a node's release", func(t *task.Task) { m.releaseLoop(t, c) })
		}
		checks = append(checks, c)
	}
	m.releaseChecks = checks
}

// releaseLoop queries a node until it is known to be current. That includes an outdated node, which
// may need votes after its upgrade before it can register again.
//
//sim:unreached all simulated nodes run this release
func (m *Manager) releaseLoop(t *task.Task, c *releaseCheck) {
	pause := releaseBackoffMin
	for !m.Stopping && m.releaseCheckOf(c.node.ID) == c {
		outdated, err := m.queryRelease(t, m.metadataLoader.image, c.node)
		if err == nil && !outdated {
			c.outdated = false
			return
		}
		if outdated && !c.outdated {
			c.outdated = true
			m.World.Log.Error("rejecting a node that runs Odradek 0.5 or earlier", "peer", c.node.ID,
				"remedy", "stop that node, and start it with release 0.6 or later")
		}
		t.Sleep(pause)
		pause = min(2*pause, releaseBackoffMax)
	}
}

func (m *Manager) releaseCheckOf(id kafka.BrokerID) *releaseCheck {
	for _, c := range m.releaseChecks {
		if c.node.ID == id {
			return c
		}
	}
	return nil
}

func (m *Manager) isOutdated(id kafka.BrokerID) bool {
	c := m.releaseCheckOf(id)
	return c != nil && c.outdated
}

var errNoTopic = errors.New("the cluster has no topic")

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
	for topic := range img.Topics() {
		return p.IsOutdated(t, topic.Name, t.Now().Plus(releaseTimeout))
	}
	return false, errNoTopic
}

// peerOf returns a client for a node, or nil if this node has no settings for any of its listeners.
//
//sim:unreached all simulated nodes run this release
func (m *Manager) peerOf(node controller.EarlierNode) *peer.Peer {
	cluster := m.Node.Cluster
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
