package campaign

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Clients retry, so a broker that responds late, or with a retriable error, passes every check of
// the history. Both are failures in a calm period: no fault is active, and no node, leader or ISR
// has changed for a while.
const (
	// respondsWithin is how long a response may take beyond the wait that its request asks for.
	respondsWithin = 200 * time.Millisecond
	// replicatesByteWithin extends that for a Produce that queues behind a burst: 5 MB/s.
	replicatesByteWithin = 200 * time.Nanosecond
	// With journal files of tinyJournalBytes, a few batches fill the journal, and a request may also
	// have to wait for a checkpoint of all logs.
	tinyJournalBytes = 64 << 10
	// settlesWithin is how long a cluster's layout must be unchanged before a calm period begins.
	settlesWithin = 300 * time.Millisecond
	// aftermath is how long retransmissions and hanging dials between nodes can outlast the faults.
	// Meanwhile clients pause for aftermathPause between operations.
	aftermath      = 2500 * time.Millisecond
	aftermathPause = 200 * time.Millisecond
	// layoutInterval is how often the layout is sampled.
	layoutInterval = 50 * time.Millisecond
	// In one cluster run of calmTrafficOneIn clients continue for calmTrafficLasts in a calm period.
	// Some timeouts are so short that ISRs never settle, so the run waits calmWaitMax at most.
	calmTrafficOneIn = 4
	calmTrafficLasts = 700 * time.Millisecond
	calmWaitMax      = 3 * time.Second
)

// calmWatch tracks calm periods while the run injects nothing.
type calmWatch struct {
	// layout is the last sample, which has not changed after since.
	layout uint64
	since  kafka.Instant
	// earliest is the end of the aftermath.
	earliest kafka.Instant
	// adminRests keeps the admin from changing the layout.
	adminRests bool
	produced   []producedBytes
}

// producedBytes is the size of a Produce request and the time of its response.
type producedBytes struct {
	at    kafka.Instant
	bytes int
}

// queueing records a completed Produce, and returns the time that followers may have needed for
// what all clients produced while it waited, or just before.
func (r *Run) queueing(request *kmsg.ProduceRequest, latency time.Duration) (d time.Duration) {
	watch, done := r.calmWatch, producedBytes{at: r.world.Now()}
	if watch == nil || r.shape.nodes < 2 {
		return 0
	}
	for _, topic := range request.Topics {
		for _, p := range topic.Partitions {
			done.bytes += len(p.Records)
		}
	}
	watch.produced = append(watch.produced, done)
	for _, one := range watch.produced {
		if done.at.Since(one.at) <= latency+respondsWithin {
			d += time.Duration(one.bytes) * replicatesByteWithin
		}
	}
	return d
}

// watchCalm enables the checks of calm periods until stop is called.
func (r *Run) watchCalm() (stop func()) {
	watch := &calmWatch{}
	r.calmWatch = watch
	var sample func()
	sample = func() {
		if r.calmWatch == watch {
			r.calmSince()
			r.world.RunAt(r.world.Now().Plus(layoutInterval), sample)
		}
	}
	sample()
	return func() { r.calmWatch = nil }
}

// calmSince samples the layout and returns the start of the calm period, possibly in the future.
func (r *Run) calmSince() kafka.Instant {
	watch := r.calmWatch
	if watch == nil {
		return kafka.Never
	}
	if now := r.layout(); now != watch.layout {
		watch.layout, watch.since = now, r.world.Now()
	}
	switch {
	case watch.layout == 0:
		return kafka.Never
	case r.shape.nodes > 1:
		return max(watch.earliest, watch.since.Plus(settlesWithin))
	}
	return watch.since
}

// calmFor reports whether a calm period covers the last d.
func (r *Run) calmFor(d time.Duration) bool { return r.calmSince() <= r.world.Now().Plus(-d) }

// layout is a digest of the processes, leaders and ISRs. It is 0 unless all nodes are healthy and
// agree on them.
func (r *Run) layout() uint64 {
	if r.shape.bitRot || len(r.flips) > 0 {
		return 0 // a corrupt batch is a fault until it is repaired
	}
	digest := uint64(1)
	for _, n := range r.cluster.all {
		if len(n.Shards()) == 0 || n.WasStopped(n.Incarnations()) ||
			n.Disk().SlowUntil() > r.world.Now() {
			return 0
		}
		digest = chance.Combine(digest, uint64(n.Incarnations()))
	}
	if r.shape.nodes < 2 {
		return digest
	}
	leader, newest := r.quorumLeader(), r.newestImage()
	if leader == nil || r.unregistered() != nil || r.restlessMetadata(newest) != (unrest{}) {
		return 0
	}
	epochs := partitionEpochs(newest)
	for _, n := range r.cluster.all {
		for _, shard := range n.Shards() {
			if n.Quorum().Leader() != leader.ID || partitionEpochs(shard.Metadata()) != epochs {
				return 0
			}
		}
	}
	return chance.Combine(chance.Combine(digest, epochs), uint64(leader.Quorum().Epoch()))
}

func partitionEpochs(metadata *image.Image) (digest uint64) {
	for topic := range metadata.Topics() {
		digest = chance.Combine(digest, chance.Text(string(topic.ID[:])))
		for _, p := range topic.Partitions() {
			digest = chance.Combine(digest, uint64(p.PartitionEpoch))
		}
	}
	return digest
}

// awaitCalm waits for a calm period and reports whether one has begun.
func (r *Run) awaitCalm() bool {
	until := r.world.Now().Plus(calmWaitMax)
	for !r.calmFor(0) && r.world.Now() < until && r.world.Failure() == nil {
		r.world.RunFor(layoutInterval)
	}
	return r.calmFor(0)
}

// runHealed lets the clients continue after the faults have ended.
func (r *Run) runHealed() {
	draw := chance.New(r.shape.seed, "calm traffic")
	if r.shape.nodes > 1 && (!r.pace.active || !draw.OneIn(calmTrafficOneIn)) {
		r.world.RunFor(calmLasts)
		return
	}
	defer r.watchCalm()()
	if r.shape.nodes < 2 {
		r.world.RunFor(calmLasts)
		return
	}
	r.calmWatch.adminRests, r.calmWatch.earliest = true, r.world.Now().Plus(aftermath)
	// A half-open connection between two nodes would remain a fault until its timeout.
	r.world.ResetSilentConnections()
	if r.awaitCalm() {
		r.scan.world.Trace.Sometimes("campaign: clients use a calm cluster", true)
		r.world.RunFor(calmTrafficLasts)
	}
}

// checkLatency fails the run for a late response in a calm period.
func (a *actor) checkLatency(call *client.Call, latency time.Duration) {
	due := respondsWithin
	if a.run.shape.journal.FileBytes <= tinyJournalBytes {
		due += respondsWithin
	}
	switch request := call.Request.(type) {
	case *kmsg.FetchRequest:
		due += time.Duration(max(0, request.MaxWaitMillis)) * time.Millisecond
	case *kmsg.ProduceRequest:
		due += a.run.queueing(request, latency)
	case *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest:
		return // they wait for other members; the checks of groups bound that
	}
	switch a.role.(type) {
	case *hostile, *greedy:
		return // one stops reading, the other is throttled
	}
	throttled := a.run.shape.traits.throttles && a.name == heldProducer
	// An older connection to a single node may still be retransmitting.
	sound := call.Conn().Sound() || a.run.shape.nodes > 1
	if latency > due && sound && !throttled && a.run.calmFor(latency) {
		a.run.breaks("T-ResponseDue", "In a calm period a response arrives when it is due.", a.name,
			"%s to broker %d took %v and was due after %v", kmsg.NameForKey(call.Request.Key()),
			call.Conn().Broker(), latency, due)
	}
}

// checkLeaderErrors fails the run if a partition's leader returns a transient error for it in a
// calm period. Other brokers may: the client's metadata can be stale.
func (a *actor) checkLeaderErrors(call *client.Call, response kmsg.Response, took time.Duration) {
	r := a.run
	if _, sendsNonsense := a.role.(*stranger); sendsNonsense || r.shape.nodes < 2 {
		return
	}
	eachPartitionError(response, func(name string, id kafka.TopicID, index int32, raw int16) {
		code := kafka.ErrorCode(raw)
		transient := isTransientInCluster(code) || code == kafka.ErrKafkaStorageError
		if !transient || !r.calmFor(took) {
			return
		}
		for topic := range r.newestImage().Topics() {
			p := topic.Partition(kafka.Partition(index))
			if topic.Name != name && topic.ID != id || p == nil || p.Leader != call.Conn().Broker() {
				continue
			}
			if code == kafka.ErrNotEnoughReplicas && len(p.Replicas) == 1 {
				continue // fewer replicas than min.insync.replicas
			}
			r.breaks("T-NoTransientErrors", "In a calm period a leader returns no transient errors.",
				a.name, "%s-%d: leader %d responds to %s with %v", topic.Name, index, p.Leader,
				kmsg.NameForKey(call.Request.Key()), code)
		}
	})
}

// eachPartitionError visits the error codes in a response of the data path. A topic has either a
// name or an ID.
func eachPartitionError(response kmsg.Response, visit func(string, kafka.TopicID, int32, int16)) {
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				visit(t.Topic, t.TopicID, p.Partition, p.ErrorCode)
			}
		}
	case *kmsg.FetchResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				visit(t.Topic, t.TopicID, p.Partition, p.ErrorCode)
			}
		}
	case *kmsg.ListOffsetsResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				visit(t.Topic, kafka.TopicID{}, p.Partition, p.ErrorCode)
			}
		}
	case *kmsg.DeleteRecordsResponse:
		for _, t := range r.Topics {
			for _, p := range t.Partitions {
				visit(t.Topic, kafka.TopicID{}, p.Partition, p.ErrorCode)
			}
		}
	}
}
