package server_test

import (
	"fmt"
	"path"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

// badFilesDisk fails the reads of some files until they are replaced.
type badFilesDisk struct {
	env.Disk
	bad map[string]bool
}

func (d *badFilesDisk) Open(name string) (env.File, error) {
	file, err := d.Disk.Open(name)
	if err != nil {
		return nil, err
	}
	return &badFile{file, name, d.bad}, nil
}

func (d *badFilesDisk) Rename(from, to string) error {
	delete(d.bad, to)
	return d.Disk.Rename(from, to)
}

type badFile struct {
	env.File
	name string
	bad  map[string]bool
}

func (f *badFile) ReadAt(t *task.Task, p []byte, at kafka.Position) (int, error) {
	if f.bad[f.name] {
		return 0, env.ErrIO
	}
	return f.File.ReadAt(t, p, at)
}

func (f *badFile) ReadNow(p []byte, at kafka.Position) (int, error) {
	if f.bad[f.name] {
		return 0, env.ErrCold
	}
	return f.File.ReadNow(p, at)
}

// newVoterAndObserver starts voter 1 and observer 2, and returns the set of unreadable files of one
// of them. No scrub finds those.
func newVoterAndObserver(t *testing.T, faulty kafka.BrokerID) (*members, map[string]bool) {
	m := newMembers(t)
	bad := map[string]bool{}
	for _, id := range nodeIDs(1, 2) {
		c := server.Config{Cluster: nodeIDs(1, 2), Joins: true}
		if id == faulty {
			c.Boots = func(w *env.World) { w.Disk = &badFilesDisk{w.Disk, bad} }
		}
		m.addNodes(c, id)
		noScrub := config.Entry{Name: config.ScrubBytesPerSecond, Value: "0"}
		suite.NoError(t, m.node[id].AddFlags(noScrub))
	}
	m.agree(1, 1, 2)
	m.shutDown(2, 1)
	m.start(1, 2) // the nodes now open their segments instead of creating them
	m.agree(1, 1, 2)
	return m, bad
}

func TestANodeThatCannotReadNewMetadataStops(t *testing.T) {
	m, bad := newVoterAndObserver(t, 2)
	m.allowHaltWith("log is unreadable")
	bad[metadataSegment] = true
	m.beginCreation("orders", 1)
	m.world.RunWhile(m.world.Now().Plus(time.Second), m.node[2].Up)
	if err := m.node[2].LastWord(); !strings.Contains(fmt.Sprint(err), "log is unreadable") {
		t.Fatalf("the observer's error is %v", err)
	}
	clear(bad)
	m.start(2)
	m.agree(1, 1, 2)
}

func TestALeaderReplacesMetadataThatItCannotSend(t *testing.T) {
	suite.LongOnly(t)
	m, bad := newVoterAndObserver(t, 1)
	for _, extension := range []string{".log", ".checkpoint"} {
		m.shutDown(2)
		m.wipe(2)
		m.agree(1, 1)
		clear(bad)
		for name := range m.files(1, metadataDir) {
			if path.Ext(name) == extension {
				bad[name] = true
			}
		}
		if len(bad) == 0 {
			t.Fatalf("the leader has no %s file", extension)
		}
		m.start(2)
		m.agree(1, 1, 2)
	}
}
