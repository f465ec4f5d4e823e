package janitor

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/remote"
	"odradek/core/shard"
	"odradek/core/stats"
	"odradek/core/task"
	"odradek/sim/simobjects"
)

const (
	grace = time.Hour
	// purgeTime is enough for a purge without faults.
	purgeTime = 5 * time.Minute
)

// site is a bucket and a clock, which several clusters and controllers share.
type site struct {
	t      *testing.T
	loop   *task.Loop
	store  *simobjects.Bucket
	random *rand.Rand
	// decide gives each request of a controller its fate.
	decide   func(node string, q simobjects.Request) simobjects.Fate
	wallJump time.Duration
	changes  []simobjects.Change
	nodes    int
}

func newSite(t *testing.T) *site {
	s := &site{t: t, loop: task.NewLoop(1), store: simobjects.New(),
		random: rand.New(rand.NewPCG(1, 1)), decide: promptly}
	s.store.Observe(func(c simobjects.Change) { s.changes = append(s.changes, c) })
	t.Cleanup(s.loop.Close)
	return s
}

func promptly(string, simobjects.Request) simobjects.Fate {
	return simobjects.Fate{Effect: 5 * time.Millisecond, Response: 10 * time.Millisecond}
}

func (s *site) Now() kafka.Instant { return s.loop.Now() }
func (s *site) Wall() kafka.Timestamp {
	return 1_700_000_000_000 + kafka.Timestamp((s.Now().Since(0) + s.wallJump).Milliseconds())
}
func (s *site) Uint64() uint64                     { return s.random.Uint64() }
func (s *site) Fork(string) env.Random             { return s }
func (s *site) Self() int                          { return 0 }
func (s *site) Count() int                         { return 1 }
func (s *site) Send(int, any)                      {}
func (s *site) Receive(func(int, any))             {}
func (s *site) Event(string, string, int64, int64) {}
func (s *site) Sometimes(string, bool)             {}

func (s *site) run(d time.Duration) { s.runUntil(d, func() bool { return false }) }

func (s *site) runUntil(d time.Duration, done func() bool) {
	end := s.Now().Plus(d)
	for s.loop.NextDeadline() <= end {
		if s.loop.Turn(max(s.Now(), s.loop.NextDeadline())); done() {
			return
		}
	}
	s.loop.Turn(end)
}

// direct accesses the bucket without latency, as a leader or the command line does.
func (s *site) direct(work func(*task.Task, *remote.Bucket) error) {
	s.t.Helper()
	var err error
	h := s.loop.Spawn("direct", func(t *task.Task) {
		err = work(t, &remote.Bucket{Store: s.store, Random: s})
	})
	if s.runUntil(time.Minute, func() bool { return !h.Alive() }); err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) decode(key string, value any) {
	s.t.Helper()
	if data := s.store.Peek(key); data != nil {
		if err := remote.DecodeDocument(key, data, value); err != nil {
			s.t.Fatal(err)
		}
	}
}

func (s *site) owner() (o remote.Owner) {
	s.decode(remote.OwnerKey, &o)
	return o
}

func topicKey(id kafka.TopicID) string { return remote.TopicKey(remote.TopicPrefix(id)) }

func (s *site) topic(id kafka.TopicID) (topic remote.Topic) {
	s.decode(topicKey(id), &topic)
	return topic
}

func (s *site) objects(id kafka.TopicID) int { return len(s.store.Keys(remote.TopicPrefix(id))) }

// expect checks a topic's state and generation, and the number of objects in its directory.
func (s *site) expect(id kafka.TopicID, state remote.TopicState, generation int64, objects int) {
	s.t.Helper()
	if got := s.topic(id); got.State != state || got.Generation != generation ||
		s.objects(id) != objects {
		s.t.Fatalf("topic %q is %q in generation %d with %d objects; want %q, %d, %d", got.Name,
			got.State, got.Generation, s.objects(id), state, generation, objects)
	}
}

func (s *site) requests() (n int) {
	for _, count := range s.store.Requests {
		n += count
	}
	return n
}

// expectIdle checks that no controller has a task or a timer.
func (s *site) expectIdle() {
	s.t.Helper()
	if s.loop.Tasks() > 0 || s.loop.NextDeadline() != kafka.Never {
		s.t.Fatalf("not idle: %v", s.loop.Stories())
	}
}

// upload stores segments and a manifest in partition 0, which makes segments+1 objects.
func (s *site) upload(id kafka.TopicID, generation int64, segments int) {
	s.direct(func(t *task.Task, b *remote.Bucket) error {
		m := remote.NewManifest(kafka.TopicPartition{Topic: id})
		m.Writer.Generation = generation
		for range segments {
			name := remote.Name{Base: m.End, End: m.End + 1, Writer: m.Writer, Random: s.Uint64()}
			m.Entries, m.End = append(m.Entries, remote.Entry{Name: name}), name.End
			s.store.Tamper(m.Key(name), []byte("records"))
		}
		return b.Commit(t, m)
	})
}

// restore claims a topic's directory for a new ID.
func (s *site) restore(id kafka.TopicID, generation int64) (restored kafka.TopicID) {
	restored = remote.RestoredID(id, s.Uint64())
	s.direct(func(t *task.Task, b *remote.Bucket) error {
		topic, err := b.Topic(t, remote.TopicPrefix(id))
		if err != nil || topic.State == remote.Purging {
			restored = kafka.TopicID{}
			return nil
		}
		topic.ID, topic.State, topic.Generation = remote.ID(restored), remote.Restoring, generation
		return b.SwapTopic(t, &topic)
	})
	return restored
}

// claim gives the bucket to the cluster that has an ID.
func (s *site) claim(witness kafka.TopicID) {
	s.direct(func(t *task.Task, b *remote.Bucket) error {
		o, _ := b.Owner(t) // it may be corrupt
		o.ClusterID, o.Witnesses = "same", []remote.ID{remote.ID(witness)}
		o.Generation = max(o.Generation, 1) + 1
		return b.SwapOwner(t, &o)
	})
}

func (s *site) newID() (id kafka.TopicID) {
	for i := range id {
		id[i] = byte(s.Uint64())
	}
	return id
}

// history is a cluster's committed metadata. A copy is a backup.
type history struct {
	image *image.Image
	epoch kafka.LeaderEpoch
	// log has the batches that the metadata log retains.
	log []image.Provenance
}

// node is an active controller, and implements Cluster.
type node struct {
	*site
	history
	name    string
	janitor *Janitor
	// deposed is set if a later leader exists, and stopped once the node knows.
	deposed, stopped bool
	logs             []string
}

// newCluster starts a cluster. All have the same cluster ID.
func (s *site) newCluster(settings ...config.Entry) *node {
	n := &node{site: s, history: history{image: image.Empty()}}
	n.append(&record.RegisterBrokerRecord{BrokerID: 1, LogDirs: []record.UUID{record.UUID(s.newID())}})
	return s.start(n.history, settings...)
}

// start activates a new process in the next epoch.
func (s *site) start(h history, settings ...config.Entry) *node {
	s.nodes++
	n := &node{site: s, history: h, name: fmt.Sprint("node", s.nodes)}
	static, _, err := config.Load(config.Sources{Flags: append(settings,
		config.Entry{Name: "remote.storage.deleted.retention.ms", Value: "3600000"})})
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, err := shard.NewContext(&env.World{Loop: s.loop, Clock: s, Random: s, Shards: s,
		OnWorker: func(_ *task.Task, work func()) { work() },
		Lower:    func(_ string, lowest, _ int) int { return lowest },
		Log: func(_ env.Level, message string, attrs ...any) {
			n.logs = append(n.logs, fmt.Sprint(message, attrs))
		},
		Objects: &simobjects.Client{Bucket: s.store, Node: n.name, Now: s.Now, Trace: s,
			Decide: func(q simobjects.Request) simobjects.Fate { return s.decide(n.name, q) },
			Later:  func(d time.Duration, fn func()) { s.loop.NewTimer(fn).Set(s.Now().Plus(d)) }},
	}, static, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	ctx.ClusterID, n.janitor = "same", New(ctx, n)
	n.epoch++
	n.commit()
	return n
}

// restart stops the node, and starts another that first commits records without a janitor.
func (n *node) restart(records ...record.Record) *node {
	n.stopped = true
	n.append(records...)
	return n.start(n.history)
}

func (n *node) LeadingImage() *image.Image {
	if n.stopped {
		return nil
	}
	return n.image
}

func (n *node) ConfirmLeadership(t *task.Task) bool {
	t.Sleep(time.Millisecond)
	return !n.deposed && !n.stopped
}

func (n *node) SetClusterConfig(t *task.Task, name string, value func(*image.Image) *string) bool {
	if !n.ConfirmLeadership(t) {
		return false
	}
	n.commit(&record.ConfigRecord{ResourceType: record.BrokerResource, Name: name,
		Value: value(n.image)})
	return true
}

func (n *node) HasBatch(_ *task.Task, p image.Provenance) (has, known bool) {
	return slices.Contains(n.log, p), p.LastOffset >= n.log[0].LastOffset
}

func (n *node) append(records ...record.Record) image.Changes {
	delta := n.image.Begin()
	for _, r := range records {
		if err := delta.Apply(r); err != nil {
			n.t.Fatal(err)
		}
	}
	p := image.Provenance{LastOffset: n.image.Provenance().LastOffset + 1, LeaderEpoch: n.epoch,
		Timestamp: n.Wall()}
	next, changes, err := delta.Finish(p)
	if err != nil {
		n.t.Fatal(err)
	}
	n.image, n.log = next, append(slices.Clip(n.log), p)
	return changes
}

func (n *node) commit(records ...record.Record) {
	changes, before := n.append(records...), n.janitor.Image
	n.janitor.Image = n.image
	n.janitor.ImageApplied(before, changes)
}

func partition(id kafka.TopicID, p kafka.Partition) record.Record {
	one := []kafka.BrokerID{1}
	return &record.PartitionRecord{TopicID: id, PartitionID: p, Replicas: one, ISR: one, Leader: 1}
}

func set(kind record.ResourceType, resource, name, value string) record.Record {
	return &record.ConfigRecord{ResourceType: kind, ResourceName: resource, Name: name, Value: &value}
}

func tier(topic string, on bool) record.Record {
	return set(record.TopicResource, topic, config.RemoteStorageEnable, fmt.Sprint(on))
}

func remove(id kafka.TopicID) record.Record { return &record.RemoveTopicRecord{TopicID: id} }

// deleteTopic returns the records with which the controller deletes a topic.
func (n *node) deleteTopic(id kafka.TopicID) []record.Record {
	view := controller.ViewOf(n.janitor.Context).At(n.image)
	records, _ := controller.DeleteTopics(view, nil, &kmsg.DeleteTopicsRequest{
		Version: 6, Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: id}}})
	return records
}

func (n *node) createWithID(name string, id kafka.TopicID, tiered bool) kafka.TopicID {
	n.commit(&record.TopicRecord{Name: name, TopicID: id}, partition(id, 0), tier(name, tiered))
	return id
}

func (n *node) create(name string, tiered bool) kafka.TopicID {
	return n.createWithID(name, n.newID(), tiered)
}

// filled creates a tiered topic whose directory has 5 objects.
func (n *node) filled(name string) kafka.TopicID {
	id := n.create(name, true)
	n.run(time.Second)
	n.upload(id, n.owner().Generation, 3)
	return id
}

func (n *node) expectLogged(text string, want int) {
	n.t.Helper()
	if got := strings.Count(strings.Join(n.logs, "\n"), text); got != want {
		n.t.Fatalf("%q was logged %d times; want %d:\n%s", text, got, want, strings.Join(n.logs, "\n"))
	}
}

func (n *node) expectFailing(want bool) {
	n.t.Helper()
	if n.janitor.Failing() != want {
		n.t.Fatalf("Failing is not %v:\n%s", want, strings.Join(n.logs, "\n"))
	}
}

func (n *node) expectMetric(name string, want int64) {
	n.t.Helper()
	var snapshot stats.Snapshot
	n.janitor.AddMetrics(&snapshot)
	if !slices.ContainsFunc(snapshot.Samples,
		func(s stats.Sample) bool { return s.Name == name && s.Value == want }) {
		n.t.Fatalf("%s is not %d: %v", name, want, snapshot.Samples)
	}
}

func (n *node) writes() (count int) {
	for _, c := range n.changes {
		if c.Node == n.name {
			count++
		}
	}
	return count
}
