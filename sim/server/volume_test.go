package server_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/server"
)

// volumeScript is a standalone node with the default journal, and a topic with one partition.
type volumeScript struct {
	*rig
	node    *server.Node
	topic   string
	records int64
}

func newVolumeScript(t *testing.T, shards int, bytes int64, boots func(*env.World)) *volumeScript {
	s := &volumeScript{rig: newRig(t, sim.Config{Seed: 1})}
	s.node = s.addNode(server.Config{ID: 1, Shards: shards, Boots: boots})
	s.node.Disk().Resize(bytes)
	s.awaitStartup()
	s.create("t")
	return s
}

func (s *volumeScript) create(topic string) {
	s.topic = topic
	s.records = 0
	s.rig.create(s.node, topic, 1)
	s.world.RunFor(time.Second)
}

func (s *volumeScript) awaitStartup() {
	s.t.Helper()
	s.world.RunFor(5 * time.Second)
	if !s.node.Serves() {
		s.t.Fatalf("the node does not start: %v", s.node.LastWord())
	}
}

// produce appends a record, and checks that it follows all earlier ones.
func (s *volumeScript) produce(bytes int) {
	s.t.Helper()
	b := batch.NewBuilder()
	b.Append(s.node.Wall(), nil, make([]byte, bytes))
	response := s.call(s.node, &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: s.topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}})
	result := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
	if result.ErrorCode != 0 || result.BaseOffset != s.records {
		s.t.Fatalf("record %d: offset %d, error %d", s.records, result.BaseOffset, result.ErrorCode)
	}
	s.records++
}

// expectUsage checks that the disk holds at most the given bytes.
func (s *volumeScript) expectUsage(bytesMax int64) {
	s.t.Helper()
	if free, total := s.node.Disk().Space(); total-free > bytesMax {
		s.t.Errorf("%d MiB are used, want at most %d", (total-free)>>20, bytesMax>>20)
	}
}

func TestJournalFitsASmallVolume(t *testing.T) {
	suite.LongOnly(t)
	const volumeBytes, recordBytes = 256 << 20, 200 << 10
	s := newVolumeScript(t, 1, volumeBytes, nil)
	s.produce(1_000_000)
	for range 160 { // enough to recycle every file
		s.produce(recordBytes)
	}
	s.expectUsage(volumeBytes/8 + s.records*recordBytes*5/4)
}

func TestManyShardsStartOnASmallVolume(t *testing.T) {
	const volumeBytes = 1 << 30
	s := newVolumeScript(t, 8, volumeBytes, nil)
	s.produce(1_000_000)
	s.expectUsage(volumeBytes / 7)
}

func TestJournalOfAnotherSizeIsReplayed(t *testing.T) {
	s := newVolumeScript(t, 1, 4<<30, nil)
	for _, volumeBytes := range []int64{256 << 20, 4 << 30} {
		s.produce(100)
		s.node.KeepDown()
		s.node.Kill()
		s.node.Disk().LoseUnsynced()
		s.node.Disk().Resize(volumeBytes)
		s.node.Start()
		s.awaitStartup()
		s.produce(100)
		s.expectUsage(volumeBytes / 8)
	}
}

func TestPartitionOpensSoonAfterALackOfDescriptors(t *testing.T) {
	s := newVolumeScript(t, 1, 256<<20, nil)
	descriptors := s.node.Disk().Descriptors()
	descriptors.Limit(descriptors.Open())
	s.create("late")
	if s.node.Replica("late", 0) != nil {
		t.Fatal("the partition has opened without a descriptor")
	}
	descriptors.Unlimit()
	s.world.RunFor(2 * time.Second)
	s.produce(100)
}

// sizelessDisk is on a file system that reports no plausible size.
type sizelessDisk struct{ env.Disk }

func (sizelessDisk) Space() (free, total int64) { return 0, 0 }

func TestUnknownOrHugeVolumeIsNotFull(t *testing.T) {
	const huge = 1 << 62
	for want, boots := range map[int64]func(*env.World){
		-1:   func(w *env.World) { w.Disk = sizelessDisk{w.Disk} },
		huge: nil,
	} {
		s := newVolumeScript(t, 1, huge, boots)
		s.produce(100)
		response := s.call(s.node, &kmsg.DescribeLogDirsRequest{Version: 4})
		dir := response.(*kmsg.DescribeLogDirsResponse).Dirs[0]
		if dir.TotalBytes != want || dir.UsableBytes == 0 {
			t.Errorf("%d of %d bytes are usable, want a total of %d", dir.UsableBytes, dir.TotalBytes, want)
		}
	}
}

func TestRemoteCacheWorksOnAVolumeOfUnknownSize(t *testing.T) {
	suite.LongOnly(t)
	a := newArchive(t, archiveShape{scale: 16, partitions: 8, partitionBytes: 12 << 20})
	a.sizeless = true
	a.restart()
	result := a.replay(archiveReplay{})
	a.replay(archiveReplay{})
	a.expectDownloads("two replays", result.bytes*6/5)
}
