package connection

import (
	"net"
	"regexp"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
)

// stallTimeout is how long a request may wait for its response before the quorum is checked.
const stallTimeout = 2 * time.Second

// changeNames matches the names of the requests that change data or metadata.
var changeNames = regexp.MustCompile(`^(Create|Delete|Alter|IncrementalAlter|Elect|Update|Renew|` +
	`Expire|Unregister|AddRaft|RemoveRaft|Produce|OffsetCommit|OffsetDelete|EndTxn|WriteTxn)`)

// symptoms is a client hook that reports failed connections and stalled requests to a watch.
type symptoms struct {
	watch   *quorumWatch
	mutex   sync.Mutex
	pending map[requestKind]*time.Timer
}

type requestKind struct {
	broker int32
	key    int16
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (s *symptoms) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if admin.IsOutageSymptom(err) {
		s.watch.suspect()
	}
}

// OnBrokerWrite implements kgo.HookBrokerWrite.
func (s *symptoms) OnBrokerWrite(
	b kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error,
) {
	switch kmsg.Key(key) {
	case kmsg.Fetch, kmsg.ShareFetch, kmsg.JoinGroup, kmsg.SyncGroup:
		return // these wait on a healthy cluster too
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	kind := requestKind{b.NodeID, key}
	if timer := s.pending[kind]; timer != nil {
		timer.Reset(stallTimeout)
		return
	}
	s.pending[kind] = time.AfterFunc(stallTimeout, s.watch.suspect)
	if changeNames.MatchString(kmsg.NameForKey(key)) {
		s.watch.sentChange.Store(true)
	}
}

// OnBrokerE2E implements kgo.HookBrokerE2E.
func (s *symptoms) OnBrokerE2E(b kgo.BrokerMetadata, key int16, result kgo.BrokerE2E) {
	s.mutex.Lock()
	if timer := s.pending[requestKind{b.NodeID, key}]; timer != nil {
		timer.Stop()
	}
	s.mutex.Unlock()
	if err := result.Err(); err != nil && admin.IsOutageSymptom(err) {
		s.watch.suspect()
	}
}
