package replication

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/walltime"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/shardtest"
	"odradek/replica/storage"
	"odradek/sim/logaudit"
)

const (
	self kafka.BrokerID = 1
	// period is the lag timeout, and the interval of retention and compaction.
	period = 100 * time.Millisecond
)

func brokers() []kafka.BrokerID { return []kafka.BrokerID{self, 2, 3} }

// peerWorld is a shard with one replica. The test plays the controller and the other brokers.
type peerWorld struct {
	*shardtest.Shard
	Controller
	partitions.Observer
	t       *rapid.T
	id      kafka.TopicPartition
	clock   *manualClock
	table   *partitions.Table
	manager *Manager
	// fetches are those of the followers so far.
	fetches []followerFetch
	// rejection is the controller's next response, and accepted an ISR that it has yet to publish.
	rejection kafka.ErrorCode
	accepted  []kafka.BrokerID
	// lowWatermark is the highest that the current leader has returned.
	lowWatermark kafka.Offset
}

type followerFetch struct {
	id          kafka.BrokerID
	brokerEpoch kafka.BrokerEpoch
	epoch       kafka.LeaderEpoch
	start, end  kafka.Offset
}

type manualClock struct {
	env.Clock
	wall kafka.Timestamp
}

func (c *manualClock) Wall() kafka.Timestamp { return c.wall }

// caseT fails the current case of a property, and not the whole test.
type caseT struct {
	testing.TB
	r *rapid.T
}

func (t caseT) Fatal(args ...any) { t.r.Fatal(args...) }

func newPeerWorld(t *testing.T, r *rapid.T) *peerWorld {
	w := &peerWorld{Shard: shardtest.New(caseT{t, r}), t: r}
	w.id.Topic = kafka.TopicID{1}
	w.clock = &manualClock{w.Clock, w.Clock.Wall()}
	w.Clock = walltime.Guard(w.clock)
	w.World.Clock = w.Clock
	w.World.Verifies = true
	store := w.OpenStore()
	w.Serving = true
	w.Node.NodeID = self
	w.Node.RetentionCheckIntervalMs = period.Milliseconds()
	w.Node.Cleaner.BackoffMs = period.Milliseconds()
	w.Node.Cluster = &config.Cluster{LagMs: period.Milliseconds()}
	w.Node.Cluster.Roles.Broker = true
	w.table = partitions.New(w.Context, store, w)
	w.manager = New(w.Context, Dependencies{Store: store, Partitions: w.table, Cluster: w})
	for _, id := range brokers() {
		w.apply(&record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: 1})
	}
	w.apply(&record.TopicRecord{Name: "orders", TopicID: w.id.Topic},
		&record.PartitionRecord{TopicID: w.id.Topic, Replicas: brokers(), ISR: brokers(), Leader: self})
	w.set(config.UncleanLeaderElection, "true") // a truncation then needs no request to the leader
	w.set(config.CleanupPolicy, oneOf(r, "policy", "compact", "delete"))
	w.World.Loop.Spawn("retention", w.table.RetentionLoop)
	w.World.Loop.Spawn("cleaner", w.table.CompactionLoop)
	w.World.Loop.Spawn("ISR", w.manager.ISRLoop)
	return w
}

func (w *peerWorld) BecameLeader(h *partitions.Hosted) { w.manager.AddToISRSweep(h) }
func (w *peerWorld) LostLeadership(*partitions.Hosted) {}

func (w *peerWorld) MayLead(*partitions.Hosted, *image.Partition) bool { return true }

func (w *peerWorld) AssignmentChanged(h *partitions.Hosted) { w.manager.AssignmentChanged(h) }
func (w *peerWorld) Removed(h *partitions.Hosted)           { w.manager.ClearState(h) }

func (w *peerWorld) Reassigned(*partitions.Hosted, storage.Stray, bool) {}
func (w *peerWorld) UpdateFetchers()                                    {}

func (w *peerWorld) replica() *partition { return w.manager.get(w.id) }

func (w *peerWorld) must(err error) {
	if err != nil {
		w.t.Fatal(err)
	}
}

// apply commits metadata records.
func (w *peerWorld) apply(records ...record.Record) {
	changes := w.Apply(records...)
	w.Run(func(t *task.Task) error {
		for _, change := range changes.Topics {
			w.table.OpenTopic(t, w.Image, change)
			w.table.SetRoute(change)
			w.table.SetRoles(t, change)
			w.table.DropReassigned(t, change)
		}
		w.table.Reconfigure(t, changes.Configs)
		return nil
	})
}

func (w *peerWorld) change(r record.PartitionChangeRecord) {
	r.TopicID = w.id.Topic
	w.accepted = nil
	if r.Replicas != nil {
		r.Directories = make([]record.UUID, len(r.Replicas))
	}
	w.apply(&r)
}

func (w *peerWorld) set(name, value string) {
	w.apply(&record.ConfigRecord{ResourceType: record.TopicResource, ResourceName: "orders",
		Name: name, Value: &value})
}

// runFor runs the shard, and publishes the ISR changes that the controller accepts.
func (w *peerWorld) runFor(d time.Duration) {
	loop := w.World.Loop
	for end := loop.Now().Plus(d); loop.Now() < end; {
		w.Run(func(*task.Task) error { return nil })
		if w.accepted != nil {
			w.change(record.PartitionChangeRecord{Leader: record.LeaderUnchanged, ISR: w.accepted})
		}
		loop.Advance(max(loop.Now(), min(loop.NextDeadline(), end)))
	}
}

// fetch passes a follower's fetch to the leader.
func (w *peerWorld) fetch(f followerFetch) {
	w.fetches = append(w.fetches, f)
	w.replica().FetchedBy(w.World.Loop.Now(), f.id, f.brokerEpoch, f.end, f.start)
	w.replica().scheduleISRCheck()
}

// respond passes the leader's response to the follower's next fetch.
func (w *peerWorld) respond(p kmsg.FetchResponseTopicPartition) {
	f := w.replica().fetcher
	f.session.buildRequest(kmsg.NewPtrFetchRequest(),
		func(id kafka.TopicPartition) fetchPlan { return f.plan(id, 1<<20) })
	w.Run(func(t *task.Task) error {
		f.applyResponse(t, &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{
			TopicID: w.id.Topic, Partitions: []kmsg.FetchResponseTopicPartition{p}}}})
		return nil
	})
}

func (w *peerWorld) check(t *rapid.T) {
	w.runFor(time.Millisecond)
	p := w.replica()
	if pending := p.Proposed(); pending != nil && p.Leads() {
		w.runFor(period)
		if p.Proposed() == pending {
			t.Fatalf("the ISR change %+v is never resolved", *pending)
		}
	}
	if p.Log.LastLeaderEpoch() > p.Epoch() {
		t.Fatalf("the log has epoch %d in epoch %d", p.Log.LastLeaderEpoch(), p.Epoch())
	}
	if p.Leads() {
		w.checkFollowers(t)
	}
	settings := controller.ViewOf(w.Context).TopicConfig("orders")
	w.must(w.Halted)
	w.must(w.table.Audit(w.manager.CheckIdle))
	w.must(p.CheckSchedules())
	w.must(p.AuditSettings(&settings))

	var files logaudit.Files
	if !files.Read(testDisk{w.World.Disk.(*disktest.Disk)}, p.Log) {
		t.Fatal("the files differ from the idle log")
	}
	sweeps := logaudit.Sweeps{Now: w.clock.wall, Settings: &settings,
		ProducerExpirationMs: w.Node.ProducerIDExpirationMs}
	sweeps.Retention, sweeps.Compaction = p.NextSweeps()
	w.must(files.CheckSweeps(p.Log, p.Replica, sweeps))
	w.must(files.CheckAborted(p.Log.SyncedEndOffset()))
	w.must(files.Check(p.Log, p.Replica, logaudit.Premises{Replicated: true,
		ExpiredUpTo: sweeps.Now - kafka.Timestamp(sweeps.ProducerExpirationMs)}))
}

// checkFollowers requires that the leader knows of a follower's log only what a fetch in the
// current leader epoch has reported. The follower may have truncated its log since an earlier one.
func (w *peerWorld) checkFollowers(t *rapid.T) {
	p := w.replica()
	for _, id := range brokers()[1:] {
		start, end, known := p.FollowerLog(id)
		reported := func(f followerFetch) bool {
			return f == followerFetch{id, f.brokerEpoch, p.Epoch(), start, end}
		}
		if known && !slices.ContainsFunc(w.fetches, reported) {
			t.Fatalf("follower %d has not reported [%d, %d) in epoch %d", id, start, end, p.Epoch())
		}
	}
}

// testDisk implements logaudit.Disk.
type testDisk struct{ *disktest.Disk }

func (d testDisk) Names(dir string) (names []string) {
	entries, _ := d.List(dir)
	for _, e := range entries {
		names = append(names, e.Name)
	}
	return names
}

func (d testDisk) ContentsFrom(name string, position int64) ([]byte, bool) {
	data, err := d.Bytes(name)
	return data[min(position, int64(len(data))):], err == nil
}
