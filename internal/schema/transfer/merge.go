package transfer

import (
	"context"

	"odradek/internal/schema/client"
)

// Merge raises version numbers by a multiple of mergeStep.
const mergeStep = 1000

// Merge adapts the snapshot to a registry that lost it, and whose clients have since taken its
// version numbers for new IDs. In such a subject, the missing versions get higher numbers and are
// soft-deleted: their IDs can be read again, and the latest version stays the same.
//
// The numbers depend only on the snapshot, so that an import can be repeated. A version that
// another refers to keeps its number, and so remains a conflict.
func (s *Snapshot) Merge(ctx context.Context, c *client.Client) error {
	present, err := s.presentIn(ctx, c)
	if err != nil {
		return err
	}
	highest, diverged, referenced := map[string]int{}, map[string]bool{}, map[client.Place]bool{}
	for _, v := range s.Versions {
		highest[v.Subject] = max(highest[v.Subject], v.Version.Version)
		if old, ok := present[placeOf(v)]; ok && old.ID != v.ID {
			diverged[v.Subject] = true
		}
		for _, target := range references(v.Subject, v.Definition) {
			referenced[target] = true
		}
	}
	for i, v := range s.Versions {
		if at := placeOf(v); diverged[v.Subject] && present[at].ID != v.ID && !referenced[at] {
			s.Versions[i].Version.Version += (highest[v.Subject]/mergeStep + 1) * mergeStep
			s.Versions[i].Deleted = true
		}
	}
	return nil
}
