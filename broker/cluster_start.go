package broker

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/broker/quorum"
	"odradek/controller"
	"odradek/controller/raft"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A node of a cluster of several starts like this, on shard 0:
//
//	open the metadata log -> take part in the quorum -> register with the active controller
//	  -> have the metadata up to that -> place and open the logs -> heartbeats: unfenced -> serve
//
// It needs a majority of the quorum for that, and waits for one.

// openAsVoter goes on from a snapshot. What is behind it in the log need not be committed: the
// loader takes it in when the quorum says so.
func (s *Shard) openAsVoter(t *task.Task, loader *metadataLoader, l *log.Log,
	id kafka.TopicPartition) error {
	provenance := loader.image.Provenance()
	s.metadataLoader = loader
	s.metadataSnapshots = &metadataSnapshots{shard: s, bytes: l.SizeBytes()}
	if provenance.LastOffset >= 0 {
		s.metadataSnapshots.newest = snapshotID{provenance.LastOffset + 1, provenance.LeaderEpoch}
	}
	s.metadataLog = &metadataLog{shard: s, committed: s.metadataCommitted,
		leader: replica.New(kafka.MetadataTopic, l, id, s.node.NodeID)}
	if err := quorum.FinishInstall(t, s.world.Disk, l, metadataMachine{s}.Snapshot()); err != nil {
		return err
	}
	s.metadataLog.committedTo = loader.next
	first, sets, err := s.votersBefore(t, l, loader.next)
	if err != nil {
		return err
	}
	founds := len(first) == 1 && len(sets) == 0 && s.joins == nil &&
		len(loader.image.Quorum().Voters) == 0 && len(s.node.Cluster.Voters) == 0
	self := raft.Voter{ID: s.node.NodeID, Directory: s.identity.directoryID}
	first, forked := s.withoutLost(first), s.identity.member.forkEpoch
	for i := range sets {
		sets[i].Nodes = s.withoutLost(sets[i].Nodes)
	}
	q, err := quorum.Open(t, quorum.Config{World: s.world, Log: l, Journal: s.journal,
		Machine: metadataMachine{s}, ClusterID: s.identity.clusterID, Self: self,
		Cluster: s.node.Cluster, First: first, Sets: sets, Founds: founds,
		WithoutLost: forked > 0, EpochMin: forked, NewPeer: s.newControllerPeer})
	s.quorum = q
	return err
}

// joinQuorum begins to take part in the quorum, be it only to follow it.
func (s *Shard) joinQuorum(t *task.Task) error {
	if s.node.Cluster.Roles.Controller {
		if err := s.listenForPeers(); err != nil {
			return err
		}
	}
	s.world.Loop.Spawn("quorum", func(t *task.Task) {
		if err := s.quorum.Run(t); err != nil {
			s.diskFailed(err)
		}
	})
	s.world.Loop.Spawn("follow the metadata", s.followMetadata)
	s.guardMembership(t)
	return nil
}

// joinCluster takes part in the quorum and registers this broker. It returns once the metadata are
// here up to its registration.
func (s *Shard) joinCluster(t *task.Task, listeners []config.Listener) error {
	if err := s.joinQuorum(t); err != nil {
		return err
	}
	return s.registerWithEpoch(t, s.registration(listeners))
}

// sendRegistration retries until the active controller has assigned a broker epoch.
func (s *Shard) sendRegistration(t *task.Task, request *kmsg.BrokerRegistrationRequest) error {
	taken := t.Now().Plus(2 * kafka.Milliseconds(s.node.Cluster.SessionMs))
	for !s.stopping {
		response, _ := s.askActive(t, purposeLife, request,
			t.Now().Plus(registrationPatience)).(*kmsg.BrokerRegistrationResponse)
		code := kafka.ErrNotController
		if response != nil {
			code = kafka.ErrorCode(response.ErrorCode)
		}
		switch code {
		case kafka.None:
			s.registered = kafka.BrokerEpoch(response.BrokerEpoch)
			return nil
		case kafka.ErrDuplicateBrokerRegistration:
			// It may be this node's last process, which the controller has not missed yet.
			if t.Now() >= taken {
				taken = kafka.Never
				s.news(fmt.Errorf("another node that runs has node.id %d: this one needs another, and an"+
					" empty log directory", s.node.NodeID))
			}
			t.Sleep(registrationPause)
		case kafka.ErrNotController, kafka.ErrKafkaStorageError:
			t.Sleep(registrationPause)
		default:
			return fmt.Errorf("the active controller refuses this node: %w", code)
		}
	}
	return errors.New("the node was stopped before the cluster had a controller")
}

const (
	registrationPatience = 2 * time.Second
	registrationPause    = 50 * time.Millisecond
)

// registration is what this node says of itself.
func (s *Shard) registration(listeners []config.Listener) *kmsg.BrokerRegistrationRequest {
	q := kmsg.NewPtrBrokerRegistrationRequest()
	q.Version, q.BrokerID, q.ClusterID = 4, int32(s.node.NodeID), s.identity.clusterID
	random := s.world.Random.Fork("incarnation")
	q.IncarnationID = controller.RandomUUID(random)
	for _, l := range listeners {
		one := kmsg.NewBrokerRegistrationRequestListener()
		one.Name, one.Host, one.Port = l.Name, l.AdvertisedHost, l.AdvertisedPort
		one.SecurityProtocol = int16(l.Protocol)
		q.Listeners = append(q.Listeners, one)
	}
	features := append(clusterFeatures(), record.Feature{Name: controller.RecoveryFeature, Max: 1})
	if s.node.FlushDurable {
		features = append(features, record.Feature{Name: controller.DurableFeature, Max: 1})
	}
	for _, f := range features {
		one := kmsg.NewBrokerRegistrationRequestFeature()
		one.Name, one.MinSupportedVersion, one.MaxSupportedVersion = f.Name, f.Min, f.Max
		q.Features = append(q.Features, one)
	}
	q.Rack, q.LogDirs = s.node.Rack, [][16]byte{s.identity.directoryID}
	return q
}

// clusterFeatures are the ranges of levels that a node of a cluster knows.
func clusterFeatures() []record.Feature {
	return append(controller.ClusterFeatures(),
		record.Feature{Name: kraftVersionFeature, Max: kraftVersion})
}

// awaitRegistration waits until the metadata here have this process's registration. If they have
// more, and not that, somebody has unregistered the broker meanwhile.
func (s *Shard) awaitRegistration(t *task.Task) error {
	for s.brokerEpochIn(s.metadataLoader) != s.registered {
		if s.stopping {
			return errors.New("the node was stopped while it started")
		}
		if s.metadataLoader.image.Provenance().LastOffset >= kafka.Offset(s.registered) {
			return errReplaced
		}
		_ = s.metadataLog.moved.Wait(t, t.Now().Plus(registrationPause), "the node's registration")
	}
	return nil
}

func (s *Shard) brokerEpochIn(l *metadataLoader) kafka.BrokerEpoch {
	if b := l.image.Broker(s.node.NodeID); b != nil {
		return b.Epoch
	}
	return -1
}

// brokerEpoch is that of this process, as far as this shard knows.
func (s *Shard) brokerEpoch() kafka.BrokerEpoch {
	if b := s.image.Broker(s.node.NodeID); b != nil {
		return b.Epoch
	}
	return -1
}

// takeOffice makes this node the active controller, once everything is here that was committed
// before, the beginning of its epoch included (KAFKA-15345). A transaction that the leader before
// it left open is taken back, and a new cluster gets its first records.
func (s *Shard) takeOffice(t *task.Task, epoch kafka.LeaderEpoch, begun kafka.Offset) {
	leads := func() bool { return s.quorum.Leads() && s.quorum.Epoch() == epoch && !s.stopping }
	for s.metadataLoader.next < begun && leads() {
		_ = s.metadataLog.moved.Wait(t, t.Now().Plus(registrationPause), "the beginning of the epoch")
	}
	if !leads() {
		return
	}
	c := newActiveController(s)
	cluster := s.node.Cluster
	c.sessions = controller.NewSessions(t.Now(), kafka.Milliseconds(cluster.SessionMs), c.image)
	for _, decision := range c.sessions.Decisions(s.world.Loop.Now) {
		c.decisions[decision.Key] = decision
	}
	s.controller = c
	if !c.begin(t) {
		return
	}
	var err error
	if s.metadataLoader.delta.InTransaction() {
		abort := []record.Record{&record.AbortTransactionRecord{}}
		if err = s.metadataLog.propose(t, metadataLevel(c.image), abort); err == nil {
			for s.metadataLoader.next < s.metadataLog.end() && leads() {
				_ = s.metadataLog.moved.Wait(t, t.Now().Plus(registrationPause), "an open transaction")
			}
			c.image = s.metadataLoader.image
		}
	}
	if err == nil {
		err = c.foundQuorum(t)
	}
	if err == nil {
		err = c.propose(t, controller.Bootstrap(c.image, s.node.NodeID, s.firstUsers...))
	}
	if err == nil {
		err = c.propose(t, controller.BootstrapCluster(c.image))
	}
	c.end()
	if err == nil {
		s.world.Trace.Event("active controller", "", int64(epoch), 0)
		s.world.Loop.Spawn("watch over brokers", c.watchBrokers)
		for b := range c.image.Brokers() {
			if b.ID != s.node.NodeID {
				c.suspect(b.ID) // one may have ended together with the last controller
			}
		}
	}
}

// watchBrokers fences brokers whose sessions have expired, one at a time, elects preferred leaders,
// and applies changed settings to the ELR and to leaderless partitions.
func (c *activeController) watchBrokers(t *task.Task) {
	prefer, settled := c.shard.view(c.image).NextLeaderRebalance(t.Now()), image.Empty()
	for !c.ended && !c.shard.stopping {
		if id, silent := c.sessions.Expired(t.Now(), c.image); silent &&
			c.act(t, func(v controller.View) []record.Record { return v.Fence(id) }) {
			c.shard.world.Log.Warn("broker session expired without a heartbeat", "broker", id)
			continue
		}
		if now := c.image; !now.SharesSettings(settled) && c.act(t, controller.View.SettleEligible) &&
			c.act(t, controller.View.ElectUnclean) {
			settled = now
		}
		if t.Now() >= prefer {
			prefer = c.shard.view(c.image).NextLeaderRebalance(t.Now())
			c.act(t, controller.View.PreferLeaders)
		}
		c.watchDisks(t)
		look := kafka.Milliseconds(c.shard.node.Cluster.SessionMs) / 16
		at := t.Now().Plus(look)
		t.SleepUntil(at)
		if late := t.Now().Since(at); late > look {
			c.sessions.Excuse(late)
		}
	}
}

// act decides something that nobody has asked for, and reports whether it was written. Who can't
// write any more ceases to lead, has failed, or waits for room.
func (c *activeController) act(t *task.Task,
	decide func(controller.View) []record.Record) (written bool) {
	if c.begin(t) {
		var records []record.Record
		view := c.view()
		c.compute(t, c.image.PartitionCount(), func() { records = decide(view) })
		written = c.propose(t, records) == nil
		c.end()
	}
	return written
}

// takePartInCluster joins the cluster, places the logs that were found, opens those of the
// partitions that the metadata give to this broker, and waits until the controller lets it serve.
func (s *Shard) takePartInCluster(t *task.Task, found *log.Recovered, listeners []config.Listener) (
	aside []string, err error) {
	if err := s.joinCluster(t, listeners); err != nil {
		return nil, err
	}
	loader := s.metadataLoader
	for before := (*image.Image)(nil); before != loader.image; {
		now := loader.image
		more, err := s.placeInCluster(t, found, now)
		if err != nil {
			return nil, err
		}
		aside, before = append(aside, more...), now
	}
	s.image = image.Empty()
	loader.start()
	loader.awaitApplied(t, loader.image.Provenance().LastOffset)
	s.awaitDisqualified(t)
	var unfenced task.Future[struct{}]
	s.world.Loop.Spawn("heartbeats", func(t *task.Task) {
		s.liveInCluster(t, func() { unfenced.Resolve(struct{}{}, nil) })
	})
	s.careForVote()
	_, err = unfenced.Await(t, kafka.Never, "the active controller's word")
	return aside, err
}

// placeInCluster is placeLogs for a node whose partitions others have, too: one that is not here is
// fetched from them.
func (s *Shard) placeInCluster(t *task.Task, found *log.Recovered, now *image.Image) (
	aside []string, err error) {
	return s.dropOthers(t, found, func(id kafka.TopicPartition) bool {
		p := now.Partition(id)
		return p != nil && slices.Contains(p.Replicas, s.node.NodeID)
	}, s.metadataLoader.removed)
}
