package harness

import (
	"bytes"
	"slices"
)

// CopyFiles returns the contents of all files by name.
func (n *Node) CopyFiles() map[string][]byte {
	all := map[string][]byte{}
	for _, name := range n.Disk().Names("") {
		if content, isFile := n.Disk().Contents(name); isFile {
			all[name] = content
			continue
		}
		for _, inner := range n.Disk().Names(name) {
			content, _ := n.Disk().Contents(name + "/" + inner)
			all[name+"/"+inner] = content
		}
	}
	return all
}

// RestoreFiles replaces the disk's contents with a copy.
func (n *Node) RestoreFiles(copied map[string][]byte) {
	for _, name := range n.Disk().Names("") {
		n.Disk().RemoveAll(name)
	}
	names := make([]string, 0, len(copied))
	for name := range copied {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		n.Disk().Put(name, bytes.Clone(copied[name]))
	}
}
