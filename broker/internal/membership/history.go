package membership

import (
	"fmt"
	"slices"

	"odradek/controller"
	"odradek/controller/quorum"
	"odradek/controller/snapshot"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica/storage"
)

// quorumHistory describes a directory's quorum, as derived from the metadata log and quorum-state.
// These are the only sources if meta.properties has no membership keys, as in a directory written
// by Apache Kafka.
type quorumHistory struct {
	self kafka.BrokerID
	// voters is the latest voter set. dynamic is set if the log or its snapshot records that set.
	voters  []record.VoterNode
	dynamic bool
	// elected are the voters of the latest election that involved other nodes.
	elected []kafka.BrokerID
	brokers []kafka.BrokerID
	// features come from this node's latest registration, and are nil if it has none.
	features []record.Feature
	epoch    kafka.LeaderEpoch
	// ranStandalone is set if a standalone node wrote the latest epoch, outside any quorum.
	ranStandalone bool
	// empty is set if the log has no records. fromKafka is set if only Apache Kafka has used the log
	// in a quorum.
	empty, fromKafka bool
	// metEarlier is set if any registration of another node is from an earlier release of Odradek.
	metEarlier bool
}

// readHistory reads the log after a snapshot, committed or not.
func (m *Member) readHistory(t *task.Task, l *log.Log, newest *image.Image) (*quorumHistory,
	error) {
	h := &quorumHistory{self: m.Node.NodeID, voters: newest.Quorum().Voters,
		empty:      l.LogEndOffset() == 0,
		metEarlier: len(controller.EarlierNodes(newest, m.Node.NodeID)) > 0,
		epoch:      max(l.LastLeaderEpoch(), newest.Provenance().LeaderEpoch, 0)}
	for b := range newest.Brokers() {
		h.register(b.ID, b.Features)
	}
	if err := storage.EachBatch(t, l, newest.Provenance().LastOffset+1, h.scan); err != nil {
		return nil, fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, err)
	}
	saved, err := quorum.ReadSaved(t, m.World.Disk, l.Dir())
	if err != nil {
		return nil, err
	}
	// A quorum member saves each epoch in quorum-state before it writes records in that epoch. A log
	// with a later epoch was therefore written outside a quorum.
	h.ranStandalone = h.registeredStandalone() && (h.ranStandalone || h.epoch > saved.State.Epoch)
	state := m.identity.member
	h.epoch = max(h.epoch, saved.State.Epoch, state.forkEpoch)
	h.fromKafka = !h.empty && state.origin == "" && m.identity.formattedByKafka() && !saved.Ours &&
		!slices.ContainsFunc(h.features,
			func(f record.Feature) bool { return f.Name == controller.DurableFeature })
	if h.dynamic = len(h.voters) > 0; h.dynamic {
		return h, nil
	}
	ids := saved.Voters
	switch {
	case len(ids) > 0:
	case len(h.elected) > 0:
		ids = h.elected
	case saved.State.Leader != kafka.NoBroker:
		ids = []kafka.BrokerID{saved.State.Leader}
	case len(m.listedVoters()) > 0 && len(state.peers)+len(h.brokers) > 0 && !h.registeredStandalone():
		ids = voterIDs(m.listedVoters()) // quorum-state is lost, and nothing contradicts the settings
	default:
		ids = state.peers
	}
	for _, id := range ids {
		h.voters = append(h.voters, m.staticVoter(id))
	}
	return h, nil
}

func (h *quorumHistory) registeredStandalone() bool {
	return h.features != nil && !SupportsKRaftVersion(h.features)
}

func (h *quorumHistory) register(id kafka.BrokerID, features []record.Feature) {
	if id == h.self {
		h.features = features
	} else if !slices.Contains(h.brokers, id) {
		h.brokers = append(h.brokers, id)
	}
}

func (h *quorumHistory) noteRelease(id kafka.BrokerID, features []record.Feature) {
	if id != h.self && controller.IsEarlierRelease(features) {
		h.metEarlier = true
	}
}

func (h *quorumHistory) scan(b batch.Batch) (err error) {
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
			h.voters, h.ranStandalone = r.Voters, false
		case *record.LeaderChange:
			if h.ranStandalone = slices.Equal(r.Voters, []record.Voter{{ID: h.self}}); !h.ranStandalone {
				h.elected = nil
				for _, v := range r.Voters {
					h.elected = append(h.elected, v.ID)
				}
			}
		case *record.RegisterBrokerRecord:
			h.register(r.BrokerID, r.Features)
			h.noteRelease(r.BrokerID, r.Features)
		case *record.RegisterControllerRecord:
			h.noteRelease(r.ControllerID, r.Features)
		case *record.UnregisterBrokerRecord:
			h.brokers = slices.DeleteFunc(h.brokers,
				func(id kafka.BrokerID) bool { return id == r.BrokerID })
		}
	}
	return records.Err()
}

// staticVoter returns a voter, with its address if controller.quorum.voters lists it.
func (m *Member) staticVoter(id kafka.BrokerID) record.VoterNode {
	for _, v := range m.listedVoters() {
		if v.ID == id {
			return v
		}
	}
	return record.VoterNode{Voter: record.Voter{ID: id}}
}

// listedVoters returns the voters in controller.quorum.voters.
func (m *Member) listedVoters() (voters []record.VoterNode) {
	cluster := m.Node.Cluster
	if cluster == nil {
		return nil
	}
	for _, v := range cluster.Voters {
		voters = append(voters, record.VoterNode{Voter: record.Voter{ID: v.ID},
			Endpoints: []record.Endpoint{{Name: cluster.Controllers.Name, Host: v.Host, Port: v.Port}}})
	}
	return voters
}
