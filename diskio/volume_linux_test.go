package diskio

import (
	"math"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestDecodeStatfs(t *testing.T) {
	const minusOne, kib4, mib = math.MaxUint64, 4 << 10, 1 << 20
	type stat = unix.Statfs_t
	for name, c := range map[string]struct {
		stat stat
		want VolumeUsage
	}{
		"ext4": {
			stat{Bsize: kib4, Frsize: kib4, Blocks: 100, Bfree: 50, Bavail: 45, Files: 80, Ffree: 70},
			VolumeUsage{100 * kib4, 45 * kib4, 5 * kib4, 80, 70}},
		"full ext4": {
			stat{Bsize: kib4, Frsize: kib4, Blocks: 100, Bfree: 5, Files: 80},
			VolumeUsage{100 * kib4, 0, 5 * kib4, 80, 0}},
		"Btrfs": {
			stat{Bsize: kib4, Frsize: kib4, Blocks: 100, Bfree: 50, Bavail: 50},
			VolumeUsage{Total: 100 * kib4, Free: 50 * kib4}},
		"CephFS": {
			stat{Bsize: mib, Frsize: mib, Blocks: 8, Bfree: 4, Bavail: 4, Files: 28556, Ffree: minusOne},
			VolumeUsage{Total: 8 * mib, Free: 4 * mib}},
		"virtiofs": {
			stat{Bsize: mib, Frsize: kib4, Blocks: 100, Bfree: 50, Bavail: 50},
			VolumeUsage{Total: 100 * kib4, Free: 50 * kib4}},
		"EFS": {
			stat{Bsize: mib, Frsize: mib, Blocks: 1 << 43, Bfree: 1<<43 - 9, Bavail: 1<<43 - 9},
			VolumeUsage{Total: volumeBytesMax, Free: volumeBytesMax}},
		"no fragment size": {
			stat{Bsize: 512, Blocks: 100, Bfree: 50, Bavail: 50},
			VolumeUsage{Total: 100 * 512, Free: 50 * 512}},
		"no block size":       {stat{Blocks: 100, Bfree: 50, Bavail: 50}, VolumeUsage{}},
		"FUSE without statfs": {stat{Bsize: 512, Frsize: 512}, VolumeUsage{}},
		"unlimited tmpfs with few inodes": {
			stat{Bsize: kib4, Frsize: kib4, Files: 80, Ffree: 70},
			VolumeUsage{TotalInodes: 80, FreeInodes: 70}},
		"more free than the total": {
			stat{Bsize: kib4, Blocks: 100, Bfree: 150, Bavail: 150, Files: 999, Ffree: 1e6}, VolumeUsage{}},
		"totals of -1": {stat{Bsize: kib4, Blocks: minusOne, Files: minusOne}, VolumeUsage{}},
		"free blocks of -1": {
			stat{Bsize: kib4, Blocks: 100, Bfree: minusOne, Bavail: 50},
			VolumeUsage{Total: 100 * kib4, Free: 50 * kib4}},
	} {
		if got := decodeStatfs(&c.stat); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestVolumeUsageIsThatOfTheNearestExistingDirectory(t *testing.T) {
	dir := t.TempDir()
	_, want := VolumeUsageAt(dir)
	usage, device := VolumeUsageAt(filepath.Join(dir, "a", "b"))
	if device != want || usage.Total == 0 {
		t.Errorf("got %+v on device %d, want device %d", usage, device, want)
	}
}
