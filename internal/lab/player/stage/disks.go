package stage

import (
	"errors"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/sim"
)

// DiskSlowed records that the disk is slow enough for the node to take it offline.
func (m *Machine) DiskSlowed() { m.diskFault = true }

// diskCorrupted records that a node's replica of a partition is corrupt.
func (s *Stage) diskCorrupted(m *Machine, id kafka.TopicPartition) {
	m.diskFault = true
	s.checker.Exempt(id)
	s.Observer.Rescan(m.Server)
}

// diskWiped records that a node has lost its disk.
func (s *Stage) diskWiped(m *Machine) {
	m.diskFault = true
	m.wiped = true
	if s.checker != nil && s.isQuorumWiped() {
		s.Note("Odradek's internal invariants were checked only until " +
			"at least half of the voters had been wiped")
		s.checker.Stop()
		s.checker = nil
	}
	s.checker.DiskWiped(m.Server)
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

// noteHalt adds a node's exit to the story. It fails the run if no fault explains the exit.
func (s *Stage) noteHalt(m *Machine, reason error) {
	rejectsQuorum := errors.Is(reason, broker.ErrMetadataHistory) ||
		errors.Is(reason, broker.ErrMembership)
	switch {
	case reason == nil:
		s.Tell(KindProcess, m.Name(), "has shut down")
	case s.startedAt == 0, m.diskFault, rejectsQuorum && s.isQuorumWiped():
		s.Tell(KindProcess, m.Name(), "exits: "+reason.Error())
	default:
		s.World.FailWith(&sim.Failure{
			Who: m.Name(), Rule: "halt-has-cause",
			Expected: "A node halts only after a fault of its disk, or the loss of the quorum's log.",
			Reason:   "the node halts: " + reason.Error(), Came: reason.Error(),
		})
	}
}
