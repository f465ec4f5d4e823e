package stage

import (
	"odradek/core/kafka"
	"odradek/sim/server"
)

// DiskSlowed records that the disk is slow enough for the node to take it offline.
func (m *Machine) DiskSlowed() { m.diskFault = true }

// diskCorrupted records that a node's replica of a partition is corrupt.
func (s *Stage) diskCorrupted(m *Machine, id kafka.TopicPartition) {
	m.diskFault = true
	s.Cluster.Checker.Exempt(id)
	s.Observer.Rescan(m.Server)
}

// diskWiped records that a node has lost its disk.
func (s *Stage) diskWiped(m *Machine) {
	m.diskFault = true
	m.wiped = true
	if s.Cluster.Checker != nil && s.isQuorumWiped() {
		s.Note("Odradek's internal invariants were checked only until " +
			"at least half of the voters had been wiped")
		s.Cluster.WaiveMetadataHistory()
	}
	s.Cluster.Checker.DiskWiped(m.Server)
	s.Observer.Wiped(m.Server)
}

// isQuorumWiped reports whether at least half of the voters have lost a disk at some time.
func (s *Stage) isQuorumWiped() bool {
	voters, wiped := 0, 0
	for _, m := range s.Nodes() {
		if !m.Voter {
			continue
		}
		voters++
		if m.wiped {
			wiped++
		}
	}
	return 2*wiped >= voters
}

// explainsHalt accepts any halt under a variant, or after a fault of the node's disk. Boot reports
// a halt during the first startup as an error in the scenario's settings.
func (s *Stage) explainsHalt(n *server.Node, _ error) bool {
	return s.startedAt == 0 || s.Protocol != nil || s.Machines[n.Index()].diskFault
}

// noteHalt adds a node's exit to the story.
func (s *Stage) noteHalt(n *server.Node, reason error) {
	if reason == nil {
		s.Narrate(KindProcess, n.Name(), "has shut down")
	} else {
		s.Narrate(KindProcess, n.Name(), "exits: "+reason.Error())
	}
}
