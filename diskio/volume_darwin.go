package diskio

import "golang.org/x/sys/unix"

// blockBytes returns the unit of the block counts. On macOS, the size of a transfer is in Iosize.
func blockBytes(stat *unix.Statfs_t) int64 { return int64(stat.Bsize) }
