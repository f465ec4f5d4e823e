package server_test

import (
	"path"
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// A shutdown closes the metadata log. That fails a read in progress, but is no fault of the disk.
// The node's first reads of new records verify them, and the third loads them.
func TestANodeShutsDownDuringAReadOfMetadata(t *testing.T) {
	suite.LongOnly(t)
	for _, held := range []int{1, 2, 3} {
		s := startReplicaSet(t, nil, nodeIDs(4, 5, 6))
		n, reads := s.all[3], new(heldRead)
		s.boots = func(w *env.World) { w.Disk = holdingDisk{w.Disk, reads} }
		s.steps(n.Stop, n.Start)
		reads.countdown = held
		s.deleteTopic("orders")
		s.await("the read", func() bool { return reads.countdown <= 0 })
		s.steps(n.Stop)
		if n.Up() {
			t.Errorf("read %d: the node has not stopped", held)
		}
	}
}

// heldRead delays one read of the metadata log until its file is closed.
type heldRead struct {
	// countdown is the number of that read, counted from 1.
	countdown int
	closed    task.Signal
}

type holdingDisk struct {
	env.Disk
	read *heldRead
}

func (d holdingDisk) Open(name string) (env.File, error) {
	file, err := d.Disk.Open(name)
	if err != nil || path.Dir(name) != kafka.MetadataTopic+"-0" || path.Ext(name) != ".log" {
		return file, err
	}
	return holdingFile{file, d.read}, nil
}

type holdingFile struct {
	env.File
	read *heldRead
}

func (f holdingFile) ReadAt(t *task.Task, p []byte, at kafka.Position) (int, error) {
	f.read.countdown--
	if f.read.countdown == 0 {
		_ = f.read.closed.Wait(t, kafka.Never, "the file to be closed") // cannot time out
	}
	return f.File.ReadAt(t, p, at)
}

func (f holdingFile) Close() error {
	f.read.closed.Broadcast()
	return f.File.Close()
}
