package membership

import (
	"fmt"
	"slices"

	"odradek/broker/internal/snapshot"
	"odradek/broker/internal/storage"
	"odradek/broker/quorum"
	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// quorumHistory is what the metadata log and quorum-state show of a directory's quorum. Directories
// of Apache Kafka and of earlier releases have no other record of it.
type quorumHistory struct {
	self kafka.BrokerID
	// voters is the latest voter set, and dynamic whether the log contains it.
	voters  []record.VoterNode
	dynamic bool
	// elected are the voters of the latest election that involved other nodes.
	elected []kafka.BrokerID
	brokers []kafka.BrokerID
	// features are those of this node's latest registration; nil without one.
	features []record.Feature
	epoch    kafka.LeaderEpoch
	// ranStandalone: the latest epoch was written by a standalone node, outside of any quorum.
	ranStandalone bool
	// empty: the log has no records. fromKafka: only Apache Kafka has run it in a quorum.
	empty, fromKafka bool
}

// readHistory reads the log after a snapshot, committed or not.
func (s *Member) readHistory(t *task.Task, l *log.Log, newest *image.Image) (*quorumHistory,
	error) {
	p := &quorumHistory{self: s.Node.NodeID, voters: newest.Quorum().Voters,
		empty: l.LogEndOffset() == 0,
		epoch: max(l.LastLeaderEpoch(), newest.Provenance().LeaderEpoch, 0)}
	for b := range newest.Brokers() {
		p.register(b.ID, b.Features)
	}
	if err := storage.EachBatch(t, l, newest.Provenance().LastOffset+1, p.scan); err != nil {
		return nil, fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, err)
	}
	saved, err := quorum.ReadSaved(t, s.World.Disk, l.Dir())
	if err != nil {
		return nil, err
	}
	// A quorum saves each epoch before the log has records of it.
	p.ranStandalone = p.registeredStandalone() && (p.ranStandalone || p.epoch > saved.State.Epoch)
	m := s.identity.member
	p.epoch = max(p.epoch, saved.State.Epoch, m.forkEpoch)
	p.fromKafka = !p.empty && m.origin == "" && s.identity.formattedByKafka() && !saved.Ours &&
		!slices.ContainsFunc(p.features,
			func(f record.Feature) bool { return f.Name == controller.DurableFeature })
	if p.dynamic = len(p.voters) > 0; p.dynamic {
		return p, nil
	}
	ids := saved.Voters
	switch {
	case len(ids) > 0:
	case len(p.elected) > 0:
		ids = p.elected
	case saved.State.Leader != kafka.NoBroker:
		ids = []kafka.BrokerID{saved.State.Leader}
	case len(s.listedVoters()) > 0 && len(m.peers)+len(p.brokers) > 0 && !p.registeredStandalone():
		ids = voterIDs(s.listedVoters()) // quorum-state is lost, and nothing contradicts the settings
	default:
		ids = m.peers
	}
	for _, id := range ids {
		p.voters = append(p.voters, s.staticVoter(id))
	}
	return p, nil
}

func (p *quorumHistory) registeredStandalone() bool {
	return p.features != nil && !SupportsKRaftVersion(p.features)
}

func (p *quorumHistory) register(id kafka.BrokerID, features []record.Feature) {
	if id == p.self {
		p.features = features
	} else if !slices.Contains(p.brokers, id) {
		p.brokers = append(p.brokers, id)
	}
}

func (p *quorumHistory) scan(b batch.Batch) (err error) {
	records := b.Records(batch.Limits{})
	for records.Next() {
		var entry any
		if r := records.Record(); b.IsControl() {
			entry, err = record.ParseControl(r.Key, r.Value)
		} else {
			entry, err = record.Parse(r.Value)
		}
		if err != nil {
			return err
		}
		switch r := entry.(type) {
		case *record.Voters:
			p.voters, p.ranStandalone = r.Voters, false
		case *record.LeaderChange:
			if p.ranStandalone = slices.Equal(r.Voters, []record.Voter{{ID: p.self}}); !p.ranStandalone {
				p.elected = nil
				for _, v := range r.Voters {
					p.elected = append(p.elected, v.ID)
				}
			}
		case *record.RegisterBrokerRecord:
			p.register(r.BrokerID, r.Features)
		case *record.UnregisterBrokerRecord:
			p.brokers = slices.DeleteFunc(p.brokers,
				func(id kafka.BrokerID) bool { return id == r.BrokerID })
		}
	}
	return records.Err()
}

// staticVoter returns a voter, with its address if controller.quorum.voters lists it.
func (s *Member) staticVoter(id kafka.BrokerID) record.VoterNode {
	for _, v := range s.listedVoters() {
		if v.ID == id {
			return v
		}
	}
	return record.VoterNode{Voter: record.Voter{ID: id}}
}

// listedVoters returns the voters in controller.quorum.voters.
func (s *Member) listedVoters() (voters []record.VoterNode) {
	cluster := s.Node.Cluster
	if cluster == nil {
		return nil
	}
	for _, v := range cluster.Voters {
		voters = append(voters, record.VoterNode{Voter: record.Voter{ID: v.ID},
			Endpoints: []record.Endpoint{{Name: cluster.Controllers.Name, Host: v.Host, Port: v.Port}}})
	}
	return voters
}
