package broker

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/dirstate"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/replica/storage"
)

// diskNode is a standalone node with eight partitions, whose disks a test rearranges between runs.
type diskNode struct {
	*testNode
	disks  map[string]*disktest.Disk
	boots  uint64
	halted error
	// home holds, for each partition, the name of the disk on which it was created.
	home []string
	// objects is the object store of the next process, or nil.
	objects env.ObjectStore
	// before is the hook of the next process's disks, or nil.
	before func(disktest.Op) error
}

// newDiskNode starts a node with the metadata on disk m, and one record in each partition.
func newDiskNode(t *testing.T) *diskNode {
	n := &diskNode{testNode: &testNode{t: t}, disks: map[string]*disktest.Disk{}}
	n.boot("m", "a", "b")
	n.createTopic(8)
	n.runUntilIdle()
	for p := range kafka.Partition(8) {
		path, _ := n.shard.LogDirOf(kafka.TopicPartition{Topic: n.topic, Partition: p})
		n.home = append(n.home, path)
	}
	n.expect(map[string]int64{"a": 0, "b": 0})
	return n
}

// boot kills the previous process and starts a new one. The arguments name its disks; a name that
// is not in n.disks gets a new, empty disk.
func (n *diskNode) boot(metadata string, dirs ...string) {
	for _, name := range append(dirs, metadata) {
		n.disks[name] = cmp.Or(n.disks[name], disktest.New()).Kill()
		n.disks[name].Before = n.before
	}
	static, _, err := config.Load(config.Sources{Flags: []config.Entry{
		{Name: config.Listeners, Value: "PLAINTEXT://127.0.0.1:9092"}}})
	if err != nil {
		n.t.Fatal(err)
	}
	h := &testNode{t: n.t, loop: task.NewLoop(1), topic: n.topic}
	n.testNode, n.halted, n.boots = h, nil, n.boots+1
	h.wallOffset = 10_000 * kafka.Timestamp(n.boots)
	w := &env.World{Loop: h.loop, Clock: h, Random: &counterRandom{n: 100 * n.boots}, Network: h,
		Disk: n.disks[metadata], Shards: h, Trace: h, Objects: n.objects,
		OnWorker: func(_ *task.Task, work func()) { work() },
		Halt:     func(reason error) { n.halted = reason }}
	for _, name := range dirs {
		entry := env.LogDir{Path: name, Disk: n.disks[name]}
		if name == "unopened" {
			entry.Disk, entry.Err = nil, env.ErrIO
		}
		w.LogDirs = append(w.LogDirs, entry)
	}
	h.shard = Boot(w, Config{Static: static, Journal: journal.Options{FileBytes: 256 << 10}})
	h.runUntilIdle()
}

func (n *diskNode) stop() {
	n.shard.Stop(func(bool) {})
	n.runUntilIdle()
}

func (n *diskNode) advance(d time.Duration) {
	n.loop.Turn(n.loop.Now().Plus(d))
	n.runUntilIdle()
}

// expect produces to every partition. want maps a disk to the next offset of the partitions created
// on it. Partitions of other disks must be offline.
func (n *diskNode) expect(want map[string]int64) {
	n.t.Helper()
	if n.halted != nil {
		n.t.Fatal(n.halted)
	}
	for p, home := range n.home {
		b := batch.NewBuilder()
		b.Append(n.Wall(), nil, []byte("value"))
		r := n.response(&kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
			Topics: []kmsg.ProduceRequestTopic{{Topic: testTopic,
				Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: int32(p), Records: b.Build()}}}}})
		got := r.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		code := kafka.ErrorCode(got.ErrorCode)
		if offset, online := want[home]; online && (code != kafka.None || got.BaseOffset != offset) ||
			!online && code != kafka.ErrKafkaStorageError {
			n.t.Errorf("partition %d of disk %s: %v, offset %d; want %v", p, home, code, got.BaseOffset,
				want)
		}
	}
}

func (n *diskNode) write(disk, name string, data []byte) {
	_ = n.disks[disk].Remove(name) // the file may not exist
	file, err := n.disks[disk].Create(name)
	suite.NoError(n.t, err)
	suite.NoError(n.t, file.WriteAt(data, 0))
}

func (n *diskNode) remove(disk, name string) { suite.NoError(n.t, n.disks[disk].Remove(name)) }

func (n *diskNode) editProperties(disk, old, replacement string) {
	text, err := n.disks[disk].Bytes("meta.properties")
	suite.NoError(n.t, err)
	n.write(disk, "meta.properties", []byte(strings.Replace(string(text), old, replacement, 1)))
}

// copyToA copies the partitions that were not created on disk a from the given disk to disk a. It
// copies only files whose names end in suffix, and returns the partitions' directory names.
func (n *diskNode) copyToA(from *disktest.Disk, suffix string) (dirs []string) {
	for p, home := range n.home {
		if home == "a" {
			continue
		}
		dir := fmt.Sprint(testTopic, "-", p)
		entries, err := from.List(dir)
		suite.NoError(n.t, err, n.disks["a"].MakeDir(dir))
		for _, e := range entries {
			data, err := from.Bytes(dir + "/" + e.Name)
			if suite.NoError(n.t, err); strings.HasSuffix(e.Name, suffix) {
				n.write("a", dir+"/"+e.Name, data)
			}
		}
		dirs = append(dirs, dir)
	}
	return dirs
}

func (n *diskNode) moveToA() {
	for _, dir := range n.copyToA(n.disks["b"], "") {
		suite.NoError(n.t, n.disks["b"].Rename(dir, dir+".moved"))
	}
}

func (n *diskNode) listing(disks ...string) (text string) {
	for _, name := range disks {
		entries, err := n.disks[name].List("")
		suite.NoError(n.t, err)
		text += fmt.Sprintln(entries)
	}
	return text
}

func TestDisksAreAddedAndReordered(t *testing.T) {
	n := newDiskNode(t)
	if onA := strings.Count(strings.Join(n.home, ""), "a"); onA < 3 || onA > 5 {
		t.Errorf("placement on equal disks: %v", n.home)
	}
	n.boot("m", "c", "b", "a")
	n.expect(map[string]int64{"a": 1, "b": 1})
	n.stop()
	for _, name := range []string{"m", "a", "b", "c"} {
		if files := n.listing(name); strings.Contains(files, "journal") ||
			strings.Contains(files, ".kafka_cleanshutdown") == (name == "m") {
			t.Errorf("disk %s after a shutdown: %s", name, files)
		}
	}
	n.boot("m", "a", "b")
	n.expect(map[string]int64{"a": 2, "b": 2})
}

func TestReplicasOfAnAbsentDiskNeverReturnEmpty(t *testing.T) {
	suite.LongOnly(t)
	for _, dirs := range [][]string{{"a"}, {"a", "empty"}, {"a", "unopened"}} {
		for _, reported := range []bool{false, true} {
			t.Run(fmt.Sprint(dirs, reported), func(t *testing.T) {
				n := newDiskNode(t)
				if reported {
					n.advance(time.Second)
				}
				for run := range int64(2) {
					n.boot("m", dirs...)
					n.expect(map[string]int64{"a": 1 + run})
					n.stop()
				}
				n.boot("m", "a", "b")
				n.expect(map[string]int64{"a": 3, "b": 1})
			})
		}
	}
}

func TestAnIdleDiskFails(t *testing.T) {
	n := newDiskNode(t)
	broken := func(disktest.Op) error { return env.ErrIO }
	n.advance(2 * time.Second)
	n.disks["b"].Before = broken
	n.advance(5 * time.Second)
	for p, got := range n.metadataOfBoth() {
		if strings.Contains(fmt.Sprint(got), "leader -1") != (n.home[p] == "b") {
			t.Errorf("Metadata for a partition on disk %s: %v", n.home[p], got)
		}
	}
	n.expect(map[string]int64{"a": 1})
	n.disks["a"].Before = broken
	if n.advance(5 * time.Second); !errors.Is(n.halted, ErrLogDirectory) {
		t.Errorf("after the last disk has failed: %v", n.halted)
	}
	n.boot("m", "a", "b")
	n.expect(map[string]int64{"a": 2, "b": 1})
}

func TestPartitionsAreCopiedBetweenDisks(t *testing.T) {
	for name, test := range map[string]struct {
		change func(n *diskNode, older *disktest.Disk)
		next   int64
	}{
		"moved":         {func(n *diskNode, _ *disktest.Disk) { n.moveToA() }, 2},
		"outdated copy": {func(n *diskNode, older *disktest.Disk) { n.copyToA(older, "") }, 2},
		"outdated original": {func(n *diskNode, older *disktest.Disk) {
			n.moveToA()
			n.disks["b"] = older
		}, 2},
		"loss accepted": {func(n *diskNode, older *disktest.Disk) {
			n.copyToA(older, "partition.metadata")
			n.disks["b"] = disktest.New()
			n.write("b", dirstate.InitializedFile, nil)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			n := newDiskNode(t)
			n.stop()
			older := n.disks["b"]
			n.boot("m", "a", "b")
			n.expect(map[string]int64{"a": 1, "b": 1})
			n.stop()
			test.change(n, older)
			for run := range int64(2) {
				n.boot("m", "a", "b")
				n.expect(map[string]int64{"a": 2 + run, "b": test.next + run})
			}
		})
	}
}

// moveUnreported moves the partitions on disk a to disk b, and returns before the metadata records
// the move.
func (n *diskNode) moveUnreported() {
	topic := kmsg.AlterReplicaLogDirsRequestDirTopic{Topic: testTopic}
	for p, home := range n.home {
		if home == "a" {
			topic.Partitions = append(topic.Partitions, int32(p))
		}
	}
	n.advance(time.Second)
	n.response(&kmsg.AlterReplicaLogDirsRequest{Version: 2,
		Dirs: []kmsg.AlterReplicaLogDirsRequestDir{
			{Dir: "b", Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{topic}}}})
	if n.runUntilIdle(); strings.Contains(n.listing("a"), testTopic) {
		n.t.Fatalf("the partitions have not moved: %s", n.listing("a"))
	}
}

// After a move, the node restarts with the target disk but without the source disk, where the
// metadata still places the logs. Without a catalogue, as after release 0.4, the moved logs stay
// offline until the source disk returns or the operator accepts its loss.
func TestUnconfirmedLogsStayOfflineAndInPlace(t *testing.T) {
	for name, resolve := range map[string]func(n *diskNode){
		"the source returns": func(n *diskNode) { n.boot("m", "a", "b", "c") },
		"the loss is accepted": func(n *diskNode) {
			properties, err := n.disks["a"].Bytes("meta.properties")
			suite.NoError(n.t, err)
			_, rest, _ := strings.Cut(string(properties), "directory.id=")
			id, _, _ := strings.Cut(rest, "\n")
			for p := range n.home {
				n.write("b", fmt.Sprint(testTopic, "-", p, "/odradek.lost-", id), nil)
			}
			n.boot("m", "b", "c")
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newDiskNode(t)
			n.moveUnreported()
			n.remove("m", storage.CatalogFileName)
			n.boot("m", "c")
			for run := range int64(3) {
				n.boot("m", "b", "c")
				if n.expect(map[string]int64{"b": 1 + run}); run > 0 {
					n.stop()
				}
			}
			resolve(n)
			n.expect(map[string]int64{"a": 1, "b": 4})
		})
	}
}

func TestSourceOfAMoveReturnsBeforeItsTarget(t *testing.T) {
	n := newDiskNode(t)
	n.moveUnreported()
	n.boot("m", "c")
	n.boot("m", "a", "c")
	n.expect(nil)
	n.boot("m", "a", "b", "c")
	n.expect(map[string]int64{"a": 1, "b": 1})
}

func TestRestoredSourceOfAMoveStaysOffline(t *testing.T) {
	suite.LongOnly(t)
	const inventory = "odradek.log-dirs"
	for name, corrupt := range map[string]func(n *diskNode){
		"intact inventory":  func(*diskNode) {},
		"missing inventory": func(n *diskNode) { suite.NoError(n.t, n.disks["m"].Remove(inventory)) },
		"empty inventory":   func(n *diskNode) { n.write("m", inventory, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			n := newDiskNode(t)
			n.stop()
			backup := n.disks["a"]
			n.boot("m", "a", "b")
			n.moveUnreported()
			n.advance(time.Second)
			n.expect(map[string]int64{"a": 1, "b": 1})
			n.stop()
			n.disks["a"] = backup
			corrupt(n)
			n.boot("m", "a", "c")
			n.expect(nil)
			n.boot("m", "a", "b", "c")
			n.expect(map[string]int64{"a": 2, "b": 2})
		})
	}
}

func TestRestoredMetadataCatchesUpWithTheLogs(t *testing.T) {
	suite.LongOnly(t)
	for _, clean := range []bool{true, false} {
		n := newDiskNode(t)
		n.stop()
		backup := n.disks["m"]
		for run := range int64(3) {
			n.boot("m", "a", "b")
			if n.expect(map[string]int64{"a": 1 + run, "b": 1 + run}); clean {
				n.stop()
			}
		}
		n.disks["m"] = backup
		n.boot("m", "a", "b")
		n.expect(map[string]int64{"a": 4, "b": 4})
		now := n.shard.Metadata()
		if epoch := now.Partition(kafka.TopicPartition{Topic: n.topic}).LeaderEpoch; epoch != 4 ||
			now.NextProducerID() < 1<<32 {
			t.Errorf("clean: %v; leader epoch %d, next producer ID %d", clean, epoch, now.NextProducerID())
		}
	}
}

func TestEmptyDataDiskDoesNotStartASecondMetadataLog(t *testing.T) {
	n := newDiskNode(t)
	n.boot("m", "a", "b", "new")
	n.stop()
	if n.boot("new"); !strings.Contains(fmt.Sprint(n.halted), "set metadata.log.dir") {
		t.Errorf("halted by %v", n.halted)
	}
	n.boot("m", "a", "b", "new")
	n.expect(map[string]int64{"a": 1, "b": 1})
}

func TestWrongDisksAreRejectedUnchanged(t *testing.T) {
	suite.LongOnly(t)
	for want, change := range map[string]func(n *diskNode){
		"belongs to cluster": func(n *diskNode) { n.editProperties("b", "cluster.id=", "cluster.id=x") },
		"belongs to node.id": func(n *diskNode) { n.editProperties("b", "node.id=", "node.id=7") },
		"both have":          func(n *diskNode) { n.disks["b"] = n.disks["a"] },
		"metadata.log.dir=a": func(n *diskNode) {
			n.disks["m"], n.disks["a"] = n.disks["a"], n.disks["m"]
		},
		"mount the disk": func(n *diskNode) { n.disks["m"] = disktest.New() },
		"has partitions": func(n *diskNode) {
			suite.NoError(n.t, n.disks["b"].Remove("meta.properties"))
		},
		"move it back": (*diskNode).moveToA,
	} {
		t.Run(want, func(t *testing.T) {
			n := newDiskNode(t)
			change(n)
			n.disks["new"] = disktest.New()
			before := n.listing("m", "a", "b", "new")
			if n.boot("m", "new", "a", "b"); !strings.Contains(fmt.Sprint(n.halted), want) {
				t.Errorf("halted by %v", n.halted)
			}
			if after := n.listing("m", "a", "b", "new"); after != before {
				t.Errorf("before:\n%safter:\n%s", before, after)
			}
		})
	}
}
