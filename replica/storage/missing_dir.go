package storage

import (
	"slices"

	"odradek/core/task"
)

// LacksListedDir reports whether the inventory expects a directory that startup has not
// identified. It may be called before Recover.
func (s *Store) LacksListedDir(t *task.Task) (bool, error) {
	err := s.loadInventory(t)
	return slices.ContainsFunc(s.inventory.entries, func(e inventoryEntry) bool {
		isExpected := e.state == dirPresent || e.state == dirAbsent
		return isExpected && e.id.IsAssigned() && e.id != s.Metadata.ID && s.DirByID(e.id) == nil
	}), err
}
