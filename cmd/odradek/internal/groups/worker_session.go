package groups

import (
	"context"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// fetchWait is the maximum wait of a fetch. A waiting fetch occupies a slot and delays the
	// session's acknowledgements, so it is short.
	fetchWait = 200 * time.Millisecond
	// For activePeriod after a job starts or finishes, fetches use a maximum wait of 0 if waiting
	// could delay other jobs. An empty fetch is then repeated after pollInterval.
	activePeriod = time.Second
	pollInterval = 25 * time.Millisecond
	// renewIntervalMax is the longest time between lock renewals. It is short enough that the Kafka
	// client does not close the session's connection as idle.
	renewIntervalMax = 5 * time.Second
	// fetchBytes limits a response, except for its first batch.
	fetchBytes = 16 << 20
	// recordLimitMode is the acquire mode that never exceeds MaxRecords (KIP-1206).
	recordLimitMode = 1
)

// shareSession is the share session with one broker. One goroutine owns it. Its requests are never
// cancelled, because that would close the connection and release the locks.
type shareSession struct {
	*worker
	broker int32
	// epoch is the epoch of the next request; 0 opens a new session.
	epoch int32
	// partitions are the partitions that the broker has in the session.
	partitions []partition
	// held are the jobs that are running, or are waiting in the finished channel.
	held     []*delivery
	finished chan *delivery
	// backlogged reports whether the last fetch returned records.
	backlogged           bool
	nextFetch, nextRenew time.Time
	renewInterval        time.Duration
}

// delivery is a job that a session holds.
type delivery struct {
	workerJob
	partition partition
	// outcome belongs to the job's goroutine until it sends the delivery to finished.
	outcome jobOutcome
	// lost is set once the record is known to have been released.
	lost bool
}

func newShareSession(w *worker, broker int32) *shareSession {
	return &shareSession{worker: w, broker: broker, finished: make(chan *delivery, w.Concurrency),
		backlogged: true, renewInterval: renewIntervalMax}
}

func (s *shareSession) run() {
	for {
		var slot chan<- struct{}
		var stopping <-chan struct{}
		var resume, renew <-chan time.Time
		if !s.isStopping() {
			slot, stopping = s.slots, s.stopping
			if pause := time.Until(s.nextFetch); pause > 0 {
				slot, resume = nil, time.After(pause)
			}
		} else if len(s.held) == 0 {
			break
		}
		if len(s.held) > 0 {
			renew = time.After(time.Until(s.nextRenew))
			if len(s.finished) > 0 || time.Now().After(s.nextRenew) {
				slot = nil // do not fetch while an acknowledgement or renewal is due
			}
		}
		select {
		case first := <-s.finished:
			s.finish(first)
		case <-renew:
			s.renew()
		case slot <- struct{}{}:
			s.poll()
		case <-resume:
		case <-stopping:
		}
	}
	s.close()
}

// poll fetches jobs for the slot that the caller has taken, and for all free slots if the broker
// has a backlog.
func (s *shareSession) poll() {
	s.mutex.Lock()
	assigned, wait := s.routes[s.broker], fetchWait
	if time.Since(s.lastActive) < activePeriod && (len(s.routes) > 1 || len(s.held) > 0) {
		wait = 0
	}
	s.mutex.Unlock()
	if len(assigned) == 0 || s.isStopping() {
		s.freeSlots(1)
		s.nextFetch = time.Now().Add(retryInterval)
		return
	}
	slots := 1
	if s.backlogged {
		slots, wait = 1+s.takeSlots(s.Concurrency-1), 0
	}
	began := time.Now()
	jobs, err := s.fetch(assigned, slots, wait)
	s.freeSlots(slots - len(jobs))
	for _, d := range jobs {
		s.start(d)
	}
	pause := pollInterval
	if err != nil {
		s.handleError(err)
		began, pause = time.Now(), retryInterval
	}
	if s.backlogged = len(jobs) > 0; !s.backlogged {
		s.nextFetch = began.Add(pause)
	}
}

func (s *shareSession) start(d *delivery) {
	s.markActive()
	if len(s.held) == 0 {
		s.nextRenew = d.Requested.Add(s.renewInterval)
	}
	for _, earlier := range s.held {
		if earlier.partition == d.partition && earlier.Record.Offset == d.Record.Offset {
			earlier.lost = true
		}
	}
	s.held = append(s.held, d)
	go func() { // exits when Handle returns; s.finished has capacity for every slot
		d.outcome = s.Handle(d.workerJob)
		s.finished <- d
	}()
}

// advance updates the epoch after a request. A request-level error ends the session.
func (s *shareSession) advance(err error) {
	if err == nil {
		s.epoch = s.epoch%math.MaxInt32 + 1
		return
	}
	s.epoch, s.partitions = 0, nil
	for _, d := range s.held {
		d.lost = true
	}
}

func (s *shareSession) close() {
	if s.epoch == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	request := kmsg.NewPtrShareAcknowledgeRequest()
	request.GroupID, request.MemberID, request.ShareSessionEpoch = &s.Queue, &s.memberID, -1
	// On failure, the session ends with the connection.
	_, _ = request.RequestWith(ctx, s.client.Broker(int(s.broker)))
}
