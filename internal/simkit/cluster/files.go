package cluster

import (
	"maps"
	"path"
	"slices"

	"odradek/sim/disk"
)

// CopyFiles returns the contents of all files on a disk by path.
func CopyFiles(d *disk.Disk) map[string][]byte {
	files := map[string][]byte{}
	for _, dir := range append(d.Names(""), "") {
		for _, name := range d.Names(dir) {
			name = path.Join(dir, name)
			if contents, isFile := d.Contents(name); isFile {
				files[name] = contents
			}
		}
	}
	return files
}

// RestoreFiles replaces a disk's contents with a result of CopyFiles. Nil empties the disk.
func RestoreFiles(d *disk.Disk, files map[string][]byte) {
	for _, name := range d.Names("") {
		d.RemoveAll(name)
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		d.Put(name, files[name])
	}
}
