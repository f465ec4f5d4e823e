package controller

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

func TestLateRegistrationDoesNotReplaceItsSuccessor(t *testing.T) {
	c := newThreeBrokers(t)
	s := NewSessions(0, time.Second, c.view.Image)
	for id := range kafka.BrokerID(4) {
		s.OnHeartbeat(0, &kmsg.BrokerHeartbeatRequest{BrokerID: int32(id + 1),
			BrokerEpoch: int64(id + 1)})
	}
	register := func(step string, at time.Duration, incarnation byte, want kafka.ErrorCode) {
		t.Helper()
		c.view.Next += 100
		records, response := s.register(kafka.Instant(at), c.view, &kmsg.BrokerRegistrationRequest{
			BrokerID: 4, IncarnationID: [16]byte{incarnation}, LogDirs: [][16]byte{{15: 104}}})
		if got := kafka.ErrorCode(response.ErrorCode); got != want {
			t.Fatalf("%s: got %v, want %v", step, got, want)
		}
		c.apply(records...)
	}
	register("first process", 0, 1, kafka.None)
	register("successor", 0, 2, kafka.None)
	register("retry of the successor", 0, 2, kafka.None)
	register("late, before a heartbeat", 0, 1, kafka.ErrDuplicateBrokerRegistration)
	c.view.Heartbeat(s, kafka.Instant(time.Minute), &kmsg.BrokerHeartbeatRequest{BrokerID: 4,
		BrokerEpoch: int64(c.view.Image.Broker(4).Epoch)})
	register("late, during the session", time.Minute, 1, kafka.ErrDuplicateBrokerRegistration)
	register("old disk, after the session", 2*time.Minute, 1, kafka.None)
}
