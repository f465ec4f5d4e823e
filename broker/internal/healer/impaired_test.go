package healer

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/internal/protocol/healing"
	"odradek/internal/protocol/healing/healingconfig"
	"odradek/internal/storage/dirstate"
)

// impair makes a broker report a state for its only disk. Its roles stay as they are.
func (c *cluster) impair(id kafka.BrokerID, state dirstate.State) {
	c.sessions = controller.NewSessions(c.now, 24*time.Hour, c.Image)
	dir := dirOf(id, 0)
	var report dirstate.Report
	report.Add(dirstate.AllDirs, state)
	report.Add(string(dir[:]), state)
	q := &kmsg.BrokerHeartbeatRequest{BrokerID: int32(id)}
	q.BrokerEpoch = int64(c.Image.Broker(id).Epoch)
	report.Write(&q.UnknownTags)
	c.view().Heartbeat(c.sessions, c.now, q)
}

func TestMoveKeepsItsSlotWhileAStalledLeaderHandsOver(t *testing.T) {
	c := newCluster(t, "abccab", ids{1, 2, 3}, ids{2, 5, 3})
	c.set(healingconfig.MovesMax, "1")
	c.stuck = true
	c.stop(3)
	c.run(delay + time.Minute)
	c.wantReplicas("1234 235")
	c.impair(1, dirstate.Stalled)
	c.run(5 * time.Second)
	c.wantReplicas("1234 235")
}

func TestFullBrokerIsReportedAsALackOfSpace(t *testing.T) {
	c := newCluster(t, "abcc", ids{1, 2, 3})
	c.stop(3)
	c.impair(4, dirstate.Full)
	c.run(delay + time.Minute)
	c.wantStatus(healing.Blocked, healing.NoSpace)
}
