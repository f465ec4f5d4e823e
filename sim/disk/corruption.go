package disk

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
)

// wrongByte is a byte that a fault or an edit has put into a file.
type wrongByte struct {
	position int64
	value    byte
}

// noteCorruption records that a file or directory was changed by something other than a program.
func (d *Disk) noteCorruption(name string) {
	d.disturb(disturbance.DiskCorrupt, 0)
	if dir := replicaOf(name); !slices.Contains(d.corrupted, dir) {
		d.corrupted = append(d.corrupted, dir)
	}
}

// replicaOf returns the directory name of the replica that a path belongs to, or "" for the files
// that all replicas depend on, such as the journal and the metadata log.
func replicaOf(name string) string {
	dir, _, _ := strings.Cut(name, "/")
	if strings.HasSuffix(dir, "-future") || strings.HasSuffix(dir, "-delete") ||
		strings.HasSuffix(dir, "-stray") {
		dir = strings.TrimSuffix(dir, path.Ext(dir))
	}
	at := strings.LastIndexByte(dir, '-')
	if _, err := strconv.Atoi(dir[at+1:]); err != nil || at <= 0 || dir[:at] == kafka.MetadataTopic {
		return ""
	}
	return dir
}

// IsCorrupt reports whether a fault or an edit has ever hit the directory of a replica, or a file
// that all replicas depend on. With an empty name, it reports only the latter.
func (d *Disk) IsCorrupt(dir string) bool {
	return slices.Contains(d.corrupted, "") || slices.Contains(d.corrupted, replicaOf(dir))
}

// Garbled reports whether a segment in a directory still has contents that a fault or an edit has
// put there, on the device or in the page cache.
func (d *Disk) Garbled(dir string) bool {
	if len(d.corrupted) == 0 {
		return false
	}
	e, _, err := d.lookup(dir)
	if err != nil || e.dir == nil {
		return false
	}
	return slices.ContainsFunc(e.dir.visible, func(e entry) bool {
		return e.file != nil && path.Ext(e.name) == ".log" && e.file.isGarbled()
	})
}

func (n *inode) isGarbled() bool {
	for _, b := range n.disk.badBlocks {
		if b.file == n && b.length() > 0 && (b.Visible() || b.isWrong(n.platter[b.index])) {
			return true
		}
	}
	return slices.ContainsFunc(n.wrong, func(b wrongByte) bool {
		has := func(g *page) bool { return g != nil && g.data[b.position%pageSize] == b.value }
		i := b.position / pageSize
		return b.position < n.size && (has(n.cache[i]) || has(n.platter[i]))
	})
}

// firstChange returns the first byte that new contents overwrite with another value, if any.
func firstChange(old, contents []byte) []wrongByte {
	for i := range min(len(old), len(contents)) {
		if old[i] != contents[i] {
			return []wrongByte{{int64(i), contents[i]}}
		}
	}
	return nil
}
