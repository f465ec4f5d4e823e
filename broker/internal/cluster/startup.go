package cluster

import (
	"fmt"
	"slices"

	"odradek/broker/quorum"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
)

// A cluster node starts in this order, on shard 0:
//
//	open the metadata log -> join the quorum -> register with the active controller
//	  -> catch up to the registration -> reconcile and open logs -> get unfenced -> serve
//
// Startup waits until a majority of the voters is available.

// openAsVoter opens the quorum from a snapshot. Later records may be uncommitted, so the loader
// waits for the quorum to commit them.
func (s *Manager) openAsVoter(t *task.Task, loader *metadataLoader, l *log.Log,
	id kafka.TopicPartition) error {
	s.metadataLoader = loader
	s.metadataSnapshots = newMetadataSnapshots(s, l, loader.image)
	s.metadataLog = &metadataLog{manager: s, committed: s.metadataCommitted,
		leader: replica.New(kafka.MetadataTopic, l, id, s.Node.NodeID)}
	if err := quorum.FinishInstall(t, s.World.Disk, l, metadataMachine{s}.Snapshot()); err != nil {
		return err
	}
	if err := s.loadHistory(t, l, loader.image); err != nil {
		return err
	}
	s.metadataLog.committedTo = loader.next
	c := quorum.Config{World: s.World, Log: l, Journal: s.store.Metadata.Journal,
		Machine: metadataMachine{s}, NewPeer: s.dialer.NewControllerPeer,
		FetchTimeout: s.quorumFetchTimeout, Loss: s.recovery.loss.Loss}
	if err := s.member.ConfigureQuorum(t, &c, s.recovery.loss.withVoters(loader.image)); err != nil {
		return err
	}
	q, err := quorum.Open(t, c)
	s.quorum = q
	return err
}

// joinQuorum starts the quorum, as a voter or an observer.
func (s *Manager) joinQuorum(t *task.Task) error {
	if s.Node.Cluster.Roles.Controller {
		if err := s.sessions.ListenAsController(); err != nil {
			return err
		}
	}
	s.World.Loop.SpawnUrgent("quorum", func(t *task.Task) {
		if err := s.quorum.Run(t); err != nil {
			s.DiskFailed(err)
		}
	})
	s.World.Loop.Spawn("follow the metadata", s.followMetadata)
	s.watchMetadataFiles()
	s.member.Watch(t, s)
	return nil
}

// joinCluster joins the quorum, registers this broker, and waits until its registration is loaded.
func (s *Manager) joinCluster(t *task.Task, listeners []config.Listener) error {
	if err := s.joinQuorum(t); err != nil {
		return err
	}
	if err := s.checkDataHistory(t); err != nil {
		return err
	}
	return s.registerWithEpoch(t, s.registration(listeners))
}

// startBroker joins the cluster, reconciles the recovered logs, opens the assigned partitions, and
// waits until the controller unfences the broker.
func (s *Manager) startBroker(t *task.Task, listeners []config.Listener) (
	aside []string, err error) {
	if err := s.joinCluster(t, listeners); err != nil {
		return nil, err
	}
	loader := s.metadataLoader
	for before := (*image.Image)(nil); before != loader.image; {
		now := loader.image
		more, err := s.store.ReconcileInCluster(t, now, loader.removed)
		if err != nil {
			return nil, err
		}
		aside, before = append(aside, more...), now
	}
	s.Image = image.Empty()
	loader.start()
	loader.awaitApplied(t, loader.image.Provenance().LastOffset)
	s.host.AwaitDisqualified(t)
	var unfenced task.Future[struct{}]
	s.World.Loop.SpawnUrgent("heartbeats", func(t *task.Task) {
		s.heartbeatLoop(t, func() { unfenced.Resolve(struct{}{}, nil) })
	})
	s.startVoterLoop()
	_, err = unfenced.Await(t, kafka.Never, "the controller to unfence this broker")
	return aside, err
}

// Join registers the node and waits until every shard has opened its assigned partitions. It
// returns the new names of directories that were moved aside.
func (s *Manager) Join(t *task.Task, removed []kafka.TopicID,
	listeners []config.Listener) (aside []string, err error) {
	if !s.IsBroker() {
		return nil, s.startControllerOnly(t, s.store.Metadata.Recovered)
	}
	if s.Node.Cluster != nil {
		return s.startBroker(t, listeners)
	}
	if aside, err = s.store.Reconcile(t, removed); err != nil {
		return nil, err
	}
	return aside, s.store.Setup(func() error { return s.startStandalone(t, listeners) })
}

// startStandalone makes this node the active controller, registers it as a broker, and waits until
// every shard has applied the metadata.
func (s *Manager) startStandalone(t *task.Task, listeners []config.Listener) error {
	c := newActiveController(s)
	if err := c.activateStandalone(t); err != nil {
		return fmt.Errorf("activate the controller: %w", err)
	}
	err := c.propose(t, beginGeneration(c.image, c.log.epoch()))
	if err == nil {
		err = c.propose(t, s.catchUpWithLogs(c.image))
	}
	if err != nil {
		return fmt.Errorf("advance the leader epochs: %w", err)
	}
	registration := controller.Registration{BrokerID: s.Node.NodeID,
		Missing: s.store.Missing(),
		LogDir:  s.store.Dirs[0].ID, Listeners: listeners, Rack: s.Node.Rack}
	if len(s.store.Dirs) > 1 {
		registration.LogDirs = s.store.OnlineIDs()
	}
	records := controller.RegisterBroker(c.view(), registration, c.log.end(), c.manager.topicIDs)
	records = slices.DeleteFunc(records, s.store.EndsFirstEpochOfLost)
	if err := c.propose(t, records); err != nil {
		return fmt.Errorf("register the broker: %w", err)
	}
	c.log.awaitCommitted(t)
	s.controller = c
	s.Image = image.Empty()
	c.loader.start()
	c.loader.awaitApplied(t, c.loader.image.Provenance().LastOffset)
	return nil
}
