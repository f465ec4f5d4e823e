package replication

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/peer"
	"odradek/core/task"
)

// A shard runs one fetcher task for each leader that it follows. The task fetches, appends, waits
// for the flush and fetches again. The fetch offset therefore is the follower's durable end offset,
// without any extension to Kafka's protocol. fetcher_partitions.go selects the partitions of a
// request, fetcher_size.go its size, and fetcher_stream.go overlaps receiving with flushing.
//
//	leader  append ----------------> flushed ---------------- highWatermark, acknowledged
//	              \                                          /
//	follower       Fetch response -> append -> flushed -> next Fetch

const (
	// fetchVersion is the newest Fetch version, which uses topic IDs.
	fetchVersion = 18
	// fetchTimeout is how long a fetch may make no progress beyond its maximum wait.
	fetchTimeout = 2 * time.Second
	// FetchBackoff is the delay after a fetch fails or reaches a broker that is not the leader.
	FetchBackoff = 20 * time.Millisecond
)

// fetcher replicates a shard's partitions from one leader.
type fetcher struct {
	manager *Manager
	leader  kafka.BrokerID
	sizer   fetchSizer
	stream  responseStream
	// peer connects to the address in the leader's registration.
	peer         *peer.Peer
	registration *image.Broker
	// followed counts the partitions that are assigned to this fetcher.
	followed int
	session  fetchSession
	poll     commitPoll
	// inFlight is set during a fetch. added is set if a partition has joined or changed its leader
	// epoch since the last request was built.
	inFlight, added bool
}

// run fetches until no partition follows this leader.
func (f *fetcher) run(t *task.Task) {
	m := f.manager
	for !m.Stopping && f.followed > 0 {
		if !f.connect(t) || !f.fetch(t) {
			t.Sleep(FetchBackoff)
		}
	}
	if f.peer != nil {
		f.peer.Close()
	}
	m.fetchers = slices.DeleteFunc(m.fetchers, func(other *fetcher) bool { return other == f })
}

// fetch sends one request and applies the response. It returns false if the fetcher should back
// off.
func (f *fetcher) fetch(t *task.Task) bool {
	f.awaitDurable(t)
	q := f.request()
	if f.manager.Stopping || q.SessionID == 0 && len(q.Topics) == 0 {
		return false
	}
	if q.SessionID == 0 && f.peer.Software() == peer.Kafka {
		q.SessionID = f.session.abandoned // closes the old session, which Kafka keeps after a disconnect
	}
	f.peer.Recycle()
	f.stream.reset()
	f.inFlight, f.added = true, false
	response, _ := f.peer.Request(t, q, f.deadline()) // the peer logs failures
	f.inFlight, f.stream.firstByte = false, min(f.stream.firstByte, t.Now())
	result, _ := response.(*kmsg.FetchResponse)
	return f.session.handleResponse(result) && f.applyResponse(t, result)
}

func (f *fetcher) deadline() kafka.Instant {
	m := f.manager
	return m.World.Loop.Now().Plus(kafka.Milliseconds(m.Node.Cluster.FetchWaitMs) + fetchTimeout)
}

// awaitDurable waits until the logs of the session's changed partitions are durable, because the
// leader assumes that everything below a fetch offset is flushed. Unflushed records can remain from
// an earlier leadership or a partly applied response. The log start offset must be durable too,
// because the leader completes a DeleteRecords request once the followers report the new offset.
func (f *fetcher) awaitDurable(t *task.Task) {
	for _, e := range f.session.changed {
		if h := f.partition(e.id); h != nil && h.Log.FlushedStartOffset() < h.Log.LogStartOffset() {
			j := h.Dir.Journal
			end := j.Appended()
			// A failed journal takes its partitions offline.
			_ = h.Dir.Await(t, func(until kafka.Instant) error { return j.Await(t, end, until) })
		}
	}
	// Roles may change during a wait, so repeat until a pass does not wait.
	for waited := true; waited; {
		waited = false
		for _, e := range f.session.changed {
			if h := f.partition(e.id); h != nil && h.awaitFlushed(t) {
				waited = true
			}
		}
	}
}

// awaitFlushed waits until the log is flushed or has failed, or until its directory is blocked, and
// reports whether it had to wait. skipsFetch leaves a blocked directory out of the request.
func (p *partition) awaitFlushed(t *task.Task) bool {
	end := p.Log.LogEndOffset()
	if p.Log.FlushedEndOffset() >= end || p.Dir.IsBlocked() {
		return false
	}
	// A failure is reported by the next operation on the log.
	_ = p.Dir.Await(t, func(until kafka.Instant) error { return p.Log.AwaitFlushed(t, end, until) })
	return true
}

// connect reports whether there is a connection to the leader, and opens one if necessary. The
// fetcher connects before it builds a request, because building a full fetch visits every
// partition.
func (f *fetcher) connect(t *task.Task) bool {
	if !f.locateLeader() {
		return false
	}
	return f.peer.Connect(t, f.deadline()) == nil
}

// locateLeader points the peer at the leader's current address. It returns false if the metadata
// has none.
func (f *fetcher) locateLeader() bool {
	b := f.manager.Image.Broker(f.leader)
	if b == nil {
		return false
	}
	if f.peer != nil && b == f.registration {
		return true
	}
	at, ok := b.Endpoint(f.manager.Node.Cluster.Brokers)
	if !ok {
		return false
	}
	f.registration = b
	address := env.Address(config.JoinHostPort(at.Host, at.Port))
	if f.peer == nil || f.peer.Address() != address {
		if f.peer != nil {
			f.peer.Close()
		}
		f.peer = f.manager.dialer.NewBrokerPeer(address,
			fmt.Sprintf("broker-%d-fetcher", f.manager.Node.NodeID))
		f.peer.Expect(f.manager.ClusterID, f.leader)
		f.peer.OnPartialFetch = f.receive
		f.session.reset()
	}
	return true
}

// request builds a Fetch from the end of each log.
func (f *fetcher) request() *kmsg.FetchRequest {
	m := f.manager
	q := kmsg.NewPtrFetchRequest()
	q.Version = fetchVersion
	q.ReplicaState.ID, q.ReplicaState.Epoch = int32(m.Node.NodeID), int64(m.BrokerEpoch())
	memory := m.MemoryShare(fetchMemoryDivisor, fetchMemoryBytes) / len(m.fetchers)
	responseBytes := f.sizer.responseBytes(memory)
	q.MaxWaitMillis, q.MaxBytes = int32(f.maxWaitMs()), int32(f.peer.ResponseBytes(responseBytes))
	f.sizer.prepare(q, m.World.Loop.Now())
	partitionBytes := f.sizer.partitionBytes(responseBytes)
	m.World.Trace.Sometimes("a follower's fetch size grows", partitionBytes > f.sizer.partition.bytes)
	f.session.buildRequest(q, func(id kafka.TopicPartition) fetchPlan {
		return f.plan(id, partitionBytes)
	})
	return q
}
