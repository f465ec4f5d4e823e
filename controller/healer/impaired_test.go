package healer

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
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

func TestReassignmentToAFullDiskDoesNotDeferRackRepairs(t *testing.T) {
	c := newCluster(t, "aabc", ids{1, 2}, ids{1, 3})
	c.stuck = true
	c.reassign(1, 1, 4)
	c.run(2 * time.Minute)
	c.wantReplicas("12 134")
	c.impair(4, dirstate.Full)
	c.run(time.Minute)
	c.wantReplicas("123 134")
}

func TestBriefReturnOfADirectoryRestartsTheDelay(t *testing.T) {
	suite.LongOnly(t)
	for _, failsOver := range []bool{false, true} {
		c := newCluster(t, "abb", ids{1, 2})
		failure := &record.BrokerRegistrationChangeRecord{BrokerID: 2,
			LogDirs: []record.UUID{dirOf(2, 1)}}
		c.decide(failure)
		c.run(delay - time.Minute)
		c.decide(registration(2, "b"))
		c.decide(failure)
		if failsOver {
			c.failOver()
		}
		c.run(delay - time.Minute)
		c.wantReplicas("12")
		c.run(2 * time.Minute)
		c.wantReplicas("13")
	}
}

func TestStallThatEndsInModeOffRestartsTheDelay(t *testing.T) {
	c := newCluster(t, "abb", ids{1, 2})
	c.impair(2, dirstate.Stalled)
	c.run(time.Minute)
	c.set(healingconfig.Mode, healingconfig.Off)
	c.silent = ids{1, 2, 3}
	c.run(time.Minute)
	c.sessions = nil
	c.run(delay)
	c.impair(2, dirstate.Stalled)
	c.set(healingconfig.Mode, healingconfig.Repair)
	c.silent = nil
	c.run(time.Minute)
	c.wantReplicas("12")
}
