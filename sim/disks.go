package sim

import (
	"slices"

	"odradek/core/env"
	"odradek/core/env/diskguard"
	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/internal/schedule"
)

// LogDir is one of a node's disks as an entry of env.World.LogDirs.
type LogDir struct {
	Path string
	Disk *disk.Disk
}

// AddDisk adds an empty disk to the machine. Programs see it once it is in LogDirs.
func (n *Node) AddDisk(path string) LogDir {
	w := n.world
	d := disk.New(w.scheduler, w.plan, n.index, n.name, w.config.Disk,
		n.noise.ForkNumber("added disk", uint64(len(n.disks))))
	d.FileKind, d.Spare = n.disk.FileKind, n.disk.Spare
	d.Path = path
	n.disk.Descriptors().Share(d)
	n.disks = append(n.disks, d)
	return LogDir{Path: path, Disk: d}
}

// Disks returns the node's first disk, followed by those from AddDisk.
func (n *Node) Disks() []*disk.Disk { return n.disks }

func (n *Node) eachDisk(do func(*disk.Disk)) {
	for _, d := range n.disks {
		do(d)
	}
}

// drawDisk chooses the disk that a fault hits. It draws nothing if the node has only one.
func (n *Node) drawDisk(pick *chance.Stream) *disk.Disk {
	if len(n.disks) == 1 {
		return n.disk
	}
	return n.disks[pick.Below(uint64(len(n.disks)))]
}

// diskOf is like drawDisk, but derives the choice from the value of a fault decision.
func (n *Node) diskOf(value uint64) *disk.Disk {
	pick := chance.New(value, "disk")
	return n.drawDisk(&pick)
}

// mount returns a shard's view of a disk. If LogDirs includes a disk other than the first, the view
// is wrapped by diskguard, which detects hung calls.
func (n *Node) mount(d *disk.Disk, lane *schedule.Lane) env.Disk {
	m := d.Mount(lane)
	if !slices.ContainsFunc(n.LogDirs, func(dir LogDir) bool { return dir.Disk != n.disk }) {
		return m
	}
	return diskguard.New(m, lane.Loop, m)
}

// mountLogDirs returns a shard's view of LogDirs. A broken disk alternates between failing to open
// and failing on first use, from one process to the next.
func (n *Node) mountLogDirs(lane *schedule.Lane, metadata env.Disk) (dirs []env.LogDir) {
	for _, d := range n.LogDirs {
		dir := env.LogDir{Path: d.Path}
		switch {
		case d.Disk == n.disk:
			dir.Disk = metadata
		case d.Disk.Broken() && n.incarnations%2 == 0:
			dir.Err = env.ErrIO
		default:
			dir.Disk = n.mount(d.Disk, lane)
		}
		dirs = append(dirs, dir)
	}
	return dirs
}
