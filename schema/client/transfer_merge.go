package client

import "context"

// Merge raises version numbers by a multiple of mergeStep.
const mergeStep = 1000

// Merge adapts the snapshot to a registry that lost it, and whose clients have since registered
// schemas. If a subject has a version that the snapshot lacks, its missing versions get higher
// numbers and are soft-deleted: their IDs can be read again, and the latest version stays.
//
// The numbers depend only on the snapshot, so that an import can be repeated. A version that
// another refers to is left as it is, and can remain a conflict.
func (s *Snapshot) Merge(ctx context.Context, c *Client) error {
	present, err := s.presentIn(ctx, c)
	if err != nil {
		return err
	}
	highest, diverged, referenced := map[string]int{}, map[string]bool{}, map[Place]bool{}
	ids := map[Place]int{}
	for _, v := range s.Versions {
		ids[placeOf(v)], highest[v.Subject] = v.ID, max(highest[v.Subject], v.Version.Version)
		for _, target := range references(v.Subject, v.Definition) {
			referenced[target] = true
		}
	}
	shared := map[Place]bool{}
	for at, v := range present {
		if id, exported := ids[at]; exported && id == v.ID {
			shared[at] = true
		} else {
			diverged[at.Subject] = true
		}
	}
	for i, v := range s.Versions {
		if at := placeOf(v); diverged[v.Subject] && !shared[at] && !referenced[at] {
			s.Versions[i].Version.Version += (highest[v.Subject]/mergeStep + 1) * mergeStep
			s.Versions[i].Deleted = true
		}
	}
	return nil
}
