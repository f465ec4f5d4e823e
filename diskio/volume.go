package diskio

import (
	"errors"
	"math"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Network and FUSE file systems fill the fields of statfs(2) with whatever their server offers. A
// figure that cannot be true is reported as unknown, so that no caller takes it for a shortage.

// volumeBytesMax replaces larger sizes, such as the 8 EiB of Amazon EFS, which overflow an int64.
// It leaves room for callers to add to a size.
const volumeBytesMax = 1 << 62

// VolumeUsage describes a file system. The zero value means that nothing is known.
type VolumeUsage struct {
	// Total is the size in bytes, or 0 if the sizes are unknown. Free is available to this process,
	// and Reserved only to privileged users.
	Total, Free, Reserved int64
	// TotalInodes is 0 if the inode counts are unknown or unlimited.
	TotalInodes, FreeInodes int64
}

// volumeUsageOf returns the usage of the file system that holds an open file.
func volumeUsageOf(fd int) VolumeUsage {
	var stat unix.Statfs_t
	if unix.Fstatfs(fd, &stat) != nil {
		return VolumeUsage{}
	}
	return decodeStatfs(&stat)
}

// VolumeUsageAt returns the usage and the device number of the file system that holds a path,
// or that would hold it once it is created.
func VolumeUsageAt(path string) (_ VolumeUsage, device uint64) {
	var file unix.Stat_t
	err := unix.Stat(path, &file)
	if parent := filepath.Dir(path); errors.Is(err, unix.ENOENT) && parent != path {
		return VolumeUsageAt(parent)
	}
	var stat unix.Statfs_t
	if err != nil || unix.Statfs(path, &stat) != nil {
		return VolumeUsage{}, 0
	}
	return decodeStatfs(&stat), uint64(file.Dev)
}

// decodeStatfs keeps the plausible figures. No limit is reported as a total of 0 (tmpfs, Btrfs for
// inodes, FUSE by default), as a total of -1, or as more free than the total (CephFS for inodes).
func decodeStatfs(stat *unix.Statfs_t) (u VolumeUsage) {
	unit := blockBytes(stat)
	if unit > 0 && isPlausible(stat.Bavail, stat.Blocks) {
		blocksMax := volumeBytesMax / uint64(unit)
		bytes := func(blocks uint64) int64 { return int64(min(blocks, blocksMax)) * unit }
		u.Total = bytes(stat.Blocks)
		u.Free = bytes(stat.Bavail)
		if isPlausible(stat.Bfree, stat.Blocks) {
			u.Reserved = max(bytes(stat.Bfree)-u.Free, 0)
		}
	}
	if isPlausible(stat.Ffree, stat.Files) {
		u.TotalInodes = int64(stat.Files)
		u.FreeInodes = int64(stat.Ffree)
	}
	return u
}

func isPlausible(free, total uint64) bool { return free <= total && total <= math.MaxInt64 }
