package crashimage_test

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/exempt"
	"odradek/sim/internal/crashimage"
)

// checkEveryStep plays a script with an image at each disk operation of node 1, or at a sample of
// them in the quick suite. The images must not change the run.
func checkEveryStep(t *testing.T, script func(*fixture), voters ...kafka.BrokerID) {
	goroutines := runtime.NumGoroutine()
	f := newFixture(t, suite.Size(crashimage.Dense, crashimage.Every), voters...)
	script(f)
	f.require(f.nodes[0].LastWord() == nil, "the node has halted: %v", f.nodes[0].LastWord())
	f.require(f.images.Images > 30, "there are only %d images", f.images.Images)
	got := f.expectPass()
	if leaked := runtime.NumGoroutine() - goroutines; leaked > 0 {
		t.Errorf("%d goroutines are left", leaked)
	}
	t.Logf("%d images", f.images.Images)

	plain := newFixture(t, crashimage.Every, voters...)
	plain.nodes[0].CrashImages = nil
	script(plain)
	want := plain.expectPass()
	if got.Hash != want.Hash {
		t.Error("the images have changed the run")
	}
	got.Sites = slices.DeleteFunc(got.Sites, func(s sim.Site) bool {
		_, isExemption := exempt.NameOf(s.Name)
		return isExemption
	})
	if !reflect.DeepEqual(got.Sites, want.Sites) || !reflect.DeepEqual(got.Places, want.Places) {
		t.Error("the images count for probes or crash points")
	}
}

// require ends the test if the run has failed or a condition is false.
func (f *fixture) require(holds bool, format string, args ...any) {
	f.t.Helper()
	if f.world.Failure() != nil || !holds {
		f.expectPass()
		f.t.Fatalf(format, args...)
	}
}

// A node formats three directories, moves a replica between them, restarts and deletes the topic.
//
//soak:exhaustive
func TestEveryStepWithSeveralDisks(t *testing.T) {
	checkEveryStep(t, func(f *fixture) {
		n := f.nodes[0]
		n.LogDirs = []sim.LogDir{n.AddDisk("/a"), n.AddDisk("/b")}
		suite.MustSucceed(n.AddFlags(config.Entry{Name: config.LogDirs, Value: "/a,/b"},
			config.Entry{Name: config.MetadataLogDir, Value: "/metadata"}))
		f.start()
		replica := []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: "orders", Partitions: []int32{0}}}
		for _, dir := range n.LogDirs {
			f.request(&kmsg.AlterReplicaLogDirsRequest{Version: 2,
				Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: dir.Path, Topics: replica}}})
			f.require(dir.Disk.Names("orders-0") != nil, "the replica is not in %s", dir.Path)
			f.produce()
		}
		f.commitOffset()
		f.deleteRecords()
		n.Stop()
		f.world.RunFor(20 * time.Second)
		f.deleteTopic()
	})
}

// Transactions end and logs are checkpointed on a disk that is full at times.
//
//soak:exhaustive
func TestEveryStepOnAFullDisk(t *testing.T) {
	checkEveryStep(t, func(f *fixture) {
		f.start()
		d := f.nodes[0].Disk()
		producer := kafka.ProducerID(0)
		for _, change := range []func(){d.KeepFull, d.Unsqueeze, func() { d.Squeeze(0) }} {
			change()
			for _, end := range []batch.ControlType{batch.Abort, batch.Commit} {
				producer++
				f.transact(producer, end)
			}
		}
	})
}

// transact writes a transaction straight to the log, with a checkpoint after each batch.
func (f *fixture) transact(producer kafka.ProducerID, end batch.ControlType) {
	now := f.driver.Wall()
	data := batch.NewBuilder().Transactional().Producer(producer, 0, 0)
	data.Append(now, nil, []byte("value"))
	marker := batch.BuildMarker(end, batch.TransactionMarker{}, producer, 0, now)
	for _, b := range []batch.Batch{data.Build(), marker} {
		appended := false
		f.nodes[0].Spawn(0, "transact", func(*task.Task, *env.World) {
			r := f.nodes[0].Replica("orders", 0)
			_, code, err := r.Append(b)
			appended = code == kafka.None && err == nil
			r.Log.RequestCheckpoint()
		})
		f.world.RunFor(time.Second)
		f.require(appended, "a batch of producer %d was rejected", producer)
	}
}

// A voter's replica is reassigned and returns, first while the node runs. The second time the node
// is down, and falls so far behind that it installs a metadata snapshot.
//
//soak:exhaustive
func TestEveryStepOfAClusterNode(t *testing.T) {
	checkEveryStep(t, func(f *fixture) {
		n := f.nodes[0]
		f.start()
		f.assignTo(2)
		f.assignTo(1, 2)
		n.KeepDown()
		n.Stop()
		f.world.RunFor(5 * time.Second)
		f.assignTo(2)
		for i := range 30 {
			value := fmt.Sprint(1_000_000 + i)
			f.requestOf(f.nodes[1], &kmsg.AlterConfigsRequest{
				Resources: []kmsg.AlterConfigsRequestResource{{ResourceName: "orders",
					ResourceType: kmsg.ConfigResourceTypeTopic,
					Configs: []kmsg.AlterConfigsRequestResourceConfig{
						{Name: config.RetentionMs, Value: &value}}}}})
		}
		n.ComeBack()
		f.world.RunFor(5 * time.Second)
		f.require(n.Quorum() != nil && n.Quorum().Log.Resets() > 0, "no snapshot was installed")
		f.assignTo(1, 2)
		r := n.Replica("orders", 0)
		f.require(r != nil && r.HighWatermark() == 1, "the replica has not returned")
	}, 1, 2, 3)
}

func (f *fixture) assignTo(replicas ...int32) {
	f.requestOf(f.nodes[1], &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 1000,
		Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "orders",
			Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}}}}})
	f.world.RunFor(2 * time.Second)
}
