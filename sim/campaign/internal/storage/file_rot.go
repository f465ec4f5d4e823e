package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// Apart from the segments, a node can rebuild every file of a partition without help from other
// replicas. So this scenario corrupts those files on any replica at any time, tolerates no
// additional client errors, and requires each file to be rebuilt. During the fault phase it flips
// bits and deletes files. After healing it corrupts files of all replicas at once, on running,
// crashed or stopped nodes. It corrupts the journals last.

const (
	transactionIndex = ".txnindex"
	leaderEpochs     = "leader-epoch-checkpoint"
	topicID          = "partition.metadata"
	// scrubbedWithin is long enough for two passes of the background scrub, which these runs speed up.
	scrubbedWithin = 4 * time.Second
)

// partitionFiles lists the suffix of each kind of file.
var partitionFiles = []string{transactionIndex, ".index", ".timeindex", ".snapshot", leaderEpochs,
	topicID}

// FileRot corrupts the files of partitions and journals, and checks that they are rebuilt.
type FileRot struct {
	run  *harness.Run
	draw chance.Stream
	// corrupted are the files that are not known to be rebuilt.
	corrupted []corruptFile
}

// NewFileRot returns the scenario for a run.
func NewFileRot(r *harness.Run) *FileRot {
	return &FileRot{run: r, draw: chance.New(r.Shape.Seed, "rotten files")}
}

// partitionFile is a file in the directory of a replica.
type partitionFile struct {
	node      *harness.Node
	id        kafka.TopicPartition
	dir, name string
	kind      string
}

func (f partitionFile) path() string { return f.dir + "/" + f.name }

func (f partitionFile) contents() ([]byte, bool) { return f.node.DiskOf(f.dir).Contents(f.path()) }

// segment returns the batches that the file is derived from, if it belongs to a segment.
func (f partitionFile) segment() []byte {
	batches, _ := f.node.DiskOf(f.dir).Contents(strings.TrimSuffix(f.path(), f.kind) + ".log")
	return batches
}

// corruptFile is a corrupted file that the node must rebuild.
type corruptFile struct {
	partitionFile
	how string
	// corrupt is the file's corrupt content, or nil if the file was deleted. batches is the content of
	// the file's segment at that time.
	corrupt, batches []byte
}

// remains reports whether the file is still corrupt, and its segment still holds the batches that
// it held when the file was corrupted.
func (f *corruptFile) remains() bool {
	l := logOf(f.node, f.id)
	if l == nil || isDeleted(f.partitionFile, l) || !bytes.HasPrefix(f.segment(), f.batches) {
		return false
	}
	if strings.HasSuffix(f.kind, "index") && f.kind != transactionIndex &&
		f.hasCorruptBatchBelow(l.LocalStartOffset()) {
		return false // deleted batches are not repaired, so this index is never rebuilt
	}
	now, exists := f.contents()
	if f.corrupt == nil {
		if f.kind == leaderEpochs && l.LogEndOffset() == l.LocalStartOffset() {
			return false // an empty log has no epochs, and a recreated one starts without the file
		}
		// .txnindex and .snapshot files need not be recreated
		return !exists && f.kind != transactionIndex && f.kind != ".snapshot"
	}
	return len(f.corrupt) > 0 && bytes.Equal(now, f.corrupt)
}

// hasCorruptBatchBelow reports whether the segment of an index has a corrupt batch that may precede
// an offset. Such a batch's own header cannot be trusted.
func (f *corruptFile) hasCorruptBatchBelow(offset kafka.Offset) bool {
	base, _ := strconv.ParseInt(strings.TrimSuffix(f.name, f.kind), 10, 64)
	for next, segment := kafka.Offset(base), f.segment(); next < offset && len(segment) > 0; {
		b, rest, err := batch.Next(segment)
		if err != nil || b.Check() != nil {
			return true
		}
		next, segment = b.NextOffset(), rest
	}
	return false
}

// isDeleted reports whether a file belongs to a segment below the local start offset.
func isDeleted(f partitionFile, l *log.Log) bool {
	own, err := strconv.ParseInt(strings.TrimSuffix(f.name, f.kind), 10, 64)
	return err == nil && slices.ContainsFunc(f.node.DiskOf(f.dir).Names(f.dir),
		func(name string) bool {
			base, err := strconv.ParseInt(strings.TrimSuffix(name, ".log"), 10, 64)
			return err == nil && base > own && kafka.Offset(base) <= l.LocalStartOffset()
		})
}

// filesOf lists the files of one kind in a node's replicas. It omits new and empty logs,
// whose directories may be incomplete.
func filesOf(n *harness.Node, kind string) (all []partitionFile) {
	if len(n.Shards()) == 0 {
		return nil
	}
	for topic := range n.Shards()[0].Metadata().Topics() {
		for i := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			l := logOf(n, id)
			if l == nil || l.SyncedEndOffset() <= l.LocalStartOffset() || len(n.Copies(l.Dir())) > 1 {
				continue
			}
			for _, name := range n.DiskOf(l.Dir()).Names(l.Dir()) {
				if strings.HasSuffix(name, kind) {
					all = append(all, partitionFile{n, id, l.Dir(), name, kind})
				}
			}
		}
	}
	return all
}

// Start corrupts files until the faults end.
func (s *FileRot) Start() {
	r := s.run
	if !r.Shape.RotsFiles() || r.Healed {
		return
	}
	n := oneOf(&s.draw, r.Cluster.Brokers)
	if all := filesOf(n, oneOf(&s.draw, partitionFiles)); len(all) > 0 {
		r.WithFaults(func() { s.corrupt(oneOf(&s.draw, all), false) }, fault.DiskBitRot)
	}
	r.World.RunAt(r.World.Now().Plus(20*time.Millisecond+s.draw.Tail(50*time.Millisecond)), s.Start)
}

// corrupt flips a bit of a file or deletes it. Only a stopped node's file may also be truncated.
func (s *FileRot) corrupt(f partitionFile, stopped bool) {
	disk := f.node.DiskOf(f.dir)
	content, _ := f.contents()
	if len(content) == 0 || slices.ContainsFunc(s.corrupted, func(other corruptFile) bool {
		return other.partitionFile == f && bytes.Equal(other.corrupt, content)
	}) {
		return
	}
	length := len(content)
	if f.kind == leaderEpochs { // a flip in the last entry may be ignored, so avoid that entry
		length = bytes.LastIndexByte(content[:length-1], '\n') + 1
	}
	one, at := corruptFile{partitionFile: f, batches: f.segment()},
		s.draw.Below(uint64(max(length, 1)))
	how := s.draw.Below(8)
	if f.kind == topicID && s.run.Shape.Takeover != 0 {
		how = 7 // only flip a bit: a directory from Kafka may store its topic ID nowhere else
	}
	switch {
	case how == 0:
		one.how = "deleted"
		disk.RemoveAll(f.path())
	case how == 1 && stopped:
		one.how, one.corrupt = "emptied", []byte{}
		disk.Put(f.path(), one.corrupt)
	case how == 2 && stopped: // the new length is odd, which is invalid for any index
		one.how, one.corrupt = "truncated", content[:len(content)/4*2+1]
		disk.Put(f.path(), one.corrupt)
	default:
		mask := byte(1) << s.draw.Below(8)
		if !disk.Corrupt(f.path(), int64(at), mask) {
			return
		}
		content[at] ^= mask
		one.how, one.corrupt = fmt.Sprint("flipped in byte ", at), content
	}
	s.corrupted = append(s.corrupted, one)
}

// CorruptReplicas corrupts files on all brokers at once, calls scan to read everything, and expects
// the files to be rebuilt. It then does the same with the journals.
func (s *FileRot) CorruptReplicas(scan func()) {
	r := s.run
	chosen := map[*harness.Node][]partitionFile{}
	for _, n := range r.Cluster.Brokers {
		for _, kind := range partitionFiles {
			all := filesOf(n, kind)
			for i := 0; i < 4 && len(all) > 0; i++ {
				chosen[n] = append(chosen[n], oneOf(&s.draw, all))
			}
		}
	}
	corruptAll := func(n *harness.Node, stopped bool) {
		for _, f := range chosen[n] {
			s.corrupt(f, stopped)
		}
	}
	if s.draw.OneIn(3) {
		for _, n := range r.Cluster.Brokers {
			corruptAll(n, false)
		}
	} else {
		r.RestartAll(oneOf(&s.draw, []shape.Shutdown{shape.Kill, shape.CleanShutdown}),
			func(n *harness.Node) {
				n.AwaitDown()
				corruptAll(n, true)
			})
		r.AwaitReplicas()
	}
	scan()
	s.AwaitRebuilds()
	if s.draw.OneIn(2) && r.World.Failure() == nil {
		s.corruptJournals()
		scan()
	}
}

// AwaitRebuilds expects every corrupt file to be rebuilt or deleted.
func (s *FileRot) AwaitRebuilds() {
	r := s.run
	for until := r.World.Now().Plus(harness.ConvergenceTimeout); r.World.Failure() == nil; {
		s.corrupted = slices.DeleteFunc(s.corrupted, func(f corruptFile) bool { return !f.remains() })
		if len(s.corrupted) == 0 {
			return
		}
		if f := s.corrupted[0]; r.World.Now() >= until {
			r.Violation("IL-FileRebuilt", "A corrupt file of a partition is rebuilt.", f.node.Name(),
				"%s is still %s", f.path(), f.how)
			return
		}
		r.World.RunFor(200 * time.Millisecond)
	}
}

// corruptJournals corrupts a journal file of each node, waits for the background scrub to run, and
// kills the nodes. The nodes must then restart without losing any record.
func (s *FileRot) corruptJournals() {
	r := s.run
	r.World.RunFor(scrubbedWithin) // wait until the journal's base file has a copy
	for _, n := range r.Cluster.All {
		disk := n.Disk()
		if len(n.LogDirs) > 0 {
			disk = oneOf(&s.draw, n.LogDirs).Disk
		}
		names := disk.Names("journal")
		if len(names) == 0 {
			continue
		}
		name := "journal/" + oneOf(&s.draw, names)
		at := int64(s.draw.Below(3)*env.BlockSize + s.draw.Below(128)) // near a frame header
		if s.draw.OneIn(4) {
			disk.RemoveAll(name)
		} else {
			disk.Corrupt(name, at, 1<<s.draw.Below(8))
		}
	}
	r.World.RunFor(scrubbedWithin)
	r.RestartAll(shape.Kill, nil)
	r.AwaitReplicas()
}
