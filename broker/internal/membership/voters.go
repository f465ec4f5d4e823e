package membership

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/quorum"
	"odradek/controller/raft"
	"odradek/controller/snapshot"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica/storage"
)

// KRaftVersion is the level of KRaftVersionFeature in a dynamic quorum.
const (
	KRaftVersionFeature = "kraft.version"
	KRaftVersion        = 1
)

// SelfAsVoter returns this node's entry for the voter set.
func (m *Member) SelfAsVoter() record.VoterNode {
	l := m.Node.Cluster.Controllers
	at := record.Endpoint{Name: l.Name, Host: l.AdvertisedHost, Port: l.AdvertisedPort}
	for _, v := range m.Node.Cluster.Voters {
		if v.ID == m.Node.NodeID {
			at.Host, at.Port = v.Host, v.Port
		}
	}
	return record.VoterNode{Voter: record.Voter{ID: m.Node.NodeID,
		DirectoryID: record.UUID(m.DirectoryID)}, KRaftMax: KRaftVersion,
		Endpoints: []record.Endpoint{at}}
}

// initialVoters returns the voter sets known at startup. It takes them from the snapshot and the
// log, or else from the configuration, or else from discovery.
func (m *Member) initialVoters(t *task.Task, l *log.Log, newest *image.Image) (
	first []record.VoterNode, sets []quorum.VoterSet, err error) {
	from := newest.Provenance().LastOffset + 1
	err = storage.EachBatch(t, l, from, func(b batch.Batch) error {
		voters, err := quorum.VotersIn(b)
		if voters != nil {
			sets = append(sets, quorum.VoterSet{From: b.BaseOffset(), Nodes: voters})
		}
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, err)
	}
	if first = newest.Quorum().Voters; len(first) > 0 {
		return first, sets, nil
	}
	// The listed voters predate a recovery that this node rejoins. Those with empty logs could be a
	// majority of them, and elect a leader of their own.
	if !m.IsRejoining() {
		first = m.listedVoters()
	}
	// The log's first VotersRecord may be uncommitted. Use it as the initial set too, so that the node
	// still has voters to contact if the record is truncated.
	if len(first) == 0 && len(sets) > 0 {
		first = sets[0].Nodes
	}
	if len(first) > 0 {
		return first, sets, nil
	}
	if peers := m.identity.member.peers; m.IsIsolated() && len(peers) > 0 {
		// Discovery cannot succeed. The quorum will not run, so any voter set will do.
		m.joins = &discoveredCluster{voters: []record.VoterNode{{Voter: record.Voter{ID: peers[0]}}}}
	}
	alone, err := m.wasStandalone(t, l, newest)
	if err == nil && !alone && m.joins == nil && m.identity.member.forkEpoch == 0 {
		if m.joins, err = m.findCluster(t, m.bootstrapServers()); m.joins != nil {
			err = m.checkClusterID(m.joins.id)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	if m.joins != nil {
		return m.joins.voters, nil, nil
	}
	return []record.VoterNode{m.SelfAsVoter()}, nil, nil
}

// wasStandalone reports whether this node last registered as a standalone node, and so needs no
// peers to start. The absence of a voter set in the log is no proof, because the log of a static
// quorum has none either.
func (m *Member) wasStandalone(t *task.Task, l *log.Log, newest *image.Image) (alone bool,
	err error) {
	from := newest.Provenance().LastOffset + 1
	if !m.Node.Cluster.Roles.Controller || m.identity.member.origin == originJoined {
		return false, nil
	}
	if b := newest.Broker(m.Node.NodeID); b != nil {
		alone = !SupportsKRaftVersion(b.Features)
	}
	err = storage.EachBatch(t, l, from, func(b batch.Batch) error {
		records := b.Records(batch.Limits{})
		for !b.IsControl() && records.Next() {
			entry, err := record.Parse(records.Record().Value)
			if err != nil {
				return err
			}
			if r, ok := entry.(*record.RegisterBrokerRecord); ok && r.BrokerID == m.Node.NodeID {
				alone = !SupportsKRaftVersion(r.Features)
			}
		}
		return records.Err()
	})
	return alone, err
}

// SupportsKRaftVersion reports whether a registration includes kraft.version. Only standalone nodes
// omit it.
func SupportsKRaftVersion(features []record.Feature) bool {
	return slices.ContainsFunc(features,
		func(f record.Feature) bool { return f.Name == KRaftVersionFeature && f.Max >= KRaftVersion })
}

// DescribeQuorumRequest returns a DescribeQuorum request for the metadata log.
func DescribeQuorumRequest() *kmsg.DescribeQuorumRequest {
	q := kmsg.NewPtrDescribeQuorumRequest()
	q.Version = 2
	log := kmsg.NewDescribeQuorumRequestTopic()
	log.Topic = kafka.MetadataTopic
	log.Partitions = append(log.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	q.Topics = append(q.Topics, log)
	return q
}

// ConfigureQuorum fills in the identity and voter sets of c from the newest snapshot, the log after
// it, and the settings.
func (m *Member) ConfigureQuorum(t *task.Task, c *quorum.Config, newest *image.Image) error {
	first, sets, err := m.initialVoters(t, c.Log, newest)
	if err != nil {
		return err
	}
	founds := len(first) == 1 && len(sets) == 0 && m.joins == nil &&
		len(newest.Quorum().Voters) == 0 && len(m.Node.Cluster.Voters) == 0
	self := raft.Voter{ID: m.Node.NodeID, Directory: m.DirectoryID}
	first, forked := m.withoutLost(first), m.identity.member.forkEpoch
	for i := range sets {
		sets[i].Nodes = m.withoutLost(sets[i].Nodes)
	}
	c.ClusterID, c.Self, c.Cluster = m.ClusterID, self, m.Node.Cluster
	c.First, c.Sets, c.Founds = first, sets, founds
	c.WithoutLost, c.EpochMin = forked > 0, forked
	return nil
}
