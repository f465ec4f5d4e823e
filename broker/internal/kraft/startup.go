package kraft

import (
	"cmp"
	"fmt"

	"odradek/controller"
	"odradek/controller/quorum"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
)

// A cluster node starts in this order, on shard 0:
//
//	open the metadata log -> join the quorum -> catch up -> register with the active controller
//	  -> catch up to the registration -> reconcile and open logs -> check the clock
//	  -> get unfenced -> serve
//
// Startup waits until a majority of the voters is available.

// openAsVoter opens the quorum from a snapshot. Later records may be uncommitted, so the loader
// waits for the quorum to commit them.
func (m *Manager) openAsVoter(t *task.Task, loader *metadataLoader, l *log.Log,
	id kafka.TopicPartition) error {
	m.metadataLoader = loader
	m.metadataSnapshots = newMetadataSnapshots(m, l, loader.image)
	m.metadataLog = &metadataLog{manager: m,
		leader: replica.New(kafka.MetadataTopic, l, id, m.Node.NodeID)}
	if err := quorum.FinishInstall(t, m.World.Disk, l, metadataMachine{m}.Snapshot()); err != nil {
		return err
	}
	if err := m.loadHistory(t, l, loader.image); err != nil {
		return err
	}
	m.metadataLog.committedTo = loader.next
	c := quorum.Config{World: m.World, Log: l, Journal: m.store.Metadata.Journal,
		Machine: metadataMachine{m}, NewPeer: m.dialer.NewControllerPeer,
		FetchTimeout: m.quorumFetchTimeout, Loss: m.recovery.loss.Loss}
	if err := m.member.ConfigureQuorum(t, &c, m.recovery.loss.withVoters(loader.image)); err != nil {
		return err
	}
	q, err := quorum.Open(t, c)
	m.quorum = q
	return err
}

// joinQuorum starts the quorum, as a voter or an observer.
func (m *Manager) joinQuorum(t *task.Task) error {
	if m.Node.Cluster.Roles.Controller {
		if err := m.sessions.ListenAsController(); err != nil {
			return err
		}
	}
	m.World.Loop.SpawnUrgent("redirect heartbeats", m.redirectHeartbeats)
	m.World.Loop.SpawnUrgent("quorum", func(t *task.Task) {
		if err := m.quorum.Run(t); err != nil {
			m.DiskFailed(err)
		}
	})
	m.World.Loop.SpawnIn(task.Priority, "follow the metadata", m.followMetadata)
	m.watchMetadataFiles()
	m.member.Watch(t, m)
	return nil
}

// joinCluster joins the quorum, registers this broker, and waits until its registration is loaded.
func (m *Manager) joinCluster(t *task.Task, listeners []config.Listener) error {
	if err := m.joinQuorum(t); err != nil {
		return err
	}
	if err := m.checkDataHistory(t); err != nil {
		return err
	}
	if err := m.registerWithEpoch(t, m.registration(listeners)); err != nil {
		return err
	}
	m.checkCurrentReleases()
	return m.checkMetadata() // a Kafka controller has not checked the tiered topics
}

// checkMetadata returns an error if this broker cannot serve the loaded metadata.
func (m *Manager) checkMetadata() error {
	img := m.metadataLoader.image
	view := controller.ViewOf(m.Context).At(img)
	return cmp.Or(controller.CheckFeatures(img.Features()), view.CheckTiering())
}

// startBroker joins the cluster, reconciles the recovered logs, opens the assigned partitions, and
// waits until the controller unfences the broker.
func (m *Manager) startBroker(t *task.Task, listeners []config.Listener) (
	aside []string, err error) {
	if err := m.joinCluster(t, listeners); err != nil {
		return nil, err
	}
	if aside, err = m.openPartitions(t); err != nil {
		return nil, err
	}
	if m.Node.Cordons != nil && !controller.TracksCordons(m.metadataLoader.image) {
		m.World.Log.Warn("the controller does not know of "+config.CordonedLogDirs+
			", and may assign new replicas to this broker", "remedy", "raise metadata.version to 4.3")
	}
	m.timekeeper.Start(t, m.quorum) // it may wait for other nodes, which a leader must not
	m.host.AwaitDisqualified(t)
	var unfenced task.Future[struct{}]
	m.World.Loop.SpawnUrgent("heartbeats", func(t *task.Task) {
		m.heartbeatLoop(t, func() { unfenced.Resolve(struct{}{}, nil) })
	})
	m.startVoterLoop()
	_, err = unfenced.Await(t, kafka.Never, "the controller to unfence this broker")
	return aside, err
}

// openPartitions reconciles a cluster node's recovered logs with the loaded metadata, and waits
// until every shard has opened its partitions.
func (m *Manager) openPartitions(t *task.Task) (aside []string, err error) {
	loader := m.metadataLoader
	for before := (*image.Image)(nil); before != loader.image; {
		now := loader.image
		more, err := m.store.Reconcile(t, now, loader.removed)
		if err != nil {
			return nil, err
		}
		aside, before = append(aside, more...), now
	}
	m.store.WarnOfEmptyReplicas()
	m.Image = image.Empty()
	loader.start()
	loader.awaitApplied(t, loader.image.Provenance().LastOffset)
	return aside, nil
}

// Join registers the node, waits until every shard has opened its assigned partitions, and checks
// the clock. It returns the new names of directories that were moved aside.
func (m *Manager) Join(t *task.Task, removed []kafka.TopicID,
	listeners []config.Listener) (aside []string, err error) {
	switch {
	case m.IsIsolated():
		return m.startIsolated(t)
	case !m.IsBroker():
		err = m.startControllerOnly(t, m.store.Metadata.Recovered)
	case m.Node.Cluster != nil:
		return m.startBroker(t, listeners)
	default:
		aside, err = m.openStandalone(t, removed, listeners)
	}
	if err == nil {
		m.timekeeper.Start(t, m.quorum)
	}
	return aside, err
}

func (m *Manager) openStandalone(t *task.Task, removed []kafka.TopicID,
	listeners []config.Listener) (aside []string, err error) {
	if err := m.checkMetadata(); err != nil {
		return nil, err
	}
	if aside, err = m.store.Reconcile(t, m.Image, removed); err != nil {
		return nil, err
	}
	return aside, m.store.Setup(func() error { return m.startStandalone(t, listeners) })
}

// startStandalone makes this node the active controller, registers it as a broker, and waits until
// every shard has applied the metadata.
func (m *Manager) startStandalone(t *task.Task, listeners []config.Listener) error {
	c := newActiveController(m)
	if err := c.activateStandalone(t); err != nil {
		return fmt.Errorf("activate the controller: %w", err)
	}
	err := c.propose(t, c.beginGeneration(nil))
	if err == nil {
		err = c.propose(t, m.catchUpWithLogs(c.image))
	}
	if err != nil {
		return fmt.Errorf("advance the leader epochs: %w", err)
	}
	registration := controller.Registration{BrokerID: m.Node.NodeID,
		Missing: m.store.Missing(),
		LogDir:  m.store.Dirs[0].ID, Listeners: listeners, Rack: m.Node.Rack}
	if len(m.store.Dirs) > 1 {
		registration.LogDirs = m.store.OnlineIDs()
	}
	records := controller.RegisterBroker(c.view(), registration, c.log.end(), c.manager.topicIDs)
	if err := c.propose(t, records); err != nil {
		return fmt.Errorf("register the broker: %w", err)
	}
	c.log.awaitCommitted(t)
	c.shareImage() // the registration has copied every partition
	m.controller = c
	m.Image = image.Empty()
	c.loader.start()
	c.loader.awaitApplied(t, c.loader.image.Provenance().LastOffset)
	return nil
}
