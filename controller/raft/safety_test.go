package raft

import (
	"slices"

	"odradek/core/kafka"
)

// These invariants are computed from the logs and the messages alone. They fail as soon as a
// committed record is at risk, without the further faults that would lose it.

// checkState checks the invariants that hold between two actions.
func (w *world) checkState() {
	for _, p := range w.late {
		w.checkStillTrue(p)
	}
	for i, m := range w.machines {
		w.checkUnelectable(m)
		for _, other := range w.machines[:i] {
			w.checkLogsMatch(m, other)
		}
		if m.node == nil {
			continue
		}
		if voters, _ := m.loggedVoters(); !slices.Equal(m.node.voters(), voters) {
			w.fail("%d uses %s, but its log has %s", m.self.ID, votersText(m.node.voters()),
				votersText(voters))
		}
		if m.node.HighWatermark() > m.log.End() {
			w.fail("%d has truncated its log below its high watermark", m.self.ID)
		}
	}
}

// loggedVoters returns the last voter set in the log, and the offset after its record.
func (m *machine) loggedVoters() (voters []Voter, end int) {
	for i, e := range slices.Backward(m.log.entries) {
		if voters := votersOf(e); voters != nil {
			return voters, i + 1
		}
	}
	return m.world.founders, 0
}

// isStatic reports whether the log has no voter set.
func (m *machine) isStatic() bool {
	_, end := m.loggedVoters()
	return end == 0
}

// lost returns what the machine has lost and not yet recovered.
func (m *machine) lost() Loss {
	if m.node == nil {
		return m.loss
	}
	return m.node.Loss
}

// checkUnelectable checks that no majority could vote for a log that lacks a committed record.
func (w *world) checkUnelectable(m *machine) {
	end := len(w.committed)
	complete := len(m.log.entries) >= end && slices.Equal(m.log.entries[:end], w.committed)
	if complete || m.lost() != (Loss{}) {
		return
	}
	own := m.log.Durable()
	reaches := func(p Position) bool {
		return own.Epoch > p.Epoch || (own.Epoch == p.Epoch && own.End >= p.End)
	}
	voters, _ := m.loggedVoters()
	votes := 0
	for _, v := range voters {
		if voter := w.machine(v.ID); reaches(voter.log.Durable()) && reaches(voter.lost().Log) {
			votes++
		}
	}
	if 2*votes > len(voters) {
		w.fail("R-LeaderCompleteness: %d could be elected without offset %d", m.self.ID, end-1)
	}
}

// checkStillTrue checks that the sender of a delayed Fetch has the records of the current epoch
// that the Fetch reports, or knows that it has lost them.
func (w *world) checkStillTrue(p *packet) {
	q, fetches := p.request.(*Fetch)
	m := w.machine(p.from)
	if !fetches || p.response != nil || m.node == nil || m.lost() != (Loss{}) {
		return
	}
	if q.From == m.self && q.Last.Epoch == m.node.State().Epoch && q.Last.End > m.log.Durable().End {
		w.fail("%d lacks the records that it reports in %v", p.from, p)
	}
}

func (w *world) checkLogsMatch(a, b *machine) {
	diverged := false
	for i := range min(len(a.log.entries), len(b.log.entries)) {
		diverged = diverged || a.log.entries[i] != b.log.entries[i]
		if diverged && a.log.entries[i].Epoch == b.log.entries[i].Epoch {
			w.fail("R-LogMatching: %d and %d differ up to offset %d", a.self.ID, b.self.ID, i)
		}
	}
}

// checkSent checks a message against the last vote that the machine has granted, even if it has
// since lost its record of that vote.
func (m *machine) checkSent(p *packet) {
	switch q := p.request.(type) {
	case *Vote:
		if q.Pre || p.response == nil || !p.response.Granted {
			return
		}
		if q.Epoch == m.granted.Epoch && q.Candidate != m.granted.Voted {
			m.world.fail("R-VotePersist: %d votes twice in epoch %d", m.self.ID, q.Epoch)
		}
		m.granted = State{Epoch: q.Epoch, Voted: q.Candidate}
	case *Fetch:
		if p.response == nil && q.From == m.self && q.Epoch < m.granted.Epoch {
			m.world.fail("R-EpochMonotonic: %d reports its log in epoch %d after a vote in epoch %d",
				m.self.ID, q.Epoch, m.granted.Epoch)
		}
	}
}

// checkVoterChange checks that the leader of an epoch may append a voter set.
func (m *machine) checkVoterChange(epoch kafka.LeaderEpoch) {
	w := m.world
	if !slices.ContainsFunc(w.committed, func(e entry) bool { return e.Epoch == epoch }) {
		w.fail("R-ReconfigAfterOwnCommit: %d has committed nothing in epoch %d", m.self.ID, epoch)
	}
	if _, end := m.loggedVoters(); end > len(w.committed) {
		w.fail("R-OnePendingReconfig: %d has two uncommitted voter sets", m.self.ID)
	}
}
