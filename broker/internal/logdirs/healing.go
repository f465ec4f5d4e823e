package logdirs

import (
	"slices"

	"odradek/controller/ledger"
	"odradek/core/kafka"
)

// FollowLedger starts the healer's moves between this broker's directories, and cancels those that
// it has withdrawn. The caller holds the BeginChange lock.
func (m *Manager) FollowLedger() {
	if len(m.store.Dirs) == 1 || !m.Serving {
		return
	}
	m.dropPinned()
	var wanted []*move
	for _, entry := range ledger.Moves(m.Image) {
		if entry.IsLocal() && entry.Target == m.Node.NodeID {
			wanted = append(wanted, m.startHealing(entry))
		}
	}
	var withdrawn []*move
	for _, mv := range m.moves.Entries() {
		if mv.healing && !slices.Contains(wanted, mv) {
			withdrawn = append(withdrawn, mv)
		}
	}
	for _, mv := range withdrawn {
		m.moveCode(mv.hosted, mv.hosted.Dir, byHealer) // moveCode logs any failure
	}
}

// startHealing returns the move for an entry of the ledger, or nil if this shard has none.
func (m *Manager) startHealing(entry ledger.Move) *move {
	id := entry.Partition
	h, target := m.partitions.Get(id), m.store.DirByID(entry.Dir)
	if h == nil || target == nil || m.manual.Has(id) || m.isPinned(id) {
		return nil
	}
	if mv, found := m.moves.Get(id); !found || mv.healing {
		m.moveCode(h, target, byHealer)
	}
	mv, _ := m.moves.Get(id)
	return mv
}

// noteManual records that an operator has chosen a replica's directory.
func (m *Manager) noteManual(id kafka.TopicPartition) {
	if mv, found := m.moves.Get(id); found {
		mv.healing = false
	}
	if m.Node.Cluster != nil && !m.isPinned(id) {
		m.manual.Put(id, struct{}{})
	}
}

// dropPinned stops reporting the manual moves that the ledger has recorded.
func (m *Manager) dropPinned() {
	var done []kafka.TopicPartition
	for id := range m.manual.Entries() {
		if m.partitions.Get(id) == nil || m.isPinned(id) {
			done = append(done, id)
		}
	}
	for _, id := range done {
		m.manual.Delete(id)
	}
}

func (m *Manager) isPinned(id kafka.TopicPartition) bool {
	return ledger.Pinned.Of(m.Image, id.Topic).Has(id.Partition)
}
