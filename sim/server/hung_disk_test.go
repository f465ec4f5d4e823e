package server_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/disk"
)

// requestDir moves the first node's replica of a topic to dir. If the topic does not exist yet, the
// broker remembers dir and creates the replica there later.
func (s *replicaSet) requestDir(topic, dir string) {
	s.call(s.first, &kmsg.AlterReplicaLogDirsRequest{Version: 2,
		Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: dir,
			Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: topic, Partitions: []int32{0}}}}}})
}

// createIn creates a topic whose only replica is on the first node, and asks that node to put the
// replica in dir.
func (s *replicaSet) createIn(topic, dir string) {
	s.requestDir(topic, dir)
	s.create(s.second, topic, int32(s.first.ID))
}

func (s *replicaSet) deleteTopic(topic string) {
	s.call(s.second, &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 1000,
		TopicNames: []string{topic}})
}

// expectHosted checks that the first node leads exactly these topics besides orders, and has one
// directory for each.
func (s *replicaSet) expectHosted(topics ...string) {
	s.t.Helper()
	var found []string
	for _, d := range s.first.Disks() {
		for _, name := range d.Names("") {
			if strings.HasPrefix(name, "t-") && !strings.HasSuffix(name, "-delete") {
				found = append(found, strings.TrimSuffix(name, "-0"))
			}
		}
	}
	if slices.Sort(found); !slices.Equal(found, topics) {
		s.t.Errorf("the disks have %q, want %q", found, topics)
	}
	for _, topic := range topics {
		s.expectLeads(topic)
	}
}

func (s *replicaSet) expectLeads(topic string) {
	s.t.Helper()
	if r := s.first.Replica(topic, 0); r == nil || !r.Leads() || r.Log.Failed() != nil {
		s.t.Errorf("%s is not served", topic)
	}
}

// A disk hangs at various points while partitions are being created, moved or deleted. Later
// changes must still reach the other disks, and the interrupted change must complete when the disk
// recovers.
func TestHungDiskDoesNotBlockPartitionChanges(t *testing.T) {
	suite.LongOnly(t)
	for _, c := range []struct {
		name   string
		change func(s *replicaSet)
		left   []string
	}{
		{"create", func(s *replicaSet) { s.createIn("t-new", "/data") }, []string{"t-new", "t-old"}},
		{"create and delete", func(s *replicaSet) {
			s.createIn("t-new", "/data")
			s.deleteTopic("t-new")
		}, []string{"t-old"}},
		{"recreate", func(s *replicaSet) {
			s.deleteTopic("t-old")
			s.world.RunFor(time.Second)
			s.createIn("t-old", "/data")
		}, []string{"t-old"}},
		{"move", func(s *replicaSet) { s.requestDir("t-old", "/spare") }, []string{"t-old"}},
		{"move and delete", func(s *replicaSet) {
			s.requestDir("t-old", "/spare")
			s.deleteTopic("t-old")
		}, nil},
	} {
		// number of disk calls that succeed before the hang; -1 stalls the device instead
		for _, spared := range []int{-1, 0, 2, 4, 6, 9} {
			t.Run(fmt.Sprint(c.name, "/", spared), func(t *testing.T) {
				t.Parallel()
				s := newReplicaSet(t, config.FlushDurable, "2", 4)
				d := s.addDataDisk(s.first)
				s.steps(func() { s.createIn("t-old", "/data") })
				thaw := hangDisk(d, spared)
				c.change(s)
				s.world.RunWhile(s.world.Now().Plus(time.Minute),
					// wait until the broker's disk probes have used up the spared calls
					func() bool { return spared >= 0 && !d.Hung() })
				s.world.RunFor(stallNoticed)
				s.steps(func() { s.createIn("other", "/spare") })
				s.expectFenced(s.first, false)
				s.expectLeads("other")
				s.commit()
				s.expectReturn(s.first, thaw)
				s.expectHosted(c.left...)
			})
		}
	}
}

// The active controller's disk hangs during a metadata transaction of several batches, so the
// controller can neither complete nor abort the transaction. The topic being created must end up
// complete or absent.
func TestMetadataDiskHangsInsideATransaction(t *testing.T) {
	suite.LongOnly(t)
	for spared := range 9 {
		t.Run(fmt.Sprint(spared), func(t *testing.T) {
			t.Parallel()
			s := newReplicaSet(t, config.FlushDurable, "2", 1, 2, 3)
			s.boots = oneRecordPerBatch
			for _, n := range s.nodes {
				n.LogDirs = []sim.LogDir{{Path: "/metadata", Disk: n.Disk()}, n.AddDisk("/data")}
				s.steps(n.Kill, n.Start)
			}
			n := s.controller()
			thaw := hangDisk(n.Disk(), spared)
			s.spawn(func(on *task.Task, _ *env.World, of *client.Client) {
				of.Broker(on, n.ID).Call(on, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 1000,
					Topics: []kmsg.CreateTopicsRequestTopic{
						{Topic: "wide", NumPartitions: 5, ReplicationFactor: 3}}})
			})
			s.world.RunFor(stallNoticed)
			s.expectReturn(n, thaw)
			// The next controller may have aborted the change.
			if topic := s.controller().Shards()[0].Metadata().Topic("wide"); topic != nil &&
				topic.PartitionCount() != 5 {
				t.Errorf("the topic has %d of 5 partitions", topic.PartitionCount())
			}
		})
	}
}

// oneRecordPerBatch lowers two limits, so that each metadata record gets its own batch and each
// batch bypasses the journal, as a large one does.
func oneRecordPerBatch(w *env.World) {
	w.Lower = func(name string, lowest, usual int) int {
		if name == "metadata records per batch" || name == "bytes that bypass the journal" {
			return lowest
		}
		return usual
	}
}

// A stalled disk must serve requests as soon as it resumes. The broker must not wait for its next
// periodic disk check to notice the recovery.
func TestStalledDiskServesAsSoonAsItResumes(t *testing.T) {
	s := newReplicaSet(t, config.FlushDurable, "2", 4)
	d := s.addDataDisk(s.first)
	s.steps(func() { s.createIn("t-old", "/data") })
	produce := func() kafka.ErrorCode {
		b, _ := new(client.Builder).Build(client.Origin{Client: 2},
			client.Shape{Records: 1, ValueBytes: 100, Timestamp: s.driver.Wall()}, client.Anonymous())
		response := s.call(s.first, &kmsg.ProduceRequest{Version: 9, Acks: 1, TimeoutMillis: 1000,
			Topics: []kmsg.ProduceRequestTopic{{Topic: "t-old",
				Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b}}}}})
		return kafka.ErrorCode(response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
	}
	d.Stall()
	s.world.RunFor(stallNoticed)
	if code := produce(); code != kafka.ErrKafkaStorageError {
		t.Fatalf("Produce to the stalled disk returns %v", code)
	}
	d.Resume()
	s.world.RunFor(50 * time.Millisecond)
	if code := produce(); code != kafka.None {
		t.Errorf("Produce to the resumed disk fails with %v", code)
	}
}

func hangDisk(d *disk.Disk, spared int) (thaw func()) {
	if spared < 0 {
		d.Stall()
		return d.Resume
	}
	d.Hang(uint64(spared), uint64(spared))
	return d.Thaw
}

// A power loss discards a replica that was being created on a stalled disk, although the metadata
// already names its directory. The broker must create the replica again.
func TestPowerLossDuringADetachedCreation(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSet(t, config.FlushDurable, "2", 4)
	d := s.addDataDisk(s.first)
	d.Stall()
	s.createIn("t-new", "/data")
	s.world.RunFor(stallNoticed)
	s.steps(s.first.PowerLoss, d.Resume, s.first.Start)
	s.world.RunFor(twoRebalances)
	s.expectHosted("t-new")
}
