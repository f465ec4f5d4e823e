package sim

import (
	"fmt"
	"time"

	"odradek/sim/chance"
	"odradek/sim/disk"
)

// limitDescriptors sets the node's file descriptor limit, for duration d, to slightly above or
// below the number of descriptors in use.
func (m *nemesis) limitDescriptors(n *Node, pick *chance.Stream, d time.Duration) string {
	table := n.disk.Descriptors()
	most := max(table.Open()+int(pick.Below(9))-4, 0)
	if pick.OneIn(4) {
		most = 0 // simulates a full system-wide file table
	}
	table.Limit(most)
	m.world.faultEnds(d, table.Unlimit)
	return fmt.Sprintf("at most %d open files for %v", most, d)
}

// limitInodes leaves a disk with only a few free inodes for d. One time in four it also removes the
// reserved inodes.
func (m *nemesis) limitInodes(n *Node, pick *chance.Stream, d time.Duration) string {
	target, free, aside := n.drawDisk(pick), int(pick.Below(8)), disk.ReserveInodes
	if pick.OneIn(4) {
		aside = 0
	}
	target.LimitInodes(free, aside, pick.OneIn(2))
	m.world.faultEnds(d, target.UnlimitInodes)
	return fmt.Sprintf("%d free and %d reserved inodes for %v", free, aside, d)
}
