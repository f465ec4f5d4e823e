package crashimage

import (
	"strings"

	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/fault"
)

// crash is what happens to an image.
type crash struct {
	seed uint64
	// power is set for a power loss. Otherwise the process is killed.
	power bool
	// effects are the faults of a power loss. Without any, all writes in flight complete. losesAll
	// overrides them.
	effects  fault.Set
	losesAll bool
	// The power fails during the recovery, at its durable operation number interruptAt or at the sync
	// aim, if either is set. If startup completes first, it fails then. interrupted describes when.
	interruptAt uint64
	aim         syncOf
	interrupted string
	// lacksLog is set if a log is to be missing too, and missing then names it; see missing.go.
	lacksLog bool
	missing  string
	shards   int
}

// syncOf identifies the syncs of a file or directory on the copy of a disk.
type syncOf struct {
	disk *disk.Disk
	name string
}

const (
	reshardOneIn  = 8
	shardsMax     = 3
	lacksLogOneIn = 8
	aimedOneIn    = 4
	// firstRecoverySteps estimates node.recoverySteps before the first image.
	firstRecoverySteps = 16
)

func drawCrash(draw *chance.Stream, n *node) crash {
	c := crash{seed: draw.Uint64(), losesAll: draw.OneIn(3), shards: len(n.shards)}
	for _, k := range [...]fault.Kind{fault.DiskLostPages, fault.DiskTornPages, fault.DiskLostEntries,
		fault.DiskTornThrough} {
		if !draw.OneIn(3) {
			c.effects = c.effects.With(k)
		}
	}
	// Of eight images, six are power losses and two are kills. One of each is interrupted.
	kind := draw.Below(8)
	c.power = kind < 6
	if kind == 0 || kind == 6 {
		c.interruptAt = 1 + draw.Below(1+max(n.recoverySteps, firstRecoverySteps))
	}
	switch {
	case n.checker.Disabled.Has(fault.NodeReshard):
	case draw.OneIn(reshardOneIn):
		c.shards = 1 + int(draw.Below(shardsMax))
	case draw.OneIn(2):
		c.shards = 1 // the cheapest
	}
	c.lacksLog = draw.OneIn(lacksLogOneIn)
	return c
}

// aimedAt returns a kill after an unsynced change, and a power loss just before the next process
// has synced it. That is the worst case for a recovery that trusts what it finds in the page cache.
// ok is false if the step is no such change.
func (c crash) aimedAt(d *disk.Disk, step disk.Step) (_ crash, ok bool) {
	name := step.Name
	switch step.Verb {
	case disk.Write, disk.Truncate:
	case disk.Create, disk.MakeDir, disk.Rename, disk.Remove:
		name = name[:max(0, strings.LastIndexByte(name, '/'))]
	default:
		return c, false
	}
	return crash{seed: c.seed, losesAll: true, shards: c.shards, aim: syncOf{d, name}}, true
}

// without returns the closest crash that needs none of the disabled faults.
func (c crash) without(disabled fault.Set) crash {
	if disabled.Has(fault.NodeKill) {
		c.power = true
	}
	if disabled.Has(fault.NodePowerLoss) {
		c.power = false
		c.interruptAt = 0
		c.aim = syncOf{}
	}
	if disabled.Has(fault.DiskLostPages) || disabled.Has(fault.DiskLostEntries) {
		c.losesAll = false
	}
	if disabled.Has(fault.DiskBitRot) {
		c.lacksLog = false
	}
	c.effects &^= disabled
	return c
}

func (c crash) interrupts() bool { return c.interruptAt > 0 || c.aim.disk != nil }

func (c crash) losesCache() bool { return c.power || c.interrupts() }

func (c crash) describe(moment string) string {
	text := "kill " + moment
	if c.power {
		text = "power loss " + moment
	}
	if c.missing != "" {
		text += ", without " + c.missing
	}
	if c.interrupted != "" {
		text += ", then a restart and a power loss " + c.interrupted
	}
	return text
}
