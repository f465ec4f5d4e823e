package groups

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A worker runs the jobs of a queue concurrently, as one member of a share group.
//
// It sends the share requests itself, over a franz-go client. franz-go's share consumer accepts all
// unfinished records at the next poll, so one slow job would idle every other slot. A consumer per
// slot would not help, because the coordinator would divide the partitions among the slots.
//
// Invariants: a record is acquired only for a free slot, and the slot stays taken until the
// acknowledgement has a result. A record is accepted only if its handler returns kgo.AckAccept.
// Each broker has one share session (worker_session.go), with one request in flight.
//
// See docs/guides/queues.md.

const (
	// retryInterval is the pause after a failed request.
	retryInterval = 250 * time.Millisecond
	// closeTimeout limits the requests that close a session and leave the group.
	closeTimeout = 3 * time.Second
	// warningInterval is the minimum time between two identical warnings.
	warningInterval = 30 * time.Second
)

// errLockLost means that the broker released a job while it was running.
var errLockLost = errors.New("the lock was lost while the job was running")

// workerJob is one delivery of a record.
type workerJob struct {
	Record *kgo.Record
	// Delivery is the delivery count, starting at 1.
	Delivery int16
	// Requested is when the fetch that acquired the record was sent.
	Requested time.Time
}

// jobOutcome is a handler's verdict on a job.
type jobOutcome struct {
	// Status is kgo.AckAccept, kgo.AckRelease or kgo.AckReject.
	Status kgo.AckStatus
	// Err explains a status other than kgo.AckAccept.
	Err error
}

// workerConfig configures runWorker. Its functions are called concurrently.
type workerConfig struct {
	Queue  string
	Topics []string
	// Concurrency is the number of slots, at least 1.
	Concurrency int
	// Handle runs a job. The lock is renewed until it returns.
	Handle func(workerJob) jobOutcome
	// Done is called once for each job. ackErr is nil if the broker confirmed the acknowledgement;
	// otherwise the job may be delivered again.
	Done func(job workerJob, outcome jobOutcome, ackErr error)
	// Warn reports a non-fatal error.
	Warn func(error)
}

// worker is the state that the membership loop and the sessions share.
type worker struct {
	workerConfig
	client   *kgo.Client
	memberID string
	// slots has an element for each taken slot. Waiting sessions are served in order.
	slots chan struct{}
	// stopping is closed by stop, after which no fetch starts.
	stopping <-chan struct{}
	stop     context.CancelFunc
	// staleRoutes signals that a leader may have changed.
	staleRoutes chan struct{}
	// running counts the sessions.
	running sync.WaitGroup

	mutex sync.Mutex
	// routes lists the assigned partitions by leader.
	routes map[int32][]partition
	// lastActive is when a job last started or finished.
	lastActive time.Time
	warned     map[string]time.Time
	fatal      error
}

type partition struct {
	topic   string
	topicID [16]byte
	index   int32
}

// runWorker processes jobs until ctx is done or an error occurs that retrying cannot fix. It then
// waits for the running jobs, acknowledges them and leaves the group. The client must not fetch
// anything else meanwhile.
func runWorker(ctx context.Context, client *kgo.Client, config workerConfig) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	w := &worker{workerConfig: config, client: client, memberID: newMemberID(),
		slots: make(chan struct{}, config.Concurrency), stopping: ctx.Done(), stop: stop,
		staleRoutes: make(chan struct{}, 1), warned: map[string]time.Time{}}
	m := &membership{worker: w, sessions: map[int32]bool{}}
	m.run(ctx)

	// Heartbeats continue while the sessions finish their jobs.
	draining, drained := context.WithCancel(context.WithoutCancel(ctx))
	go func() { // exits with the last session
		w.running.Wait()
		drained()
	}()
	m.run(draining)
	m.leave()
	return w.fatal
}

// newMemberID returns a UUID in Kafka's format.
func newMemberID() string {
	var id [16]byte
	rand.Read(id[:])
	return base64.RawURLEncoding.EncodeToString(id[:])
}

func (w *worker) isStopping() bool {
	select {
	case <-w.stopping:
		return true
	default:
		return false
	}
}

// handleError stops the worker if err is permanent, and otherwise requests new metadata. It warns
// unless the error is a normal part of a leader change.
func (w *worker) handleError(err error) {
	select {
	case w.staleRoutes <- struct{}{}:
	default:
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	code, _ := errors.AsType[*kerr.Error](err)
	switch code {
	case kerr.GroupAuthorizationFailed, kerr.TopicAuthorizationFailed, kerr.SaslAuthenticationFailed,
		kerr.UnsupportedVersion, kerr.InvalidRequest, kerr.GroupIDNotFound:
		w.fatal = cmp.Or(w.fatal, err)
		w.stop()
	case kerr.NotLeaderForPartition, kerr.FencedLeaderEpoch, kerr.NotCoordinator,
		kerr.CoordinatorLoadInProgress, kerr.ShareSessionNotFound, kerr.InvalidShareSessionEpoch:
	default:
		maps.DeleteFunc(w.warned, func(_ string, at time.Time) bool {
			return time.Since(at) > warningInterval
		})
		if _, found := w.warned[err.Error()]; !found {
			w.warned[err.Error()] = time.Now()
			w.Warn(err)
		}
	}
}

// takeSlots takes up to n free slots without waiting, and returns their number.
func (w *worker) takeSlots(n int) int {
	for taken := range n {
		select {
		case w.slots <- struct{}{}:
		default:
			return taken
		}
	}
	return n
}

func (w *worker) freeSlots(n int) {
	for range n {
		<-w.slots
	}
}

func (w *worker) markActive() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.lastActive = time.Now()
}
