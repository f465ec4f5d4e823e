package server_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/broker"
	"odradek/dev/testkit/suite"
	"odradek/sim/disk"
)

const segmentZero = "/00000000000000000000.log"

// removal is what another program does to the disk of a running node.
type removal struct {
	name string
	do   func(d *disk.Disk)
	// undo is the operator's remedy, after which no record may be missing. It is nil if there is none.
	undo func(d *disk.Disk)
}

func removals() []removal {
	remove := func(name string) func(*disk.Disk) { return func(d *disk.Disk) { d.RemoveAll(name) } }
	justRestart := func(*disk.Disk) {}
	dropJournal := func(d *disk.Disk) {
		d.RemoveAll("journal")
		d.RemoveAll("odradek.journal-needed")
	}
	return []removal{
		{"unmounted", func(d *disk.Disk) { d.SetDetached(true) },
			func(d *disk.Disk) { d.SetDetached(false) }},
		{"everything removed", func(d *disk.Disk) {
			for _, name := range d.Names("") {
				d.RemoveAll(name)
			}
		}, nil},
		{"journal removed", remove("journal"), dropJournal},
		{"journal emptied", func(d *disk.Disk) {
			for _, name := range d.Names("journal") {
				d.Empty("journal/" + name)
			}
		}, dropJournal},
		{"partition removed", remove(ordersDir), justRestart},
		{"segment removed", remove(ordersDir + segmentZero), justRestart},
		{"segment emptied", func(d *disk.Disk) { d.Empty(ordersDir + segmentZero) }, nil},
	}
}

func newRemovalRig(t *testing.T, o rigOptions, replicas ...int32) *diskRig {
	r := newDiskRig(t, o)
	r.allowHalt(broker.ErrLogDirectory)
	r.create()
	if len(replicas) > 1 {
		r.assign(rigTimeout, replicas...)
	}
	r.expectOnline()
	r.produce()
	r.world.RunFor(3 * time.Second)
	return r
}

func TestNodeStopsWithoutItsFiles(t *testing.T) {
	metadata := removal{"metadata log removed",
		func(d *disk.Disk) { d.RemoveAll(metadataDir + segmentZero) }, func(*disk.Disk) {}}
	for _, c := range append(removals(), metadata) {
		for _, load := range []string{"idle", "written"} {
			t.Run(c.name+", "+load, func(t *testing.T) {
				r := newRemovalRig(t, rigOptions{})
				c.do(r.node.Disk())
				if load == "written" {
					r.produce()
				}
				if !r.within(3*time.Second, func() bool { return !r.node.Up() }) {
					t.Fatal("the node keeps running")
				}
				reason := r.node.LastWord()
				if !errors.Is(reason, broker.ErrLogDirectory) ||
					!strings.Contains(reason.Error(), "while the node was using it") {
					t.Fatalf("the node exits with: %v", reason)
				}
				if c.undo != nil {
					c.undo(r.node.Disk())
					r.start()
					r.expectOnline()
				}
			})
		}
	}
}

// The zeros that an emptied segment starts with must not stop the next process too.
func TestNodeRunsAgainAfterASegmentWasEmptied(t *testing.T) {
	r := newRemovalRig(t, rigOptions{})
	r.stop()
	r.start()
	r.expectOnline()
	r.node.Disk().Empty(ordersDir + segmentZero)
	r.produce()
	r.await("the node exits", func() bool { return !r.node.Up() })
	r.start()
	r.world.RunFor(time.Second)
	r.produce()
	if r.within(5*time.Second, func() bool { return !r.node.Up() }) {
		t.Fatal(r.node.LastWord())
	}
}

func TestDirectoryWithoutItsFilesLeavesTheISR(t *testing.T) {
	suite.LongOnly(t)
	for _, c := range removals() {
		t.Run(c.name, func(t *testing.T) {
			r := newRemovalRig(t, rigOptions{cluster: true, dataDirs: []string{"/a", "/b"}}, 1, 2)
			c.do(r.node.LogDirs[r.home()].Disk)
			hasLeft := func() bool { return !slices.Contains(r.partition().ISR, r.node.ID) }
			if !r.within(8*time.Second, hasLeft) || !r.node.Up() {
				t.Fatalf("up: %v, partition: %+v", r.node.Up(), r.partition())
			}
			if reason := r.node.NotReady(); !strings.Contains(reason, "has failed") {
				t.Errorf("the reason for not being ready is %q", reason)
			}
			r.expectOnline()
		})
	}
}

func TestHarmlessRemovalsDoNotStopTheNode(t *testing.T) {
	for name, remove := range map[string]func(r *diskRig){
		"one journal file of each shard": func(r *diskRig) {
			r.node.Disk().RemoveAll("journal/0-1")
			r.node.Disk().RemoveAll("journal/1-1")
		},
		"an empty active segment": func(r *diskRig) {
			r.create()
			r.expectOnline()
			r.node.Disk().RemoveAll(ordersDir + segmentZero)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRemovalRig(t, rigOptions{})
			remove(r)
			r.world.RunFor(3 * time.Second)
			r.produce()
			r.world.RunFor(3 * time.Second)
			if !r.node.Up() || len(r.acknowledged) == 0 {
				t.Fatalf("the node has stopped: %v", r.node.LastWord())
			}
			r.losePower()
			r.start()
			r.expectOnline()
		})
	}
}
