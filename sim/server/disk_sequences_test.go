package server_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/disk"
)

// A case has several rounds of requests, a stop, changes to the disks and a startup. After each
// round, the partition must serve all acknowledged records or be offline. It must be online if no
// disk or directory is missing.

// TestDiskSequences enumerates the cases with few actions.
//
//soak:exhaustive
func TestDiskSequences(t *testing.T) {
	eachRigKind(t, func(t *testing.T, cluster bool) {
		rounds := suite.Size(1, 2)
		if cluster {
			rounds = 1
		}
		enumerate.Run(t, enumerate.Bounds{Deviations: suite.Size(1, 2)},
			func(c *enumerate.Case) { runDiskSequence(c, cluster, rounds, 1) })
	})
}

// TestRandomDiskSequences samples longer cases.
//
//soak:random
func TestRandomDiskSequences(t *testing.T) {
	suite.LongOnly(t)
	const rounds, actions = 4, 2
	eachRigKind(t, func(t *testing.T, cluster bool) {
		enumerate.Random(t, enumerate.Bounds{Deviations: 30, Depth: 2 + rounds*(2*actions+1)},
			func(c *enumerate.Case) { runDiskSequence(c, cluster, rounds, actions) })
	})
}

func eachRigKind(t *testing.T, run func(t *testing.T, cluster bool)) {
	t.Run("standalone", func(t *testing.T) { run(t, false) })
	t.Run("cluster", func(t *testing.T) { run(t, true) })
}

// diskSequence is the state of a case.
type diskSequence struct {
	*diskRig
	c *enumerate.Case
	// unmounted are the disks that are not in log.dirs.
	unmounted []sim.LogDir
	// putBack, if set, restores the partition directory that was removed.
	putBack func()
	// unflushed is set if a power loss may have left records only in a journal, and destroyed if a
	// partition directory was then removed.
	unflushed, destroyed bool
	// restoreSource, if set, returns the source of the last move to its state before that.
	restoreSource func()
	// restoreMetadata, if set, returns the metadata disk to its state before the first record.
	restoreMetadata func()
	// evidenceFault names the one way in which a case may lose or falsify what the node has recorded.
	// Two together can make a loss undetectable.
	evidenceFault string
}

type diskAction struct {
	name    string
	enabled bool
	do      func()
}

func runDiskSequence(c *enumerate.Case, cluster bool, rounds, actions int) {
	s := &diskSequence{c: c, diskRig: newDiskRig(c, rigOptions{cluster: cluster,
		dataDirs: []string{"/a", "/b"}, lowLimits: c.Choose("", "lower the limits") == 1})}
	s.create()
	if !cluster {
		s.restoreMetadata = s.backUpDisk(s.node)
	}
	if c.Choose("produce", "leave the partition empty") == 0 {
		s.produce()
	}
	for range rounds {
		for range actions {
			s.choose(s.requests())
		}
		s.choose([]diskAction{{"stop", true, s.stop}, {"kill", true, s.node.Kill},
			{"lose power", true, s.cutPower}})
		for range actions {
			s.choose(s.changes())
		}
		s.restart()
	}
	if !s.isComplete() {
		c.Log("bring everything back")
		s.node.Kill()
		s.bringBack()
		s.restart()
	}
	if cluster && s.isRecoverable() && !s.assign(rigTimeout, 1) {
		c.Fatalf("the node does not become the only replica: %+v", s.partition())
	}
	s.produce()
	s.read()
}

// choose performs one of the enabled actions. The first is the default.
func (s *diskSequence) choose(all []diskAction) {
	all = slices.DeleteFunc(all, func(a diskAction) bool { return !a.enabled })
	all[s.c.Pick(len(all), 1, func(i int) string { return all[i].name })].do()
}

// requests lists the actions on a running node.
func (s *diskSequence) requests() []diskAction {
	movable := s.home() >= 0 && len(s.node.LogDirs) > 1
	return []diskAction{
		{"", true, func() {}},
		{"produce", s.isOnline(), s.produce},
		{"wait", true, func() { s.world.RunFor(rigPause) }},
		{"recreate the topic", true, s.recreate},
		{"move", movable, s.moveAndRemember},
		{"move and produce", movable, func() {
			s.moveAndRemember()
			s.produce()
		}},
		{"assign to the node", s.peer != nil, func() { s.reassign(1) }},
		{"assign to the peer", s.peer != nil, func() { s.reassign(2) }},
		{"assign to both", s.peer != nil, func() { s.reassign(1, 2) }},
	}
}

// changes lists the actions while the node is down.
func (s *diskSequence) changes() []diskAction {
	all := []diskAction{
		{"", true, func() {}},
		{"crash during startup", true, s.crashDuringStartup},
		{"bring everything back", !s.isComplete(), s.bringBack},
		{"remove the partition directory", s.putBack == nil && len(s.copies()) == 1, s.removeDirectory},
		s.falsify("lose the catalogue", true, func() { s.node.Disk().RemoveAll(catalogFile) }),
		s.falsify("lose the log states", !s.destroyed, s.removeStates),
		s.falsify("restore the source of the move", s.restoreSource != nil, s.restoreSource),
		s.falsify("restore the metadata disk", s.restoreMetadata != nil, s.restoreMetadata),
		{"assign to the peer", s.peer != nil, func() { s.reassign(2) }},
		s.falsify("boot all nodes without their metadata disks", s.peer != nil, s.bootWithoutMetadata),
	}
	for i, d := range s.node.LogDirs {
		hasOther := slices.ContainsFunc(s.node.LogDirs,
			func(other sim.LogDir) bool { return other != d && !other.Disk.Broken() })
		all = append(all,
			diskAction{"remove " + d.Path, hasOther, func() { s.unmount(i) }},
			diskAction{"break " + d.Path, hasOther, func() { d.Disk.Break(false) }},
			diskAction{"replace " + d.Path, true, func() { s.replace(i) }})
	}
	return all
}

func (s *diskSequence) falsify(name string, enabled bool, do func()) diskAction {
	allowed := s.evidenceFault == "" || s.evidenceFault == name
	return diskAction{name, enabled && allowed, func() {
		s.evidenceFault = name
		do()
	}}
}

// restart starts the node and checks the partition.
func (s *diskSequence) restart() {
	s.start()
	if s.isComplete() && s.isRecoverable() {
		s.expectOnline()
		s.unflushed = false
	} else {
		s.read()
	}
	s.c.Logf("started; online: %v, directory: %d", s.isOnline(), s.home())
}

func (s *diskSequence) isComplete() bool {
	return len(s.unmounted) == 0 && s.putBack == nil &&
		!slices.ContainsFunc(s.node.Disks(), (*disk.Disk).Broken)
}

// isRecoverable reports whether the disks together suffice to bring the partition online. A node
// that must rebuild its catalogue cannot always tell that a partition without a directory is new.
func (s *diskSequence) isRecoverable() bool {
	isAmbiguous := s.evidenceFault != "" && len(s.acknowledged) == 0 && len(s.copies()) == 0
	return !s.destroyed && !isAmbiguous
}

func (s *diskSequence) cutPower() {
	s.losePower()
	s.unflushed = true
}

func (s *diskSequence) recreate() {
	s.create()
	s.putBack, s.restoreSource = nil, nil
	s.restoreMetadata = nil // it would bring back the old topic
	s.destroyed = false
}

func (s *diskSequence) reassign(replicas ...int32) {
	s.restoreSource = nil // the replica may be recreated there
	s.assign(time.Second, replicas...)
}

func (s *diskSequence) moveAndRemember() {
	restore := backUpFiles(s.node.LogDirs[s.home()].Disk)
	s.restoreSource = nil
	isSole := len(s.partition().Replicas) == 1
	if s.move() && isSole && len(s.acknowledged) > 0 {
		s.restoreSource = func() {
			restore()
			s.restoreSource = nil // its copy may be complete, and become the current one
		}
	}
}

// copies returns the disks that have the partition's directory.
func (s *diskSequence) copies() []*disk.Disk {
	return slices.DeleteFunc(slices.Clone(s.node.Disks()),
		func(d *disk.Disk) bool { return d.Names(ordersDir) == nil })
}

func (s *diskSequence) removeDirectory() {
	d := s.copies()[0]
	restore := backUpDir(d, ordersDir)
	d.RemoveAll(ordersDir)
	s.destroyed = s.destroyed || s.unflushed
	s.putBack = func() {
		if d.Names(ordersDir) == nil {
			restore()
		}
	}
}

func (s *diskSequence) removeStates() {
	for _, d := range s.node.LogDirs {
		d.Disk.RemoveAll(logStatesFile)
	}
}

func (s *diskSequence) unmount(i int) {
	s.unmounted = append(s.unmounted, s.node.LogDirs[i])
	s.node.LogDirs = slices.Delete(s.node.LogDirs, i, i+1)
}

func (s *diskSequence) replace(i int) {
	s.unmount(i)
	fresh := s.node.AddDisk(fmt.Sprint("/new", len(s.node.Disks())))
	fresh.Disk.Put("odradek.initialized", nil)
	s.node.LogDirs = append(s.node.LogDirs, fresh)
}

func (s *diskSequence) bringBack() {
	s.node.LogDirs = append(s.node.LogDirs, s.unmounted...)
	s.unmounted = nil
	for _, d := range s.node.Disks() {
		d.Repair()
	}
	if s.putBack != nil {
		s.putBack()
		s.putBack = nil
	}
}

// bootWithoutMetadata lets the voter found an empty cluster with the same ID, while the node has
// only its data disks. It then mounts the metadata disks again.
func (s *diskSequence) bootWithoutMetadata() {
	s.cluster.WaiveMetadataHistory()
	s.peer.Kill()
	mountPeer, mountNode := s.backUpDisk(s.peer), s.backUpDisk(s.node)
	s.emptyDisk(s.peer)
	s.emptyDisk(s.node)
	s.startNode(s.peer)
	s.node.Start()
	s.within(time.Second, func() bool { return !s.node.Up() })
	s.node.Kill()
	s.peer.Kill()
	mountPeer()
	mountNode()
	s.cluster.BeginHistory()
	s.startNode(s.peer)
}
