package kraft

import (
	"odradek/controller"
	"odradek/controller/snapshot"
	"odradek/core/assert"
	"odradek/core/shard"
)

// The budget for reloads from a snapshot, in units of shard.Entries.
const (
	// reloadCredit is earned by each committed decision.
	reloadCredit = 24
	// reloadUnits is the cost of the registrations and features.
	reloadUnits = 16
)

// verifyReload is the simulator's check of committed decisions. The image on which the controller
// has decided must equal the one that the loader has decoded from the log. It must also survive a
// snapshot, which is checked less often as the metadata grows.
func (c *activeController) verifyReload() {
	loaded := c.loader.image
	if c.image == loaded || c.image.Provenance().LeaderEpoch != loaded.Provenance().LeaderEpoch {
		return // nothing was decided, or another leader has replaced the records
	}
	err := snapshot.CompareImages(c.image, loaded)
	c.reloadBudget += reloadCredit
	// The simulator reaches the lowest level by forging a downgrade that no controller allows. The
	// image then has fields that a snapshot at that level cannot hold.
	downgraded := snapshot.MetadataLevel(loaded) == controller.MetadataVersionMin
	if err == nil && c.reloadBudget > 0 && !downgraded {
		c.reloadBudget -= reloadUnits + shard.Entries(loaded)
		_, err = snapshot.CheckReload(loaded)
	}
	if err != nil {
		assert.Unreachable("a reload preserves the metadata: " + err.Error())
	}
}
