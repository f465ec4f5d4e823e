package replication

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/peer"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
)

// A shard runs one fetcher task for each leader that it follows. The task fetches, appends, waits
// for the flush and fetches again. The fetch offset therefore shows the leader what is durable on
// the follower, without any extension to Kafka's protocol.
//
//	leader  append ----------------> flushed ---------------- highWatermark, acknowledged
//	              \                                          /
//	follower       Fetch response -> append -> flushed -> next Fetch

const (
	// fetchVersion is the newest Fetch, with topic ids.
	fetchVersion = 18
	// fetchTimeout is how much longer than its maximum wait a fetch may go without progress.
	fetchTimeout = 2 * time.Second
	// FetchBackoff is the delay after a fetch fails or reaches a broker that is not the leader.
	FetchBackoff = 20 * time.Millisecond
)

// fetcher replicates a shard's partitions from one leader.
type fetcher struct {
	manager *Manager
	leader  kafka.BrokerID
	sizes   config.ReplicaFetch
	// peer connects to the address in the leader's registration.
	peer         *peer.Peer
	registration *image.Broker
	// followed caches the leader's partitions in order, as of this version of the partition table.
	followed []*partition
	version  int
	// session is kept as long as the connection.
	session fetchSession
	poll    commitPoll
	// inFlight is set during a fetch. A long poll is interrupted when a partition is added.
	inFlight bool
}

// UpdateFetchers ensures that every follower partition of the shard has a fetcher.
func (s *Manager) UpdateFetchers() {
	if s.Node.Cluster == nil || s.Stopping {
		return
	}
	for _, hosted := range s.partitions.All() {
		if hosted.Role() != replica.Follower || s.of(hosted).followed == hosted.Epoch() {
			continue
		}
		s.of(hosted).followed = hosted.Epoch()
		at := slices.IndexFunc(s.fetchers, func(f *fetcher) bool { return f.leader == hosted.Leader() })
		if at >= 0 {
			if f := s.fetchers[at]; f.inFlight {
				f.peer.Interrupt()
			}
			continue
		}
		f := &fetcher{manager: s, leader: hosted.Leader(),
			sizes: config.StaticLayers(s.Static).ReplicaFetch()}
		s.fetchers = append(s.fetchers, f)
		s.World.Loop.Spawn(fmt.Sprint("follow broker ", f.leader), f.run)
	}
}

// run fetches until no partition follows this leader.
func (f *fetcher) run(t *task.Task) {
	s := f.manager
	for !s.Stopping {
		followed := f.partitions()
		if len(followed) == 0 {
			break
		}
		if !awaitFlushed(t, followed) {
			f.followed = nil // rebuild the list: a failed log never flushes
			continue
		}
		if !f.connect() {
			t.Sleep(FetchBackoff)
			continue
		}
		requested := f.fetchStates(followed)
		if len(requested) == 0 {
			t.Sleep(FetchBackoff)
			continue
		}
		f.peer.Recycle()
		f.inFlight = true
		response, err := f.peer.Ask(t, f.request(requested), t.Now().Plus(
			kafka.Milliseconds(s.Node.Cluster.FetchWaitMs)+fetchTimeout))
		f.inFlight = false
		result, _ := response.(*kmsg.FetchResponse)
		if err != nil {
			result = nil
		}
		if !f.session.handleResponse(result) || !f.applyResponse(t, result) {
			t.Sleep(FetchBackoff)
		}
		f.awaitLogStarts(t, followed)
	}
	if f.peer != nil {
		f.peer.Close()
	}
	s.fetchers = slices.DeleteFunc(s.fetchers, func(other *fetcher) bool { return other == f })
	s.UpdateFetchers() // partitions may have been added in the meantime
}

// partitions returns the partitions that follow this leader, in order.
func (f *fetcher) partitions() []*partition {
	if version := f.manager.partitions.Version(); f.followed == nil || f.version != version {
		f.followed, f.version = nil, version
		for _, hosted := range f.manager.partitions.All() {
			if hosted.Role() == replica.Follower && hosted.Leader() == f.leader &&
				hosted.Log.Failed() == nil {
				f.followed = append(f.followed, f.manager.of(hosted))
			}
		}
	}
	return f.followed
}

// fetchStates returns the fetch state of each partition that is neither delayed nor failed.
func (f *fetcher) fetchStates(followed []*partition) []fetchState {
	requested := make([]fetchState, 0, len(followed))
	for _, hosted := range followed {
		switch {
		case hosted.Log.Failed() != nil:
			f.followed = nil
		case !hosted.mustDelayFetch():
			requested = append(requested, hosted.fetchState())
		}
	}
	return requested
}

// awaitFlushed waits until the logs are flushed, as the next fetch offset will claim. Unflushed
// records can remain from a term as leader or a partly applied response. It returns false if it
// waited, because roles may have changed.
func awaitFlushed(t *task.Task, followed []*partition) bool {
	waited := false
	for _, hosted := range followed {
		if end := hosted.Log.LogEndOffset(); hosted.Log.FlushedEndOffset() < end {
			waited = true
			// The next user of the log sees the failure.
			_ = hosted.Log.AwaitFlushed(t, end, kafka.Never)
		}
	}
	return !waited
}

// connect points the peer at the leader's current address. It returns false if the metadata has
// none.
func (f *fetcher) connect() bool {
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
		f.session = fetchSession{}
	}
	return true
}

// request builds a Fetch from the end of each log.
func (f *fetcher) request(requested []fetchState) *kmsg.FetchRequest {
	s := f.manager
	q := kmsg.NewPtrFetchRequest()
	q.Version = fetchVersion
	q.ReplicaState.ID, q.ReplicaState.Epoch = int32(s.Node.NodeID), int64(s.BrokerEpoch())
	q.MaxWaitMillis, q.MinBytes = int32(f.maxWaitMs()), f.sizes.MinBytes
	q.MaxBytes = int32(f.peer.ResponseBytes(int(f.sizes.ResponseBytes)))
	f.session.buildRequest(q, requested)
	return q
}
