package diskio

import (
	"cmp"

	"golang.org/x/sys/unix"
)

// blockBytes returns the unit of the block counts. On Linux, Bsize is the preferred size of a
// transfer, which virtiofs sets to 256 times that unit.
func blockBytes(stat *unix.Statfs_t) int64 { return int64(cmp.Or(stat.Frsize, stat.Bsize)) }
