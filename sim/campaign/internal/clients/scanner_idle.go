package clients

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
)

// Some client state on a broker expires only after minutes of inactivity. So a scenario adds
// 15 minutes in which only one client is present.

const (
	// evictionDelay is how long a fetch session is safe from eviction. Source: KIP-227.
	evictionDelay = 2 * time.Minute
	// idleTimeout is the default idle timeout of connections plus the broker's check interval.
	idleTimeout = 10 * time.Minute * 5 / 4
)

// CheckIdleTimeouts checks the expiry of idle connections and fetch sessions.
func (s *Scanner) CheckIdleTimeouts() { s.Inspect("a client was quiet", 2*idleTimeout, s.stayIdle) }

// stayIdle checks which fetch sessions and connections survive inactivity.
func (s *Scanner) stayIdle(t *task.Task) {
	s.awaitCluster(t)
	quiet, busy := s.dial(t), s.dial(t)
	if quiet == nil || busy == nil {
		return
	}
	defer quiet.Close()
	defer busy.Close()
	s.fetchIn(t, quiet, 0, -1, 1)
	t.Sleep(evictionDelay) // the state of other clients may now expire
	s.fillSessionCache(t, busy)
	for passed := time.Duration(0); passed < idleTimeout; passed += idleTimeout / 4 {
		t.Sleep(idleTimeout / 4)
		s.fetchIn(t, busy, 0, -1, 1)
	}
	if !s.Run.Cluster.Brokers[0].Up() || !busy.Sound() {
		return
	}
	if busy.Err() != nil || quiet.Err() == nil {
		s.Fail("after %v the idle connection has error %v and the active one %v",
			idleTimeout, quiet.Err(), busy.Err())
	}
}

func (s *Scanner) dial(t *task.Task) *client.Conn {
	conn, err := client.Dial(t, s.Options(), s.Run.Cluster.Brokers[0].Address(),
		t.Now().Plus(client.DialTimeout))
	if err != nil {
		return nil
	}
	return conn
}

// fillSessionCache fills the fetch session cache with single-partition sessions. It then checks
// that, after evictionDelay, a new session evicts the oldest session only if the new one has more
// partitions.
func (s *Scanner) fillSessionCache(t *task.Task, conn *client.Conn) {
	var all []int32
	for {
		id, _ := s.fetchIn(t, conn, 0, 0, 1)
		if id == 0 {
			break
		}
		all = append(all, id)
	}
	slots := int(s.Run.Shape.Number(config.FetchSessionCacheSlots))
	if (len(all) > 0) != (slots > 0) || len(all) > slots {
		s.Fail("there are %d fetch sessions, and %s is %d", len(all), config.FetchSessionCacheSlots,
			slots)
	}
	if len(all) == 0 {
		return
	}
	t.Sleep(evictionDelay / 2)
	for _, id := range all {
		if _, code := s.fetchIn(t, conn, id, 1, 0); code != kafka.None {
			s.Fail("an active fetch session returned %v", code)
		}
	}
	t.Sleep(evictionDelay / 2)
	small, _ := s.fetchIn(t, conn, 0, 0, 1)
	large, _ := s.fetchIn(t, conn, 0, 0, 2)
	_, code := s.fetchIn(t, conn, all[0], 2, 0)
	if small != 0 || large == 0 || code != kafka.ErrFetchSessionIDNotFound {
		s.Fail("wrong fetch session eviction: the small session has ID %d, the large one %d, and the "+
			"oldest returned %v", small, large, code)
	}
	if next, _ := s.fetchIn(t, conn, large, 0, 1); next == 0 {
		s.Fail("a recreated fetch session has no ID")
	}
}

// fetchIn sends a Fetch with the given session ID, epoch and partition count, and returns the
// response's session ID.
func (s *Scanner) fetchIn(t *task.Task, conn *client.Conn, session, epoch int32, partitions int32) (
	id int32, code kafka.ErrorCode) {
	request := kmsg.NewPtrFetchRequest()
	request.SetVersion(FetchVersionMax)
	request.MaxBytes, request.SessionID, request.SessionEpoch = 1, session, epoch
	for partition := range partitions {
		AddFetch(request, &Cursor{Topic: s.Run.Ledger.Topics[0], Partition: partition}, 1)
	}
	reply, ok := harness.Request(t, conn, request)
	if !ok {
		return 0, kafka.ErrNetworkException
	}
	return reply.SessionID, kafka.ErrorCode(reply.ErrorCode)
}
