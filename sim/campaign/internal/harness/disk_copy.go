package harness

import "odradek/internal/simkit/cluster"

// CopyFiles returns the contents of all files by name.
func (n *Node) CopyFiles() map[string][]byte { return cluster.CopyFiles(n.Disk()) }

// RestoreFiles replaces the disk's contents with a copy.
func (n *Node) RestoreFiles(copied map[string][]byte) { cluster.RestoreFiles(n.Disk(), copied) }
