package crashimage_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/fault"
	"odradek/sim/internal/crashimage"
	"odradek/sim/server"
	"odradek/sim/story"
)

// fixture is a node or a cluster, and a client of node 1. That node's first disk can be made to
// skip its syncs, which has the effect of a broker that acknowledges too early.
type fixture struct {
	t      *testing.T
	world  *sim.World
	images *crashimage.Checker
	nodes  []*server.Node
	driver *sim.Node
	// unsynced matches the files and directories whose syncs are skipped, or is nil.
	unsynced *regexp.Regexp
}

func newFixture(t *testing.T, density crashimage.Density, voters ...kafka.BrokerID) *fixture {
	f := &fixture{t: t, world: sim.New(sim.Config{Seed: 1, Record: true})}
	f.images = crashimage.New(f.world, 1, density)
	for i := range max(1, len(voters)) {
		n := suite.Must(server.Add(f.world, server.Config{ID: kafka.BrokerID(i + 1), Cluster: voters,
			Shards: 1, Journal: journal.Options{FileBytes: 64 << 10},
			Settings: config.Sources{Flags: []config.Entry{
				{Name: "offsets.topic.num.partitions", Value: "1"},
				{Name: config.MetadataSnapshotBytes, Value: "2000"}}},
			Boots: func(w *env.World) {
				if i == 0 && w.LogDirs == nil {
					w.Disk = lazyDisk{w.Disk, f}
				}
			}}))
		f.nodes = append(f.nodes, n)
	}
	f.nodes[0].CrashImages = f.images
	f.driver = f.world.AddClient("client", func(*env.World) {})
	return f
}

type lazyDisk struct {
	env.Disk
	*fixture
}

func (f *fixture) skips(name string) bool {
	return f.unsynced != nil && f.unsynced.MatchString(name)
}

func (d lazyDisk) Create(name string) (env.File, error) { return d.wrap(d.Disk.Create(name)) }
func (d lazyDisk) Open(name string) (env.File, error)   { return d.wrap(d.Disk.Open(name)) }

func (d lazyDisk) wrap(file env.File, err error) (env.File, error) {
	if err != nil || strings.HasSuffix(file.Name(), ".log") { // the network sends segments directly
		return file, err
	}
	return lazyFile{file, d.fixture}, nil
}

func (d lazyDisk) SyncDir(t *task.Task, name string) error {
	if d.skips(name) {
		return nil
	}
	return d.Disk.SyncDir(t, name)
}

type lazyFile struct {
	env.File
	*fixture
}

func (f lazyFile) Sync(t *task.Task) error {
	if f.skips(f.Name()) {
		return nil
	}
	return f.File.Sync(t)
}

func (f lazyFile) WriteThrough(t *task.Task, p []byte, position kafka.Position) error {
	if f.skips(f.Name()) {
		t.Yield()
		return nil
	}
	return f.File.WriteThrough(t, p, position)
}

func (f *fixture) request(q kmsg.Request) { f.requestOf(f.nodes[0], q) }

func (f *fixture) requestOf(n *server.Node, q kmsg.Request) {
	f.driver.Spawn(0, "request", func(t *task.Task, w *env.World) {
		options := client.Options{World: w, ClientID: "test", Stamp: func() int64 { return 1 },
			Complain: func(sentence string) { f.t.Error(sentence) }}
		conn := suite.Must(client.Dial(t, options, n.Address(), kafka.Never))
		defer conn.Close()
		conn.Call(t, q)
	})
	f.world.RunFor(200 * time.Millisecond)
}

// start waits for the nodes, and writes a record to a new topic on node 1.
func (f *fixture) start() {
	f.world.RunFor(3 * time.Second)
	f.request(&kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 1000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "orders", NumPartitions: -1,
			ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1}}}}}})
	f.request(&kmsg.FindCoordinatorRequest{Version: 2, CoordinatorKey: "group"})
	f.produce()
}

func (f *fixture) produce() {
	b := batch.NewBuilder()
	b.Append(f.driver.Wall(), nil, []byte("value"))
	f.request(&kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: "orders",
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}})
}

func (f *fixture) commitOffset() {
	f.request(&kmsg.OffsetCommitRequest{Version: 7, Group: "group", Generation: -1,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "orders",
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1}}}}})
}

func (f *fixture) deleteRecords() {
	f.request(&kmsg.DeleteRecordsRequest{Version: 1, TimeoutMillis: 1000,
		Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: "orders",
			Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}})
}

func (f *fixture) deleteTopic() {
	f.request(&kmsg.DeleteTopicsRequest{Version: 4, TimeoutMillis: 1000,
		TopicNames: []string{"orders"}})
}

func (f *fixture) truncate() {
	f.asBroker(func(t *task.Task, _ *env.World) {
		suite.MustSucceed(f.nodes[0].Replica("orders", 0).Log.StartAt(t, 0))
	})
}

func (f *fixture) removeLog() {
	f.asBroker(func(t *task.Task, _ *env.World) {
		suite.MustSucceed(f.nodes[0].Replica("orders", 0).Log.Remove(t))
	})
}

// expectViolation ends the run, and requires a failure that matches a pattern.
func (f *fixture) expectViolation(pattern string) *sim.Report {
	f.t.Helper()
	f.images.TakeNow(f.nodes[0].Node, 50)
	report := f.world.Close()
	failure := report.Failure
	if failure == nil || failure.Rule != crashimage.Rule ||
		!regexp.MustCompile(pattern).MatchString(failure.Came) {
		f.t.Fatalf("want %q, got %v", pattern, report)
	}
	return report
}

func (f *fixture) expectPass() *sim.Report {
	f.t.Helper()
	report := f.world.Close()
	if report.Failure != nil {
		f.t.Fatal(report)
	}
	return report
}

func TestAnAcknowledgementThatIsNotDurableFails(t *testing.T) {
	for _, test := range []struct {
		name   string
		action func(*fixture)
		want   string
	}{
		{"record", (*fixture).produce, "orders-0: the acknowledged offsets 1 to 1 are lost"},
		{"offset", (*fixture).commitOffset, "__consumer_offsets-0: the acknowledged offsets"},
		{"deleted records", (*fixture).deleteRecords, "orders-0: the deleted offsets 0 to 0 reappear"},
		{"deleted topic", (*fixture).deleteTopic, "__cluster_metadata-0: the acknowledged offsets"},
		{"truncation", (*fixture).truncate, "orders-0: the truncated offsets 0 to 0 reappear"},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := newFixture(t, crashimage.Sparse)
			f.start()
			f.unsynced = regexp.MustCompile("^journal/")
			test.action(f)
			f.expectViolation(test.want)
		})
	}
}

func TestAFileThatIsNotDurableFails(t *testing.T) {
	for unsynced, want := range map[string]string{
		"meta.properties": "the node halts: .*meta.properties",
		"quorum-state":    "has lost its metadata log or its vote.*Vote:true",
		`\.checkpoint`:    "has lost its metadata log or its vote.*Vote:false",
	} {
		t.Run(unsynced, func(t *testing.T) {
			f := newFixture(t, crashimage.Sparse, 1, 2, 3)
			f.unsynced = regexp.MustCompile(unsynced)
			f.start()
			f.expectViolation(want)
		})
	}
}

// withoutImages runs a script during which no image is taken.
func (f *fixture) withoutImages(script func()) {
	f.images.Skips = func(*sim.Node) bool { return true }
	script()
	f.images.Skips = nil
}

// asBroker runs fn in the broker's process, so that its changes do not count as tampering.
func (f *fixture) asBroker(fn func(*task.Task, *env.World)) {
	f.nodes[0].Spawn(0, "test", fn)
	f.world.RunFor(200 * time.Millisecond)
}

func TestASnapshotOfOtherMetadataFails(t *testing.T) {
	f := newFixture(t, crashimage.Sparse, 1, 2, 3)
	f.withoutImages(func() {
		f.start()
		f.deleteTopic()
	})
	f.images.ExpectNewestMetadata(f.nodes[0].Node)
	f.expectViolation("the metadata snapshot differs")
}

func TestAnOfflineReplicaFails(t *testing.T) {
	f := newFixture(t, crashimage.Sparse)
	f.start()
	f.nodes[0].Stop() // the journal releases its copy of the record
	f.world.RunFor(20 * time.Second)
	f.asBroker(func(_ *task.Task, w *env.World) {
		suite.MustSucceed(w.Disk.Remove("orders-0/00000000000000000000.log"))
	})
	f.expectViolation("orders-0 is offline")
}

func TestDisabledFaultsSpareImages(t *testing.T) {
	for _, disabled := range [][]fault.Kind{
		{fault.NodePowerLoss},
		{fault.DiskLostPages, fault.DiskTornPages},
	} {
		f := newFixture(t, crashimage.Sparse)
		f.images.Disabled = fault.Set(0).With(disabled...)
		f.unsynced = regexp.MustCompile("meta.properties")
		f.start()
		f.images.TakeNow(f.nodes[0].Node, 20)
		f.require(f.images.Images >= 20, "there are only %d images", f.images.Images)
		f.images.Disabled = 0
		f.expectViolation("the node halts")
	}
}

func TestTheBucketIsCheckedAtRemovalsAndImages(t *testing.T) {
	f := newFixture(t, crashimage.Sparse)
	f.start()
	checks := 0
	f.images.CheckBucket = func(*sim.Node) { checks++ }
	f.images.TakeNow(f.nodes[0].Node, 1)
	f.require(checks == 1, "an image has %d checks", checks)
	f.withoutImages(f.removeLog)
	f.require(checks > 1, "a removal has no check")
	f.expectPass()
}

func TestARemovedLogThatReappearsFails(t *testing.T) {
	f := newFixture(t, crashimage.Sparse)
	f.start()
	f.unsynced = regexp.MustCompile("^journal/|^$")
	f.removeLog()
	f.expectViolation("orders-0: the deleted log reappears with offsets 0 to 0")
}

func TestAFailureReplaysAndIsOnTheTimeline(t *testing.T) {
	run := func() *sim.Report {
		f := newFixture(t, crashimage.Every)
		f.unsynced = regexp.MustCompile("meta.properties")
		f.start()
		return f.expectViolation(`(after|during|at the start of) "\w+ .*the node halts`)
	}
	report := run()
	if again := run(); again.Hash != report.Hash {
		t.Errorf("got %v, then %v", report.Failure, again.Failure)
	}
	for _, e := range story.Events(report.Recording) {
		if e.Kind == story.Fault && e.From == report.Failure.At && e.Node == "broker-1" &&
			strings.HasPrefix(e.Text, "crash image: ") {
			return
		}
	}
	t.Errorf("the timeline lacks the image: %v", report)
}
