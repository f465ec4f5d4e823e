package cluster

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"odradek/core/kafka"
	"odradek/sim/disk"
	"odradek/sim/server"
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

// FormatDisk formats a stopped node's empty disk for its ClusterID, as a start script that always
// runs kafka-storage.sh does. Such a voter does not wait for the others.
func FormatDisk(n *server.Node) {
	directory := kafka.TopicID{1, byte(n.ID), byte(n.Incarnations()), byte(n.Incarnations() >> 8)}
	n.Disk().Put("meta.properties", fmt.Appendf(nil,
		"version=1\ncluster.id=%s\nnode.id=%d\ndirectory.id=%s\n", n.ClusterID, n.ID, directory))
}
