package snapshot_test

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"odradek/controller"
	"odradek/controller/snapshot"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/dev/testkit/swarm"
	"odradek/sim/requestfuzz"
	"pgregory.net/rapid"
)

const (
	clusterID      = "odradekPeerClusterId00"
	sessionTimeout = 2 * time.Second
)

// Brokers and an operator send the controller every kind of request, while writes fail and the
// controller fails over. Each decision is also made on an image from the log and on one from a
// snapshot. A model of the replicas' logs shows whether an election loses records.
//
//soak:random
func TestControllerReloadsAfterEveryDecision(t *testing.T) {
	suite.QuickChecks(t, 25)
	static, _, err := config.Load(config.Sources{Flags: []config.Entry{
		{Name: config.QuorumVoters, Value: "1@a:9093,2@b:9093,5@c:9093"},
		{Name: config.Listeners, Value: "PLAINTEXT://a:9092,CONTROLLER://a:9093"},
		{Name: config.MinInsyncReplicas, Value: "2"},
		{Name: config.TokenSecret, Value: "secret"}}})
	suite.NoError(t, err)
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, static)
		for range swarm.Steps(t, w.source, 2, slices.Concat(w.brokerActions(), w.adminActions())) {
			w.checkLogs()
		}
	})
}

type world struct {
	t      *rapid.T
	source *rand.PCG
	random *rand.Rand
	faulty bool
	static *config.Static
	now    kafka.Instant

	live, fromLog, fromSnapshot instance
	// log has the encoded records after the snapshot base, up to the offset next.
	base *image.Image
	log  [][]byte
	next kafka.Offset

	brokers    [brokerCount + 1]process
	partitions map[kafka.TopicPartition]*partitionModel
	// delayed has requests of brokers, which may arrive at any time and repeatedly.
	delayed []*kmsg.AlterPartitionRequest
	// hasDirectories is set if the metadata has always tracked log directories.
	hasDirectories bool
	nextProducerID int64
	tokens         [][]byte
}

// instance is an active controller. Its sessions are not stored, so a reloaded instance keeps its
// own by receiving the same requests.
type instance struct {
	image    *image.Image
	sessions *controller.Sessions
	tokens   controller.TokenIndex
}

func newWorld(t *rapid.T, static *config.Static) *world {
	w := &world{t: t, source: new(rand.PCG), static: static, base: image.Empty(), next: 1,
		partitions: map[kafka.TopicPartition]*partitionModel{}}
	w.random = rand.New(w.source)
	w.live.image = w.base
	level := rapid.SampledFrom([]int16{30, 33, 30, 21, 14}).Draw(t, "metadata.version")
	w.hasDirectories = level >= 17
	w.write([]record.Record{
		&record.FeatureLevelRecord{Name: controller.MetadataVersionFeature, Level: level}})
	w.failOver()
	w.act("bootstrap", func(v controller.View) []record.Record {
		return controller.BootstrapCluster(v.Image)
	})
	durable := rapid.Bool().Draw(t, "durable")
	for id := kafka.BrokerID(1); id <= brokerCount; id++ {
		w.brokers[id].durable = durable
		w.restart(id, intact)
	}
	w.heartbeatAll()
	w.createTopic("t", 3)
	w.faulty = true
	return w
}

// fault returns true once in n calls.
func (w *world) fault(n int) bool { return w.faulty && w.random.IntN(n) == 0 }

func oneOf[T any](w *world, all ...T) T { return all[w.random.IntN(len(all))] }

func (w *world) require(ok bool, invariant string) {
	if !ok {
		w.t.Fatalf("violated: %s", invariant)
	}
}

func (w *world) instances() []*instance { return []*instance{&w.live, &w.fromLog, &w.fromSnapshot} }

func (w *world) failOver() {
	w.t.Logf("failover")
	w.live = instance{image: w.fromLog.image}
	for _, c := range w.instances() {
		c.sessions = controller.NewSessions(w.now, sessionTimeout, c.image)
	}
	for id := range w.brokers {
		w.brokers[id].heard = w.now.Plus(-sessionTimeout / 2)
		w.brokers[id].touched = w.now
		w.dropReports(kafka.BrokerID(id))
	}
}

type decider func(controller.View) ([]record.Record, kmsg.Response)

// decide makes a decision on every instance, and requires the same result.
func (w *world) decide(decide decider) (records []record.Record, response kmsg.Response) {
	seed := w.random.Uint64()
	var want []byte
	for _, c := range w.instances() {
		r, s := decide(controller.View{ClusterID: clusterID, NodeID: 1, Static: w.static, Image: c.image,
			Next: w.next, Now: w.now, Wall: kafka.Timestamp(w.now.Since(0).Milliseconds()),
			Random: rand.NewPCG(seed, uint64(w.next)), Sessions: c.sessions, Tokens: &c.tokens})
		got := slices.Concat(w.encode(r)...)
		if s != nil {
			got = s.AppendTo(got)
		}
		if c == &w.live {
			records, response = r, s
			want = got
		} else if !bytes.Equal(got, want) {
			w.t.Fatalf("live: %+v %x\nreloaded: %+v %x", response, want, s, got)
		}
	}
	return records, response
}

// act makes and writes one of the controller's own decisions.
func (w *world) act(name string, decide func(controller.View) []record.Record) {
	records, _ := w.decide(func(v controller.View) ([]record.Record, kmsg.Response) {
		return decide(v), nil
	})
	if len(records) > 0 {
		w.t.Logf("%s", name)
		w.checkChanges(w.write(records), name)
	}
}

// send returns the response to a request, or nil if its records were not written.
func (w *world) send(q kmsg.Request) kmsg.Response {
	q.SetVersion(q.MaxVersion())
	var liveFrame []byte
	defer func() { clear(liveFrame) }() // a node reuses it
	var decision controller.Decision
	handles := func(d controller.Decision) bool { return d.Key == q.Key() }
	forClients := controller.Decisions()
	records, response := w.decide(func(v controller.View) ([]record.Record, kmsg.Response) {
		all := append(v.Sessions.Decisions(func() kafka.Instant { return w.now }), forClients...)
		decision = all[slices.IndexFunc(all, handles)]
		frame := q.AppendTo(nil)
		if v.Sessions == w.live.sessions {
			liveFrame = frame
		}
		received := q.ResponseKind().RequestKind()
		suite.MustSucceed(received.ReadFrom(frame))
		return decision.Decide(v, &kafka.Caller{Principal: kafka.User("admin")}, received)
	})
	name := kmsg.NameForKey(q.Key())
	w.t.Logf("  %s: %v, %d records", name, codesOf(response), len(records))
	switch {
	case len(records) == 0:
	case w.fault(15):
		w.t.Logf("  the write fails")
		decision.Fail(response, kafka.ErrKafkaStorageError)
		codes := codesOf(response)
		if !slices.ContainsFunc(forClients, handles) {
			codes = codes[:1] // a broker reads the top-level code first
		}
		w.require(!slices.Contains(codes, kafka.None), "no part of a failed write reports success")
		return nil
	case w.fault(30):
		before := w.write(slices.Concat([]record.Record{&record.BeginTransactionRecord{}},
			records[:1+w.random.IntN(len(records))], []record.Record{&record.AbortTransactionRecord{}}))
		suite.NoError(w.t, snapshot.CompareImages(before, w.fromLog.image))
		w.failOver()
		return nil
	default:
		w.checkChanges(w.write(records), name)
	}
	return response
}

// codesOf returns all error codes in a response.
func codesOf(response kmsg.Response) (codes []kafka.ErrorCode) {
	requestfuzz.Walk(response, func(name string, field reflect.Value) bool {
		if name == "ErrorCode" {
			codes = append(codes, kafka.ErrorCode(field.Int()))
		}
		return true
	})
	return codes
}

func succeeded(response kmsg.Response) bool {
	return response != nil &&
		!slices.ContainsFunc(codesOf(response), func(c kafka.ErrorCode) bool { return c != kafka.None })
}

func (w *world) encode(records []record.Record) (values [][]byte) {
	level := snapshot.MetadataLevel(w.live.image)
	for _, r := range records {
		values = append(values, record.AppendVersion(nil, r, record.VersionAt(r, level)))
	}
	return values
}

// write applies records to the live instance, reloads the others, and returns the previous image.
func (w *world) write(records []record.Record) (before *image.Image) {
	before = w.live.image
	w.log = append(w.log, w.encode(records)...)
	w.next += kafka.Offset(len(records))
	at := image.Provenance{LastOffset: w.next - 1}
	var err error
	w.live.image, err = snapshot.ApplyRecords(before, snapshot.MetadataLevel(before), records, at)
	suite.NoError(w.t, err)

	delta := w.base.Begin()
	for _, value := range w.log {
		suite.MustSucceed(delta.Apply(suite.Must(record.Parse(value))))
	}
	w.fromLog.image, _, err = delta.Finish(at)
	suite.NoError(w.t, err)
	suite.NoError(w.t, snapshot.CompareImages(w.live.image, w.fromLog.image))

	w.fromSnapshot.tokens = controller.TokenIndex{}
	w.fromSnapshot.image, err = snapshot.CheckReload(w.live.image)
	suite.NoError(w.t, err)
	if w.fault(15) {
		w.base = w.fromSnapshot.image
		w.log = nil
	}
	return before
}
