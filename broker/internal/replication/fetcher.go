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

// A shard follows the leaders of its partitions: for each broker that leads some of them there is a
// task that fetches what is new, appends it, waits until it is on disk, and asks for more. So a
// Fetch tells the leader what is safe here, and nothing has to be added to Kafka's protocol.
//
//	leader  append ----------------> flushed ---------------- highWatermark, acknowledged
//	              \                                          /
//	follower       Fetch's answer -> append -> flushed -> next Fetch

const (
	// fetchVersion is the newest Fetch, with topic ids.
	fetchVersion = 18
	// fetchTimeout is how much longer than its maximum wait a fetch may go without progress.
	fetchTimeout = 2 * time.Second
	// FetchBackoff is how long a leader is left alone that did not answer, or says that it does not
	// lead.
	FetchBackoff = 20 * time.Millisecond
)

// fetcher follows one broker, for the partitions of a shard.
type fetcher struct {
	manager *Manager
	leader  kafka.BrokerID
	sizes   config.ReplicaFetch
	// peer asks the leader, where its registration says that it is.
	peer         *peer.Peer
	registration *image.Broker
	// followed are the partitions that the broker led, in order, after so many moves of the shard's.
	followed []*partition
	version  int
	// session is kept as long as the connection.
	session fetchSession
	poll    commitPoll
	// inFlight is set while a fetch is under way: one that waits is broken off when there is another
	// partition to ask for.
	inFlight bool
}

// UpdateFetchers sees to it that every partition that this shard follows is fetched.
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

// run fetches as long as there is something to follow.
func (f *fetcher) run(t *task.Task) {
	s := f.manager
	for !s.Stopping {
		followed := f.partitions()
		if len(followed) == 0 {
			break
		}
		if !awaitFlushed(t, followed) {
			f.followed = nil // a log that has failed is never on disk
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
	s.UpdateFetchers() // who has come meanwhile
}

// partitions are those that the broker leads, in order.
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

// fetchStates are what to ask about partitions now: not of those that have to wait, nor of those whose
// logs have failed.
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

// awaitFlushed waits until all that the logs have is on disk, as a Fetch tells the leader. What this
// broker appended as a leader may not be, nor what it took of an answer that it then gave up. It
// reports false if it had to wait: others may have to be followed now.
func awaitFlushed(t *task.Task, followed []*partition) bool {
	waited := false
	for _, hosted := range followed {
		if end := hosted.Log.LogEndOffset(); hosted.Log.FlushedEndOffset() < end {
			waited = true
			// The log's failure is told to whoever reads it.
			_ = hosted.Log.AwaitFlushed(t, end, kafka.Never)
		}
	}
	return !waited
}

// connect finds where the broker is now. It reports false if the metadata do not say.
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

// request asks for what is behind the end of each log.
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
